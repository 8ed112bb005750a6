package disk

import (
	"log/slog"
	"math/rand/v2"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/internal/core/segment"
)

const syncTakes = time.Millisecond

// slowDisk keeps nothing, and its syncs take virtual time.
type slowDisk struct{ segment.Disk }

func (slowDisk) List() ([]segment.File, error) { return nil, nil }
func (slowDisk) Create(string) error           { return nil }
func (slowDisk) Append(string, []byte) error   { return nil }
func (slowDisk) Mark(string, string) error     { return nil }
func (slowDisk) Sync(string) error {
	time.Sleep(syncTakes)
	return nil
}

// runCallers has each caller add a record, wait for its sync, and pause. They begin one after another. It returns the number of
// syncs, and how many calls took longer than a sync that is under way and their own.
func runCallers(t *testing.T, callers, rounds int, apart, pause time.Duration) (syncs uint64, delayed int) {
	synctest.Test(t, func(t *testing.T) {
		cfg := segment.SaverConfig{Retain: time.Hour, RetainBytes: 64 << 20}
		saver, err := segment.OpenSaver(slowDisk{}, cfg, time.Now(), rand.New(rand.NewPCG(1, 2)), func(*segment.Record) {})
		if err != nil {
			t.Fatal(err)
		}
		w := NewWriter(saver, cfg.RetainBytes, time.Now, func() {}, slog.New(slog.DiscardHandler))
		stop := make(chan struct{})
		var writer, all sync.WaitGroup
		nothing := func() bool { return false }
		writer.Go(func() { w.Run(stop, nothing, nothing, nil) })
		var mu sync.Mutex
		for i := range callers {
			all.Go(func() {
				time.Sleep(time.Duration(i) * apart)
				for range rounds {
					began := time.Now()
					w.Borrow().Add(&segment.Record{Note: true, Published: began})
					w.Return()
					if err := w.Wait(t.Context(), nil); err != nil {
						t.Error(err)
					}
					mu.Lock()
					if time.Since(began) > 2*syncTakes {
						delayed++
					}
					mu.Unlock()
					time.Sleep(pause)
				}
			})
		}
		all.Wait()
		syncs = w.Status().Syncs
		close(stop)
		writer.Wait()
	})
	return syncs, delayed
}

func TestCallersThatReturnAtOnceAllShareEachSync(t *testing.T) {
	const rounds = 200
	if syncs, _ := runCallers(t, 8, rounds, syncTakes/8, syncTakes/10); syncs > rounds+rounds/4 {
		t.Errorf("%d rounds of all callers took %d syncs", rounds, syncs)
	}
}

func TestCallersThatDoNotReturnSeldomHoldUpOthers(t *testing.T) {
	const callers = 3000
	if _, delayed := runCallers(t, callers, 1, syncTakes/10, 0); delayed > callers/20 {
		t.Errorf("%d of %d calls have waited for callers that did not come", delayed, callers)
	}
}
