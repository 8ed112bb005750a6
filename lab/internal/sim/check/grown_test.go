package check

import (
	"slices"
	"testing"
	"time"

	"hearsay/internal/testkit"
	"hearsay/lab/internal/sim"
)

// halves are 15 and 15 peers at the instant in which a partition ends. With met, they were one mesh before it.
func halves(seed uint64, multicast, met bool, lasted time.Duration) (w *sim.World, left, right []*sim.Host) {
	w = sim.New(sim.Config{Seed: seed, NoMulticast: !multicast, Join: !multicast})
	var hosts []*sim.Host
	var groups [2][]int
	for i := range 30 {
		hosts = append(hosts, w.Add(sim.Options{}))
		groups[i/15] = append(groups[i/15], i+1)
	}
	if !met {
		w.Partition(groups[:]...)
	}
	for _, h := range hosts {
		h.Start()
		w.Run(50 * time.Millisecond)
	}
	w.Run(10 * time.Second)
	w.Partition(groups[:]...)
	w.Run(lasted)
	w.Heal()
	return w, hosts[:15], hosts[15:]
}

func TestHalvesGrowTogetherAndComeToRest(t *testing.T) {
	seeds := testkit.Seeds(1, 3)
	if testing.Short() {
		seeds = 1
	}
	for _, c := range []struct {
		name           string
		multicast, met bool
		lasted         time.Duration
	}{
		{"too short for a new root", true, true, 4 * time.Second},
		{"a minute", true, true, time.Minute},
		{"without multicast", false, true, 30 * time.Second},
		{"halves that never met", true, false, 10 * time.Second},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			var all []int
			for seed := range seeds {
				w, left, right := halves(seed+1, c.multicast, c.met, c.lasted)
				w.Run(grownWithin)
				links := linksBetween(left, right)
				all = append(all, links)
				if links < grownLinks {
					t.Errorf("seed %d: %d links join the halves", seed+1, links)
				}
				for _, h := range slices.Concat(left, right) {
					without := func(half []*sim.Host) []*sim.Host {
						return slices.DeleteFunc(slices.Clone(half), func(other *sim.Host) bool { return other == h })
					}
					if linksBetween(without(left), without(right)) == 0 {
						t.Errorf("seed %d: a crash of %s splits the halves", seed+1, h.Name)
					}
				}
				before := linksEnded(left, right)
				w.Run(30 * time.Second)
				if n := linksEnded(left, right) - before; n > 0 || w.Failed() != nil {
					t.Errorf("seed %d: %d links end at rest (%v)", seed+1, n, w.Failed())
				}
			}
			slices.Sort(all)
			t.Logf("links between the halves: %v", all)
		})
	}
}

func linksEnded(left, right []*sim.Host) (n uint64) {
	for _, h := range slices.Concat(left, right) {
		for _, count := range h.Status().Overlay.ClosedOurs {
			n += count
		}
	}
	return n
}
