package txn

import "slices"

// maxCycleSteps limits how many edges the search for the shortest cycle visits, because the search can take quadratic
// time. At the limit, it returns the shortest cycle found so far.
const maxCycleSteps = 20_000_000

// graph lists the successors of each vertex. No vertex is its own successor.
type graph [][]int

// shortestCycle returns the vertices of a cycle in the order of its edges, or nil if the graph has none.
func (g graph) shortestCycle() (best []int) {
	search := cycleSearch{graph: g, candidate: g.behindCycles(), parent: make([]int, len(g)), seenFrom: make([]int, len(g))}
	for start := range g {
		if len(best) == 2 || best != nil && search.steps > maxCycleSteps {
			break
		}
		if !search.candidate[start] {
			continue
		}
		if cycle := search.through(start, len(best)); cycle != nil {
			best = cycle
		}
		search.candidate[start] = false // No shorter cycle passes through it.
	}
	return best
}

// behindCycles marks the vertices that are on a cycle or reachable from one. It repeatedly removes vertices without a
// predecessor, so an acyclic graph takes linear time.
func (g graph) behindCycles() []bool {
	predecessors := make([]int, len(g))
	for _, successors := range g {
		for _, v := range successors {
			predecessors[v]++
		}
	}
	left := make([]bool, len(g))
	var removable []int
	for v := range g {
		left[v] = predecessors[v] > 0
		if !left[v] {
			removable = append(removable, v)
		}
	}
	for i := 0; i < len(removable); i++ {
		for _, v := range g[removable[i]] {
			predecessors[v]--
			if predecessors[v] == 0 {
				left[v] = false
				removable = append(removable, v)
			}
		}
	}
	return left
}

type cycleSearch struct {
	graph
	candidate []bool // Whether a vertex may be on a cycle that is shorter than the best so far.
	parent    []int
	seenFrom  []int // For each vertex, 1 + the start of the last search that reached it.
	steps     int
}

// through finds the shortest cycle through start by breadth-first search. If below is not 0, the cycle must have fewer than
// below vertices.
func (s *cycleSearch) through(start, below int) []int {
	level := []int{start}
	for length := 1; len(level) > 0 && length != below; length++ {
		var next []int
		for _, from := range level {
			for _, to := range s.graph[from] {
				s.steps++
				if to == start {
					return s.path(start, from)
				}
				if s.candidate[to] && s.seenFrom[to] != start+1 {
					s.seenFrom[to] = start + 1
					s.parent[to] = from
					next = append(next, to)
				}
			}
		}
		level = next
	}
	return nil
}

func (s *cycleSearch) path(start, end int) []int {
	path := []int{end}
	for v := end; v != start; {
		v = s.parent[v]
		path = append(path, v)
	}
	slices.Reverse(path)
	return path
}
