package node

import (
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/internal/testkit"
)

// Nine peers of twelve stop at once, while all talk. The other three get everything that was accepted.
func TestManyLeaveAtOnce(t *testing.T) {
	testkit.Slow(t)
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
	for seed := range uint64(3) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				l := newLAN(t, seed, 12, nil)
				l.until(10*time.Second, "one mesh", l.meshed)
				leaving := l.nodes[3:]
				begun := time.Now()
				said := make([]int, len(leaving))
				var all sync.WaitGroup
				for i, n := range leaving {
					all.Go(func() {
						end := time.Second + time.Duration(i)*100*time.Microsecond
						for ; time.Since(begun) < end; said[i]++ {
							l.say(n, said[i])
							time.Sleep(time.Millisecond)
						}
						stop := time.Now()
						if err := n.Close(); err != nil {
							t.Errorf("%s: %v", n.Name(), err)
						}
						t.Logf("%s took %v", n.Name(), time.Since(stop))
					})
				}
				all.Wait()
				l.nodes = l.nodes[:3]
				for range 1000 {
					time.Sleep(30 * time.Millisecond)
					l.collect()
				}
				for _, n := range l.nodes {
					for i, from := range leaving {
						l.wantFrom(n, from.Name(), said[i])
					}
				}
				l.close()
			})
		})
	}
}
