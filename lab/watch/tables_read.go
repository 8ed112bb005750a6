package watch

import (
	"context"
	"errors"
	"sync"
	"time"

	"hearsay/lab/fleet"
)

const (
	// tableEvery is how often a table is read of which no change is known: neighbors also change it without a message.
	tableEvery = time.Second
	// valuesPerPause is how many values of a table add one more pause between its readings, so that large ones are read rarely.
	valuesPerPause = 50
	// tableFor is how long a reading may take. A new peer first waits for its neighbors' values.
	tableFor = 15 * time.Second
)

// tableReader reads the peers' tables now and then. It goes by the wall clock, since the fleet's may stand still.
type tableReader struct {
	wg      sync.WaitGroup
	mu      sync.Mutex
	reading map[int]bool
	readAt  map[int]time.Time
}

// poll begins to read the tables whose time it is. It does not wait for them.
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
		switch { // after another error the peer is ending or loading, and its value is shown as unknown
		case err == nil:
			m.tables.setUnreadable("")
			m.tables.takeTable(question, values)
		case errors.Is(err, fleet.ErrCannot):
			m.tables.setUnreadable(err.Error())
		}
	})
	w.nudge()
}

// Refresh reads the peers' tables, one after the other, and has subscribers told at once of all that has changed. It is for
// a simulator whose time stands still.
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
