package disk

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/internal/outbox"
	"hearsay/internal/segment"
	"hearsay/peer/internal/valuefile"
)

// Writer is the goroutine that drives a Saver, and the lock around the outbox's Acks. The event loop adds records while the
// writer syncs those before, so all who wait meanwhile share the next sync, and the loop never waits for the disk.
type Writer struct {
	saver    *segment.Saver
	files    *valuefile.Files // nil unless it saves values
	now      func() time.Time
	wakeLoop func()
	log      *slog.Logger
	wake     chan struct{}

	// Of the writer's goroutine alone.
	logged   time.Time
	stalled  bool // the log says that old segments cannot be deleted
	unmarked bool // and that the marker cannot be written

	gathering gathering  // likewise
	allowance *Allowance // nil if the limit is fixed

	catalog atomic.Pointer[segment.Catalog]

	mu        sync.Mutex
	acks      outbox.Acks
	wallAhead time.Duration // of the core's clock
	heldSync  Sync          // the last one that saved messages which the loop held back
	traces    []Trace
	status    Status
	values    valueSlot
	audit     auditSlot
	suspects  []*segment.Extent
}

// answer is a goroutine that waits for an acknowledgement. It has room for that.
type answer chan error

func (a answer) Answer(err error) { a <- err }

// Status is a Writer's account of itself.
type Status struct {
	segment.SaverStatus
	Unsynced uint64        // records that the writer has been given
	SyncTime time.Duration // spent on all writes that ended in a sync
}

// NewWriter returns a writer that tells the time by now, and calls wakeLoop when the loop has something to do.
func NewWriter(saver *segment.Saver, retainBytes int, now func() time.Time, wakeLoop func(), log *slog.Logger) *Writer {
	w := &Writer{saver: saver, now: now, wakeLoop: wakeLoop, log: log, wake: make(chan struct{}, 1)}
	w.acks = outbox.NewAcks(retainBytes)
	w.status.SaverStatus = saver.Status()
	w.catalog.Store(segment.CatalogOf(saver))
	return w
}

func (w *Writer) signal() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// Borrow lends the Acks. The caller must call Return soon, and no other method of the Writer before that.
func (w *Writer) Borrow() *outbox.Acks {
	w.mu.Lock()
	return &w.acks
}

// Return has the writer take what was added.
func (w *Writer) Return() {
	pending := w.acks.Pending()
	w.mu.Unlock()
	if pending {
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

// Wait returns once some own messages are synced, and all records that have been added.
func (w *Writer) Wait(ctx context.Context, messages []outbox.Span) error {
	done := make(answer, 1)
	w.mu.Lock()
	step := w.acks.Wait(messages, done)
	answered := len(done) > 0
	w.mu.Unlock()
	if answered { // even if ctx has ended
		return <-done
	}
	if step { // otherwise Return signals
		w.signal()
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		w.mu.Lock()
		defer w.mu.Unlock()
		w.acks.Cancel(done)
		return context.Cause(ctx)
	}
}

// Err says why nothing is being saved; nil while the disk works.
func (w *Writer) Err() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.acks.Err()
}

// Status returns a copy of the counters.
func (w *Writer) Status() Status {
	w.mu.Lock()
	defer w.mu.Unlock()
	status := w.status
	status.Unsynced = w.acks.Unsynced()
	return status
}

// Run writes until stop is closed. Then it has drain and drainValues add the rest, as long as they report more, and syncs. Whoever waits
// after that, for what was never added, gets the error closed.
func (w *Writer) Run(stop <-chan struct{}, drain, drainValues func() (more bool), closed error) {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for {
		last := w.commit(w.now(), false)
		_ = w.commitValues(w.now()) // it has logged the error, and tries again at the deadline
		auditAt := w.runAudit(w.now())
		w.gather(last, timer)
		timer.Stop()
		if at := sooner(w.deadline(), auditAt); !at.IsZero() {
			timer.Reset(max(time.Nanosecond, at.Sub(w.now())))
		}
		select {
		case <-w.wake:
		case <-timer.C:
		case <-stop:
			w.finish(drain, closed)
			w.finishValues(drainValues)
			return
		}
	}
}

func (w *Writer) finish(drain func() bool, closed error) {
	now := w.now()
	if w.Err() != nil {
		now = now.Add(segment.RetryInterval) // the last try does not wait for its time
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
	w.acks.Close(closed)
}
