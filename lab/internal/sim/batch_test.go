package sim

import (
	"testing"
	"time"
)

func never() bool { return false }

// syncedCopies counts the disks on which a text would survive a power cut.
func syncedCopies(hosts []*Host, text []byte) (copies int) {
	for _, h := range hosts {
		if h.disk.hasSynced(text) {
			copies++
		}
	}
	return copies
}

func TestSyncEveryPutsOffWhatNoSenderAwaits(t *testing.T) {
	w := New(Config{Seed: 1, Retain: week, SyncEvery: time.Minute})
	hosts := startAll(w, Options{Data: true}, Options{Data: true})
	w.Run(5 * time.Second)
	text := []byte("not awaited")
	if _, err := hosts[0].Publish(text); err != nil {
		t.Fatal(err)
	}
	w.Run(10 * time.Second)
	if got := syncedCopies(hosts, text); got != 0 {
		t.Errorf("after 10 s, %d disks have synced the message, want 0", got)
	}
	w.Run(time.Minute)
	if got := syncedCopies(hosts, text); got != 2 {
		t.Errorf("after 70 s, %d disks have synced the message, want 2", got)
	}
}

func TestABatchGetsItsCopiesInTheNextRun(t *testing.T) {
	for seed := uint64(1); seed <= 5; seed++ {
		w := New(Config{Seed: seed, Retain: week, SyncEvery: time.Hour})
		hosts := startAll(w, Options{Data: true}, Options{Data: true}, Options{Data: true})
		firstRun := hosts[0].origin
		w.Blackout(hosts[1:]...)
		hosts[0].Batch(12, 0, 3, never)
		w.Run(time.Second)
		w.Blackout()
		for _, h := range hosts {
			h.Start()
		}
		w.Run(5 * time.Second)
		if v := w.Failed(); v != nil {
			t.Fatalf("seed %d: %v", seed, v)
		}
		earlier := 0
		for _, o := range hosts[0].publisher.orders {
			if got := syncedCopies(hosts, o.post.Text); got < o.post.Copies {
				t.Errorf("seed %d: %.12q has %d of %d copies", seed, o.post.Text, got, o.post.Copies)
			}
			if retry, err := hosts[0].publisher.offer(o, true); err == nil && retry.Origin == firstRun {
				earlier++
			}
		}
		if earlier == 0 {
			t.Errorf("seed %d: no message is of the first run, so this test proves nothing", seed)
		}
	}
}
