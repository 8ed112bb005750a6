package disk

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/internal/core/deadline"
	"hearsay/internal/core/kv/valuefile"
	"hearsay/internal/core/segment"
	"hearsay/internal/core/send/outbox"
)

// Writer writes the message log to disk on its own goroutine, using a segment.Saver. It also owns
// the outbox.Acks, which queues the records and tracks the publishers that wait for them. The event
// loop adds new records while the writer syncs earlier ones. So the event loop never waits for the
// disk, and all publishers that arrive during one sync share the next sync.
type Writer struct {
	saver    *segment.Saver
	files    *valuefile.Files // nil unless SaveValues was called
	now      func() time.Time
	wakeLoop func()
	log      *slog.Logger
	wake     chan struct{}

	// Only the writer goroutine accesses these fields.
	logged   time.Time
	stalled  bool // a warning has been logged that old segments cannot be deleted
	unmarked bool // a warning has been logged that the file that lists the segments cannot be updated

	gathering gathering  // only the writer goroutine accesses this field
	allowance *Allowance // nil if the size limit is fixed

	watchdog watchdog
	catalog  atomic.Pointer[segment.Catalog]

	mu        sync.Mutex
	acks      outbox.Acks
	wallAhead time.Duration // how far the wall clock is ahead of the protocol's clock
	heldSync  Sync          // the last sync that saved messages which are published only once they are on disk
	traces    []Trace
	status    Status
	values    valueSlot
	audit     auditSlot
	suspects  []*segment.Extent
}

// answer is the channel on which a waiting goroutine receives its acknowledgement. It has a buffer of one, so Answer never
// blocks.
type answer chan error

func (a answer) Answer(err error) { a <- err }

// Status holds the counters and the current errors of a Writer.
type Status struct {
	segment.SaverStatus
	Unsynced uint64        // the number of records that were added and are not yet synced
	SyncTime time.Duration // the total duration of all writes that ended in a sync
}

// NewWriter returns a Writer that uses now as its clock. It calls wakeLoop when it has results for the event loop.
func NewWriter(saver *segment.Saver, retainBytes int, now func() time.Time, wakeLoop func(), log *slog.Logger) *Writer {
	w := &Writer{saver: saver, now: now, wakeLoop: wakeLoop, log: log, wake: make(chan struct{}, 1)}
	w.watchdog.log = log
	w.acks = outbox.NewAcks(retainBytes)
	w.status.SaverStatus = saver.Status()
	w.catalog.Store(saver.Catalog())
	return w
}

func (w *Writer) signal() {
	select {
	case w.wake <- struct{}{}:
	default:
	}
}

// Borrow locks the Writer, and returns its Acks. The caller must call Return soon, and must call no other method of the Writer
// before then.
func (w *Writer) Borrow() *outbox.Acks {
	w.mu.Lock()
	return &w.acks
}

// Return releases the lock that Borrow took. It wakes the writer goroutine if there is work for it.
func (w *Writer) Return() {
	pending := w.acks.Pending()
	w.mu.Unlock()
	if pending {
		w.signal()
	}
}

// FollowClock tells the writer how far the wall clock is ahead of the node's monotonic clock, for
// example after NTP has stepped it.
func (w *Writer) FollowClock(ahead time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.wallAhead = ahead
	w.signal()
}

// Wait blocks until the given messages of this peer are synced, together with all records that were added before the call.
func (w *Writer) Wait(ctx context.Context, messages []outbox.Span) error {
	done := make(answer, 1)
	w.mu.Lock()
	step := w.acks.Wait(messages, done)
	answered := len(done) > 0
	w.mu.Unlock()
	if answered { // return an available answer even if ctx has ended
		return <-done
	}
	// If step is false, the messages are not queued yet. Return wakes the writer once they are.
	if step {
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

// Err returns the error that currently prevents saving, or nil if the disk works.
func (w *Writer) Err() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.acks.Err()
}

// Status returns a copy of the counters. Its Err is also set while the disk hangs.
func (w *Writer) Status() Status {
	w.mu.Lock()
	defer w.mu.Unlock()
	status := w.status
	status.Unsynced = w.acks.Unsynced()
	if w.watchdog.isOverdue() {
		status.Err = errOverdue
	}
	return status
}

// Run writes records until stop is closed. It then calls drain and drainValues, which queue the
// remaining messages and values, until they return false, and syncs. A caller of Wait whose records
// were never queued gets the error that is passed as closed.
func (w *Writer) Run(stop <-chan struct{}, drain, drainValues func() (more bool), closed error) {
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	defer w.watchdog.stop()
	for {
		w.watchdog.begin()
		last := w.commit(w.now(), false)
		_ = w.commitValues(w.now()) // commitValues logs the error, and retries at the deadline
		auditAt := w.runAudit(w.now())
		w.watchdog.end()
		w.gather(last, timer)
		timer.Stop()
		if at := deadline.Earlier(w.deadline(), auditAt); !at.IsZero() {
			timer.Reset(max(time.Nanosecond, at.Sub(w.now())))
		}
		select {
		case <-w.wake:
		case <-timer.C:
		case <-stop:
			w.watchdog.begin()
			w.finish(drain, closed)
			w.finishValues(drainValues)
			return
		}
	}
}

func (w *Writer) finish(drain func() bool, closed error) {
	now := w.now()
	if w.Err() != nil {
		now = now.Add(segment.RetryInterval) // make the final attempt without waiting for the retry interval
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
