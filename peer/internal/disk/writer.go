package disk

import (
	"context"
	"errors"
	"log/slog"
	"runtime"
	"slices"
	"sync"
	"time"

	"hearsay/peer/journal"
)

// batchMost is how many bytes may wait for the writer. What follows stays in the log, behind its cursor.
const batchMost = 1 << 20

// Writer is the goroutine that drives a Saver. The event loop fills a batch while the writer syncs the one before, so all
// who wait meanwhile share the next sync, and the loop never waits for the disk.
//
// It counts the peer's own messages in the order in which they were accepted: "own" is how many of them are meant.
type Writer struct {
	saver    *journal.Saver
	now      func() time.Time
	wakeLoop func()
	log      *slog.Logger
	wake     chan struct{}
	most     int // bytes of a batch

	// Of the writer's goroutine alone.
	spare    []byte
	taken    progress // what the saver has
	logged   time.Time
	stalled  bool // the log says that old segments cannot be deleted
	unmarked bool // and that the marker cannot be written

	mu        sync.Mutex
	batch     []byte
	encoder   journal.Encoder
	handed    progress // what is in the batch or was
	saved     progress
	wallAhead time.Duration // of the core's clock
	waiters   []waiter
	lost      error  // for the next caller of Wait
	ended     error  // for all callers, once Run has returned
	held      uint64 // the loop waits until so many own messages are saved
	heldSync  Sync   // the one that saved them
	traces    []Trace
	status    Status
}

// progress is a place in the stream of records.
type progress struct{ own, records uint64 }

func (p progress) covers(q progress) bool { return p.own >= q.own && p.records >= q.records }

type waiter struct {
	until progress
	done  chan error
}

// Status is a Writer's account of itself.
type Status struct {
	journal.SaverStatus
	Unsynced uint64        // records that the writer has been given
	SyncTime time.Duration // spent on all writes that ended in a sync
}

// NewWriter returns a writer that tells the time by now, and calls wakeLoop when the loop has something to do.
func NewWriter(saver *journal.Saver, retainBytes int, now func() time.Time, wakeLoop func(), log *slog.Logger) *Writer {
	w := &Writer{saver: saver, now: now, wakeLoop: wakeLoop, log: log, wake: make(chan struct{}, 1)}
	w.most = min(batchMost, retainBytes/16)
	w.status.SaverStatus = saver.Status()
	return w
}

func (w *Writer) signal() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// Batch takes records for the writer.
type Batch struct{ w *Writer }

// Begin returns the batch that is being filled. The caller must call End soon, and no method of the Writer before that.
func (w *Writer) Begin() Batch {
	w.mu.Lock()
	return Batch{w}
}

// Full reports whether the batch should get no more. The loop is woken when it has room again.
func (b Batch) Full() bool { return len(b.w.batch) >= b.w.most }

// Add copies a record.
func (b Batch) Add(r *journal.Record) {
	b.w.batch = b.w.encoder.Append(b.w.batch, r)
	b.w.handed.records++
}

// Covers says that so many own messages have been added.
func (b Batch) Covers(own uint64) { b.w.handed.own = max(b.w.handed.own, own) }

// Lose says that messages cannot be saved any more. All who wait get the error, and so does the next who comes.
func (b Batch) Lose(err error) {
	b.w.lost = err
	b.w.release(func(waiter) (bool, error) { return true, err })
}

// End hands the batch over.
func (b Batch) End() {
	w := b.w
	some := len(w.batch) > 0
	w.mu.Unlock()
	if some {
		w.signal()
	}
}

// FollowClock says how far the wall clock is ahead of the core's.
func (w *Writer) FollowClock(ahead time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.wallAhead = ahead
	w.signal()
}

// Wait returns once so many own messages are synced, and all records that have been added.
func (w *Writer) Wait(ctx context.Context, own uint64) error {
	done, err := w.enlist(own)
	if done == nil {
		return err
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		w.mu.Lock()
		defer w.mu.Unlock()
		w.waiters = slices.DeleteFunc(w.waiters, func(other waiter) bool { return other.done == done })
		return context.Cause(ctx)
	}
}

// enlist returns what to wait on, or nil and the answer.
func (w *Writer) enlist(own uint64) (chan error, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	until := progress{own, w.handed.records}
	switch lost := w.lost; {
	case lost != nil:
		w.lost = nil
		return nil, lost
	case w.saved.covers(until):
		return nil, nil
	case w.status.Err != nil:
		return nil, w.status.Err
	case w.ended != nil:
		return nil, w.ended
	}
	done := make(chan error, 1)
	w.waiters = append(w.waiters, waiter{until, done})
	if w.handed.covers(until) { // otherwise End signals
		w.signal()
	}
	return done, nil
}

// release answers the waiters for which there is an answer.
func (w *Writer) release(answer func(waiter) (ready bool, err error)) {
	w.waiters = slices.DeleteFunc(w.waiters, func(x waiter) bool {
		ready, err := answer(x)
		if ready {
			x.done <- err
		}
		return ready
	})
}

// Hold is Wait for the loop, which must not block. It reports whether so many own messages are still on their way to a disk
// that works. If so they are synced at once, and then the loop is woken.
func (w *Writer) Hold(own uint64) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.saved.own >= own || w.status.Err != nil {
		return false
	}
	if w.held < own {
		w.held = own
		w.signal()
	}
	return true
}

// Err says why nothing is being saved; nil while the disk works.
func (w *Writer) Err() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.status.Err
}

// Status returns a copy of the counters.
func (w *Writer) Status() Status {
	w.mu.Lock()
	defer w.mu.Unlock()
	status := w.status
	status.Unsynced = w.handed.records - w.saved.records
	return status
}

// Run writes until stop is closed. Then it has drain add the rest, as long as that reports more, and syncs. Whoever waits
// after that, for what was never added, gets the error closed.
func (w *Writer) Run(stop <-chan struct{}, drain func() (more bool), closed error) {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		if answered := w.commit(w.now(), false); answered > 1 {
			// Callers that were just answered may send again at once. If they run first, more of them share the next sync.
			runtime.Gosched()
		}
		timer.Stop()
		if at := w.saver.Deadline(); !at.IsZero() {
			timer.Reset(max(time.Nanosecond, at.Sub(w.now())))
		}
		select {
		case <-w.wake:
		case <-timer.C:
		case <-stop:
			w.finish(drain, closed)
			return
		}
	}
}

func (w *Writer) finish(drain func() bool, closed error) {
	now := w.now()
	if w.Err() != nil {
		now = now.Add(journal.RetryInterval) // the last try does not wait for its time
		w.commit(now, true)
	}
	for more := w.Err() == nil; more; {
		more = drain()
		w.commit(now, true)
		more = more && w.Err() == nil
	}
	w.saver.Stop()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.ended = closed
	w.release(func(waiter) (bool, error) { return true, errors.Join(closed, w.status.Err) })
}
