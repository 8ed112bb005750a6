package watch

import (
	"context"
	"errors"
	"sync"
	"time"

	"hearsay/lab/internal/fleet"
)

const (
	// tableEvery is how often a table is read when no change is known. Anti-entropy can change a table without any message.
	tableEvery = time.Second
	// valuesPerPause makes large tables be read less often. The interval between reads grows by its base length for each
	// valuesPerPause values in the table.
	valuesPerPause = 50
	// tableFor is the timeout for reading a table. It is long because a new peer first waits for its neighbors' values.
	tableFor = 15 * time.Second
)

// tableReader polls the peers' tables. It uses the wall clock, because the fleet's clock may be paused.
type tableReader struct {
	wg      sync.WaitGroup
	mu      sync.Mutex
	reading map[int]bool
	readAt  map[int]time.Time
}

// poll starts reading the tables that are due. It does not wait for the reads to finish.
func (r *tableReader) poll(ctx context.Context, w *Watch) {
	r.mu.Lock()
	defer r.mu.Unlock()
	var due []int
	w.Read(func(m *Model) {
		for _, p := range m.tables.readable() {
			if !r.reading[p.Number] && time.Since(r.readAt[p.Number]) >= m.tables.tablePause(p) {
				due = append(due, p.Number)
			}
		}
	})
	if len(due) == 0 {
		return
	}
	for _, number := range due {
		r.reading[number] = true
	}
	slots := make(chan struct{}, maxAsking)
	for _, number := range due {
		r.wg.Go(func() {
			slots <- struct{}{}
			w.readTable(ctx, number)
			<-slots
			r.mu.Lock()
			defer r.mu.Unlock()
			delete(r.reading, number)
			r.readAt[number] = time.Now()
		})
	}
}

func (w *Watch) readTable(ctx context.Context, number int) {
	ctx, cancel := context.WithTimeout(ctx, tableFor)
	defer cancel()
	var question tableQuestion
	w.Read(func(m *Model) { question = m.askTable(number) })
	var values []fleet.Message
	err := fleet.Cannot("this engine cannot read the peers' values")
	if keeper, ok := w.fleet.(fleet.Keeper); ok {
		values, err = keeper.Values(ctx, number)
	}
	w.Read(func(m *Model) {
		switch { // any other error means that the peer is stopping or loading, and its values are shown as unknown
		case err == nil:
			m.tables.setUnreadable("")
			m.tables.takeTable(question, values)
		case errors.Is(err, fleet.ErrCannot):
			m.tables.setUnreadable(err.Error())
		}
	})
	w.nudge()
}

// Refresh reads the peers' tables one at a time, and then immediately notifies subscribers of all changes. It is for a
// simulator whose clock is paused.
func (w *Watch) Refresh(ctx context.Context) {
	var running []int
	w.Read(func(m *Model) {
		for _, p := range m.tables.readable() {
			running = append(running, p.Number)
		}
	})
	for _, number := range running {
		w.readTable(ctx, number)
	}
	w.Read(func(m *Model) { m.feed.makeExact() })
	w.flush()
}
