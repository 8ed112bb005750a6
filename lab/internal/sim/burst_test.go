package sim

import (
	"errors"
	"testing"
	"time"

	"hearsay/internal/core/plumtree"
	"hearsay/internal/testkit"
)

// TestABurstComesOnce has all peers speak at once, faster than their links carry it. What waits in the queues of the tree is
// late then, and announced by the other links long before it comes; to ask for it there would bring all of it twice.
func TestABurstComesOnce(t *testing.T) {
	testkit.Slow(t)
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
	const peers, each = 16, 2000
	w := New(Config{Seed: 1, Bandwidth: 20e6, RetainBytes: 64 << 20})
	for range peers {
		w.Add(Options{}).Start()
	}
	w.Run(4 * time.Second)
	for range 50 { // the tree forms
		if _, err := w.hosts[0].Publish(nil); err != nil {
			t.Fatal(err)
		}
		w.Run(10 * time.Millisecond)
	}
	count := func() (delivered, duplicates uint64) {
		for _, h := range w.hosts {
			s := h.Status().Tree
			delivered, duplicates = delivered+s.Delivered, duplicates+s.Duplicates
		}
		return
	}
	for range 3 {
		delivered, duplicates := count()
		for _, h := range w.hosts {
			left := each
			var say func()
			say = func() {
				for ; left > 0; left-- {
					if _, err := h.Publish(make([]byte, 100)); errors.Is(err, plumtree.ErrBusy) {
						w.After(time.Millisecond, say)
						return
					} else if err != nil {
						t.Fatal(err)
					}
				}
			}
			w.After(0, say)
		}
		w.Run(5 * time.Second)
		now, twice := count()
		if now -= delivered; now != peers*(peers-1)*each {
			t.Fatalf("%d deliveries, want %d", now, peers*(peers-1)*each)
		}
		t.Logf("%.3f copies in vain for each delivery", float64(twice-duplicates)/float64(now))
		if duplicates = twice - duplicates; duplicates > now/10 {
			t.Errorf("%d of %d messages came twice", duplicates, now)
		}
	}
}
