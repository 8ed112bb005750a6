package journal

import (
	"time"

	"hearsay/internal/core/log/lack"
	"hearsay/internal/core/log/loss"
	"hearsay/internal/core/log/timing"
)

// Reader is a cursor for somebody on this machine who reads what is delivered here. It may be as slow as the log is long.
// It gets each message that it is owed once, and those of an origin in order.
type Reader struct {
	Own bool // read what is published here, too

	started  time.Time   // what the log's times count from
	progress []readUpTo  // how far it has read each origin, by Origin.Slot
	loss     loss.Cursor // what it expects, and what it was told of losses

	// These are not pointers, so that a Reader can be returned and stored by value.
	memory    memoryCursor // where it is among the chunks
	files     fileCursor   // where it is in the files
	bounds    timeBounds   // where it ends
	tail      tailStart    // where it began
	tracking  tracking     // what its position has yet to learn
	selection selection    // what it is shown
	routing   routing      // what a router has found for it

	ownHistory *ownHistory // the own messages that it gets although Own is false; usually nil

	// skimLeft is how many more messages the current call of Skim may examine. It is zero outside Skim.
	skimLeft int

	lane *Reader // its cursor among the transient messages; nil if it has none yet, or wants none
}

// readUpTo is how far a reader has read one origin.
type readUpTo struct {
	origin  *Origin // tells the slot's present origin from a forgotten one
	seq     uint64  // the last message that it has read, missed or did not want; it stays before those that must wait
	marked  bool    // it is owed all that comes behind seq
	stopped bool    // the next message is later than the reader's end

	// waitsFor is the last message of the hole before which walker.tryAdvance last refused a message. The hole's own date may
	// not show that the reader is owed it, because a hold moves only the dates of messages.
	waitsFor uint64

	skippedAt int // the origin's index in selection.skipped, if it is there
}

// Since returns the date from which r expects the messages of a publisher of which it has read nothing.
func (r *Reader) Since() time.Duration { return r.loss.Since }

// upTo is how far r has read an origin.
func (r *Reader) upTo(o *Origin) *readUpTo {
	if o.Slot >= len(r.progress) || r.progress[o.Slot].origin != o {
		r.meet(o)
	}
	return &r.progress[o.Slot]
}

// meet sets where r starts in an origin that is new to it.
func (r *Reader) meet(o *Origin) {
	for o.Slot >= len(r.progress) {
		r.progress = append(r.progress, readUpTo{})
	}
	m := &r.progress[o.Slot]
	*m = readUpTo{origin: o, seq: max(o.known, r.loss.Floor(o.publisher))}
	if read := r.loss.Mark(o.publisher); read > 0 {
		m.seq, m.marked = max(read, m.seq), true
	}
}

// raiseMark makes r continue after message seq of o, unless it is further already. A seq of 0 changes nothing.
func (r *Reader) raiseMark(o *Origin, seq uint64) {
	if seq > 0 {
		m := r.upTo(o)
		m.seq = max(m.seq, seq)
		m.marked = true
	}
}

// owed reports whether r is owed a message that it has not read, and that was published at the given time.
func (r *Reader) owed(m *readUpTo, published time.Duration) bool {
	return r.expects(loss.Available, m, published)
}

// sinceFor is the date from which r is owed the messages of an origin of which it has read nothing. A hold can move messages that
// r has passed beyond its start. Its position has marks for those, unless it is crowded. Then the start moves too, but only as
// far as all of the origin's messages have moved: a repeat is better than a loss.
func (r *Reader) sinceFor(o *Origin) time.Duration {
	if o.allHeld > 0 && r.loss.IsCrowded() {
		return r.loss.Since + o.allHeld
	}
	return r.loss.Since
}

// readableUpTo is how far r may read o. Beyond that lies history that r is owed, and that may still come.
func (r *Reader) readableUpTo(o *Origin) uint64 {
	for h := range o.Awaited {
		if m := r.upTo(o); o.blocksReaders(*h) && m.seq < h.High && (r.owed(m, h.At) || m.waitsFor == h.High) {
			return h.Low
		}
	}
	return o.Upto
}

// expectsHistory reports whether messages have yet to come that r is owed, and that were published before this peer started.
func (r *Reader) expectsHistory(origins *originTable) bool {
	for o := range origins.all {
		if r.expectsHistoryOf(o) {
			return true
		}
	}
	return false
}

func (r *Reader) expectsHistoryOf(o *Origin) bool {
	seq, published, claimed := o.claim.Pending(o.Upto)
	m := r.upTo(o)
	return claimed && !o.Stalled && !o.claim.Suspended() && published < 0 && seq > m.seq && r.owed(m, published) || r.readableUpTo(o) < o.Upto
}

// need is where r is in an origin.
func (r *Reader) need(o *Origin) (after uint64, since time.Duration) {
	switch m := r.upTo(o); {
	case r.skipsOwn(o), m.stopped:
		return o.Upto, timing.LongAgo
	case m.marked:
		return m.seq, timing.LongAgo
	default:
		return m.seq, r.sinceFor(o)
	}
}

// stop ends an origin for r. Its position stays before the rest.
func (r *Reader) stop(m *readUpTo) {
	m.stopped = true
	r.bounds.someStopped = true
}

// Incomplete says why r may not have had all messages of its time. Until it has Ended, only lack.Expired is known.
func (r *Reader) Incomplete() lack.Cause { return r.bounds.incomplete }

// Absent names the peers for which Incomplete is lack.Unreached or lack.Vanished.
func (r *Reader) Absent() lack.Absent { return r.bounds.absent }

// End returns the end of the time range of r, as a duration since the peer started.
func (r *Reader) End() time.Duration { return r.bounds.end }
