package outbox

import (
	"errors"
	"slices"

	"hearsay/internal/core/planted"
	"hearsay/internal/core/segment"
)

const (
	// maxBuffer is how many bytes of records may wait for the saver, which writes them to disk. Further messages stay in the
	// log until the buffer has room.
	maxBuffer = 1 << 20
	// bufferShare also limits the buffer to 1/bufferShare of the log's size.
	bufferShare = 16
	// maxSpans is how many ranges of evicted messages are remembered. At the limit, the two oldest ranges are merged. Callers
	// then also get an error for the saved messages between them.
	maxSpans = 1024
)

// ErrEvicted is the error for a message that was evicted from the log before it was saved.
var ErrEvicted = errors.New("messages left the log before they were written to disk: repair the disk, or raise the log's size limit")

// Acks decides which messages are acknowledged. It buffers records for the saver, tracks them until they are synced, and
// answers the callers that wait for the sync.
type Acks struct {
	buffer   []byte // records that the saver has not taken
	spare    []byte // the buffer that the saver took last
	maxBytes int    // the size at which the buffer is full
	encoder  segment.Encoder

	// Records pass these three stages in order, so synced <= taken <= fed.
	fed    progress // how far records have been added to the buffer
	taken  progress // how far records have been passed to the saver
	synced progress // how far records would survive a power cut

	waiters []waiter // in the order in which they started to wait
	held    uint64   // the event loop publishes nothing until this many own messages are synced
	urged   bool     // the event loop has started to wait for a sync since the saver last took records
	news    bool     // see TakeNews
	evicted []Span   // the messages that will never be saved, sorted
	err     error    // why the saver's last step failed
	closed  error    // why nothing more will be saved
}

// progress is an offset in the stream of records.
type progress struct {
	own     uint64 // how many of this peer's own messages lie before the offset
	records uint64 // the number of records of any kind before the offset
}

func (p progress) covers(q progress) bool { return p.own >= q.own && p.records >= q.records }

// Caller waits for an acknowledgement.
type Caller interface {
	// Answer is called once. A nil error is an acknowledgement. Answer must not block or call the outbox.
	Answer(error)
}

type waiter struct {
	until    progress
	messages []Span // the messages that the caller waits for
	caller   Caller
}

// NewAcks returns the Acks for a log whose size limit is retainBytes.
func NewAcks(retainBytes int) Acks { return Acks{maxBytes: min(maxBuffer, retainBytes/bufferShare)} }

// Add copies a record to the buffer, even if the buffer is full.
func (a *Acks) Add(r *segment.Record) {
	a.buffer = a.encoder.Append(a.buffer, r)
	a.fed.records++
}

func (a *Acks) full() bool { return len(a.buffer) >= a.maxBytes }

// cover records that this peer's first count messages have been added to the buffer.
func (a *Acks) cover(count uint64) { a.fed.own = max(a.fed.own, count) }

// lose records that a range of this peer's messages will never be saved. The range must come after those of earlier calls.
func (a *Acks) lose(s Span) {
	a.evicted = Append(a.evicted, s)
	if len(a.evicted) > maxSpans {
		a.evicted[1].First = a.evicted[0].First
		a.evicted = slices.Delete(a.evicted, 0, 1)
	}
}

func (a *Acks) anyEvicted(s Span) bool { return overlaps(a.evicted, s) }

// Pending reports whether the saver should run: there are records to take, or the event loop has started to wait for a sync.
func (a *Acks) Pending() bool { return a.fed != a.taken || a.urged }

// urge makes Pending return true if step is true, so that the disk writer runs soon. The event loop passes it the result
// named step of Wait or Hold.
func (a *Acks) urge(step bool) { a.urged = a.urged || step }

// Take empties the buffer and returns its records for the saver, which must not be full. The records are valid until the next
// call. If wasFull is true, the Feeder may have more records.
func (a *Acks) Take() (records []byte, wasFull bool) {
	records = a.buffer
	wasFull = a.full()
	a.buffer = a.spare[:0]
	a.spare = records
	a.taken = a.fed
	a.urged = false
	return records, wasFull
}

