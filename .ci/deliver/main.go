// Deliver does a fixed amount of work for each case, between calls of beginCount and endCount, so that callgrind can count its
// instructions. For each case it prints the name, the number of operations and the number of allocations. Its arguments name
// the cases to run, and without arguments it runs all.
//
// The load of the machine must not change the counts. So time is virtual, the network is in memory, and the peers have fixed
// seeds. .ci/cost also builds this program against the source of an earlier commit, so it may use only that commit's API.
package main

import (
	"cmp"
	"flag"
	"fmt"
	"log"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/peer/keys"
	"hearsay/peer/node"
)

// settle is how long the peers run before the first message. By then their links are up and their start-up timers have fired.
const settle = 12 * time.Second

// stagger is the pause after each peer's start. It is odd, because the runtime orders simultaneous
// timers and connections at random, and the mesh would then differ from run to run.
const stagger = 1013*time.Millisecond + 137*time.Microsecond

// Callgrind writes a profile at each call of beginCount and of endCount.

//go:noinline
func beginCount() {}

//go:noinline
func endCount() {}

func main() {
	results := flag.String("o", "/dev/stdout", "the file for the results")
	flag.Parse()
	out := must(os.Create(*results))
	// Only a test can have a synctest bubble.
	all := testing.InternalTest{Name: "deliver", F: func(t *testing.T) {
		for _, w := range workloads {
			if flag.NArg() > 0 && !slices.Contains(flag.Args(), w.name) {
				continue
			}
			synctest.Test(t, func(t *testing.T) { must(fmt.Fprintln(out, w.name, w.count, measure(t, w))) })
		}
	}}
	testing.Main(func(_, _ string) (bool, error) { return true, nil }, []testing.InternalTest{all}, nil, nil)
}

// measure runs a workload on new peers, and returns the number of its allocations.
func measure(t *testing.T, w workload) uint64 {
	data := must(os.MkdirTemp("", "deliver"))
	defer func() { check(os.RemoveAll(data)) }()
	rings := sortedRings(w.peers)
	network := newNetwork()
	peers := make([]*node.Node, w.peers)
	for i := range peers {
		config := node.Config{
			Name:        fmt.Sprint("p", i),
			Listen:      fmt.Sprint("127.0.0.1:", 57000+i),
			NoMulticast: true,
			Network:     network,
			Seed:        uint64(i + 1),
			Log:         slog.New(slog.DiscardHandler),
		}
		if i > 0 {
			config.Join = []string{peers[0].Addr().String()}
		}
		if w.keyed {
			config.Keys = rings[i]
		}
		if w.saves {
			config.Data = filepath.Join(data, config.Name)
			config.SyncEvery = time.Second // Only a workload that asks for copies waits for the disk.
		}
		peers[i] = must(node.Start(config))
		defer func() { check(peers[i].Close()) }()
		time.Sleep(stagger)
	}
	time.Sleep(settle)

	run := w.prepare(t, peers)
	run(w.count * 2 / 5) // buffers reach their sizes, and the tree takes its shape
	runtime.GC()
	synctest.Wait()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	beginCount()
	run(w.count)
	endCount()
	runtime.ReadMemStats(&after)
	return after.Mallocs - before.Mallocs
}

// sortedRings returns rings with one key. Each draws its peer's ID, so they are sorted, and the same
// peer is the root of the tree in each run.
func sortedRings(count int) (rings []*keys.Ring) {
	key := must(keys.Parse(keys.Generate()))
	for range count {
		rings = append(rings, keys.New(key))
	}
	slices.SortFunc(rings, func(a, b *keys.Ring) int { return cmp.Compare(a.ID(), b.ID()) })
	return rings
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal("deliver: ", err)
	}
}
