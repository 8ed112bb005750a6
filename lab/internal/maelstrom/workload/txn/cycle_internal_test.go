package txn

import (
	"math/rand/v2"
	"slices"
	"testing"
)

// girth is the length of the shortest cycle by Floyd and Warshall, or 0.
func girth(g graph) int {
	none := len(g) + 1
	distance := make([][]int, len(g))
	for from := range g {
		distance[from] = slices.Repeat([]int{none}, len(g))
		for _, to := range g[from] {
			distance[from][to] = 1
		}
	}
	shortest := none
	for via := range g {
		for from := range g {
			for to := range g {
				distance[from][to] = min(distance[from][to], distance[from][via]+distance[via][to])
			}
			shortest = min(shortest, distance[from][from])
		}
	}
	return shortest % none
}

func TestTheCycleThatIsFoundIsAShortestOne(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	for range 2000 {
		g := make(graph, 2+rng.IntN(12))
		for range len(g) + rng.IntN(4) {
			if from, to := rng.IntN(len(g)), rng.IntN(len(g)); from != to {
				g[from] = append(g[from], to)
			}
		}
		cycle := g.shortestCycle()
		if len(cycle) != girth(g) {
			t.Fatalf("%v has a cycle of %d, and got %v", g, girth(g), cycle)
		}
		for i, from := range cycle {
			if !slices.Contains(g[from], cycle[(i+1)%len(cycle)]) {
				t.Fatalf("%v is no cycle of %v", cycle, g)
			}
		}
	}
}