// Awaited reports whether the saver's next step must sync, because a caller or the event loop waits for records that the saver
// has taken.
func (a *Acks) Awaited() bool {
	if a.Holding() && a.held <= a.taken.own {
		return true
	}
	return slices.ContainsFunc(a.waiters, func(w waiter) bool { return a.taken.covers(w.until) })
}

// Settle processes the result of a step of the saver, and returns how many callers it has answered. The saver must have been
// given all records that Take returned.
func (a *Acks) Settle(s *segment.Saver, err error) (answered int) {
	a.err = err
	if s.Saved() == s.Added() {
		a.synced = a.taken
	}
	if planted.On(planted.AckUnsynced) && err == nil || planted.On(planted.AckFailedWrite) && err != nil {
		a.synced = a.taken
	}
	before := len(a.waiters)
	a.waiters = slices.DeleteFunc(a.waiters, a.answer)
	return before - len(a.waiters)
}

// Wait registers a caller that waits for some of this peer's messages. The caller is answered once these messages, all earlier
// ones, and all records added so far are synced. That may happen before Wait returns. Wait reports whether the saver should run
// now.
func (a *Acks) Wait(messages []Span, caller Caller) (step bool) {
	w := waiter{progress{records: a.fed.records}, messages, caller}
	for _, s := range messages {
		w.until.own = max(w.until.own, s.Last)
	}
	if a.answer(w) {
		return false
	}
	a.waiters = append(a.waiters, w)
	return a.fed.covers(w.until)
}

// answer answers a waiter if its outcome is known, and reports whether it did.
func (a *Acks) answer(w waiter) bool {
	switch done := a.synced.covers(w.until); {
	case done && slices.ContainsFunc(w.messages, a.anyEvicted):
		w.caller.Answer(ErrEvicted)
	case done:
		w.caller.Answer(nil)
	case a.err != nil:
		w.caller.Answer(a.err)
	case a.closed != nil:
		w.caller.Answer(a.closed)
	default:
		return false
	}
	return true
}

// Waiters returns the number of waiting callers.
func (a *Acks) Waiters() int { return len(a.waiters) }

// Gathered implements group commit: it reports whether the disk writer can stop waiting for more callers to share the next
// sync. That is the case if the sync would answer the given number of callers, or if no more callers can join it.
func (a *Acks) Gathered(callers int) bool {
	if a.Holding() || a.full() || a.err != nil {
		return true
	}
	for i := range a.waiters {
		if a.fed.covers(a.waiters[i].until) {
			callers--
		}
	}
	return callers <= 0
}

// Cancel removes a caller that has stopped waiting.
func (a *Acks) Cancel(caller Caller) {
	a.waiters = slices.DeleteFunc(a.waiters, func(w waiter) bool { return w.caller == caller })
}

// Hold is a variant of Wait for the event loop, which must not block. hold is true if the loop must delay publishing,
// because this peer's first count messages are not synced yet. It is false while the disk fails. step is true if the disk
// writer should run now.
func (a *Acks) Hold(count uint64) (hold, step bool) {
	if a.synced.own >= count || a.err != nil {
		return false, false
	}
	step = a.held < count
	a.held = max(a.held, count)
	return true, step
}

// Holding reports whether messages that the loop has held back are not synced yet.
func (a *Acks) Holding() bool { return a.synced.own < a.held }

// Close records that the saver has stopped. All callers that wait for unsynced records, now or later, get the given error.
func (a *Acks) Close(closed error) {
	a.closed = closed
	for _, w := range a.waiters {
		w.caller.Answer(errors.Join(closed, a.err))
	}
	a.waiters = nil
}

// Err returns the error that prevents saving, or nil while the disk works.
func (a *Acks) Err() error { return a.err }

// Synced returns the largest n such that each of this peer's first n messages is either synced or evicted.
func (a *Acks) Synced() uint64 { return a.synced.own }

// Acknowledged reports whether one of this peer's messages is synced. count is the message's position among all that this
// run has accepted, from 1.
func (a *Acks) Acknowledged(count uint64) bool {
	return count <= a.synced.own && !a.anyEvicted(Span{count, count})
}

// Unsynced is how many records have been added and not synced.
func (a *Acks) Unsynced() uint64 { return a.fed.records - a.synced.records }
