package simfleet

import (
	"testing"
	"time"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/sim"
)

func TestFloodingDoesNotSendOldMessagesAgain(t *testing.T) {
	f := New(sim.Config{Seed: 1}, nil)
	defer func() { _ = f.Close() }()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	duplicatesAfter := func(d time.Duration) (n uint64) {
		must(f.Sleep(t.Context(), d))
		for _, p := range f.places {
			n += p.host.Status().Tree.Duplicates
		}
		return n
	}
	must(f.Do(t.Context(), fleet.New(nil, 6)))
	must(f.Sleep(t.Context(), 5*time.Second))
	_, err := f.Publish(t.Context(), 1, []byte("old"))
	must(err)
	before := duplicatesAfter(5 * time.Second)
	f.SetBroadcast(fleet.Flood)
	if got := duplicatesAfter(time.Second) - before; got != 0 {
		t.Errorf("the switch made %d duplicates", got)
	}
	_, err = f.Publish(t.Context(), 1, []byte("new"))
	must(err)
	if got := duplicatesAfter(time.Second) - before; got < 10 {
		t.Errorf("a flooded message made only %d duplicates", got)
	}
}
