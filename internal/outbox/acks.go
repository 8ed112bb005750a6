package outbox

import (
	"errors"
	"slices"

	"hearsay/internal/segment"
	"hearsay/peer/planted"
)

const (
	// maxBuffer is how many bytes of records may wait for the saver. What follows stays in the log, behind its cursor.
	maxBuffer = 1 << 20
	// bufferShare of the log is the most that waits, too.
	bufferShare = 16
	// maxSpans is how many spans of evicted messages are remembered. At the limit the two oldest become one, so callers get an error
	// for the saved messages between them too.
	maxSpans = 1024
)

// ErrEvicted is the answer about a message that will never be saved.
var ErrEvicted = errors.New("messages left the log before the disk took them: mend the disk, or raise the limit of retained bytes")

// Acks decides what is acknowledged. It buffers records for the saver, follows them until they are synced, and answers the
// callers that wait for that.
type Acks struct {
	buffer   []byte // records that the saver has not taken
	spare    []byte // the buffer that the saver took last
	maxBytes int    // at so many the buffer is full
	encoder  segment.Encoder

	// Invariant: fed covers taken, and taken covers synced.
	fed    progress // what is in the buffer, or was
	taken  progress // what the saver has been given
	synced progress // what would survive a power cut

	waiters []waiter // in the order in which they came
	held    uint64   // the loop publishes nothing until the message with this count is synced
	urged   bool     // the loop has begun to wait since the saver last took records
	news    bool     // see TakeNews
	evicted []Span   // the messages that will never be saved, sorted
	err     error    // why the saver's last step failed
	closed  error    // why nothing more will be saved
}

// progress is a place in the stream of records.
type progress struct {
	own     uint64 // the count of the last own message before it
	records uint64 // how many records of any kind lie before it
}

func (p progress) covers(q progress) bool { return p.own >= q.own && p.records >= q.records }

// Caller waits for an acknowledgement.
type Caller interface {
	// Answer is called once, with nil for an acknowledgement. It must not block, nor call the outbox.
	Answer(error)
}

type waiter struct {
	until    progress
	messages []Span // those that the caller asks about
	caller   Caller
}

// NewAcks returns the Acks for a log of so many bytes.
func NewAcks(retainBytes int) Acks { return Acks{maxBytes: min(maxBuffer, retainBytes/bufferShare)} }

// Add copies a record to the buffer, even if that is full.
func (a *Acks) Add(r *segment.Record) {
	a.buffer = a.encoder.Append(a.buffer, r)
	a.fed.records++
}

func (a *Acks) full() bool { return len(a.buffer) >= a.maxBytes }

// cover notes that the own messages up to a count have been added.
func (a *Acks) cover(count uint64) { a.fed.own = max(a.fed.own, count) }

// lose notes that own messages will never be added. They follow those of earlier calls.
func (a *Acks) lose(s Span) {
	a.evicted = Append(a.evicted, s)
	if len(a.evicted) > maxSpans {
		a.evicted[1].First = a.evicted[0].First
		a.evicted = slices.Delete(a.evicted, 0, 1)
	}
}

func (a *Acks) anyEvicted(s Span) bool { return overlaps(a.evicted, s) }

// Pending reports whether the saver should step: there is something to take, or the loop has begun to wait.
func (a *Acks) Pending() bool { return a.fed != a.taken || a.urged }

// urge passes on the step that Wait or Hold has asked the loop for.
func (a *Acks) urge(step bool) { a.urged = a.urged || step }

// Take empties the buffer for a saver that is not full. The records are good until the next call. If the buffer was full, the
// feeder may have more.
func (a *Acks) Take() (records []byte, wasFull bool) {
	records = a.buffer
	wasFull = a.full()
	a.buffer = a.spare[:0]
	a.spare = records
	a.taken = a.fed
	a.urged = false
	return records, wasFull
}

// Awaited reports whether the saver's next step must sync, since a caller or the loop waits for what the saver has.
func (a *Acks) Awaited() bool {
	if a.Holding() && a.held <= a.taken.own {
		return true
	}
	return slices.ContainsFunc(a.waiters, func(w waiter) bool { return a.taken.covers(w.until) })
}

// Settle takes the outcome of a step of the saver, which has been given all that was taken. It returns how many callers it has answered.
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

// Wait has a caller answered once some own messages are synced, with all before them, and all records that have been added. The
// answer may come at once. Wait reports whether the saver should step now.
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

// answer answers a waiter if there is an answer, and reports whether there was.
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

// Waiters is how many callers wait.
func (a *Acks) Waiters() int { return len(a.waiters) }

// Gathered reports whether the next sync would answer so many callers, or no more can join it before it begins.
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

// Cancel forgets a caller that waits no longer.
func (a *Acks) Cancel(caller Caller) {
	a.waiters = slices.DeleteFunc(a.waiters, func(w waiter) bool { return w.caller == caller })
}

// Hold is Wait for the loop, which must not block. It reports whether the own messages up to a count are still on their way to a
// disk that works, and whether the saver should step now.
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

// Close says that the saver has taken its last step. Callers that wait for more get the error, now and later.
func (a *Acks) Close(closed error) {
	a.closed = closed
	for _, w := range a.waiters {
		w.caller.Answer(errors.Join(closed, a.err))
	}
	a.waiters = nil
}

// Err says why nothing is being saved; nil while the disk works.
func (a *Acks) Err() error { return a.err }

// Synced is the count up to which each own message is synced or evicted.
func (a *Acks) Synced() uint64 { return a.synced.own }

// Acknowledged reports whether the own message with a count is synced.
func (a *Acks) Acknowledged(count uint64) bool {
	return count <= a.synced.own && !a.anyEvicted(Span{count, count})
}

// Unsynced is how many records have been added and not synced.
func (a *Acks) Unsynced() uint64 { return a.fed.records - a.synced.records }
