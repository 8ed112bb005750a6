package journal

import (
	"time"

	"hearsay/peer/internal/loss"
	"hearsay/peer/internal/position"
)

// Reader is a cursor for somebody on this machine who reads what is delivered here. It may be as slow as the log is long.
// It gets each message that it is owed once, and those of an origin in order.
type Reader struct {
	Own    bool          // read what is published here, too
	Missed uint64        // messages that it is owed and did not get, since they are no longer kept
	Gaps   uint64        // how often it has learned that messages may be gone, and not how many
	Cause  GapCause      // of the last gap
	Since  time.Duration // of a publisher of which it has read nothing, it is owed what was published since then

	at   Place       // of the next message to look at
	read []readUpTo  // by Origin.Slot
	loss loss.Cursor // what it expects, and what it was told of losses

	waited  bool    // it passed over messages, since history had yet to bring those before them
	backlog []Place // messages behind the cursor that it reads first: history that it is owed, and what waited for that

	countDue bool // an origin's last message is gone, and is counted when the reader has the earlier ones

	prepended, settled, expired int // the log's, when it last looked

	// See reader_pages.go.
	pages      Pages
	paging     bool // it reads by a plan, and not at its place
	hasPaged   bool
	early      bool          // the message at hand is ahead of older ones
	held       bool          // its last page has ended, since origins in memory come before what the files have from
	heldAt     int64         // this time on
	memoryFrom time.Duration // what it has yet to read in memory may be so old

	// See window.go.
	bounded bool
	until   time.Duration
	stopped bool // some origin has later messages
	window  window

	started    time.Time       // the log's
	tracked    bool            // a position follows it
	clock      loss.Clock      // to which that refers,
	clocked    bool            // once it is set
	outlasted  bool            // see Position
	passed     []position.Mark // see Checkpoint
	changed    bool            // the next message carries a checkpoint
	behind     bool            // history is still to come that it is owed
	lookedAt   int             // the log's settled, when it last looked for that
	caughtUp   bool            // see readerState
	checkpoint *Checkpoint     // the last one that was made

	selection selection
	lane      *Reader // its cursor among the transient messages; nil if it has none yet, or wants none
}

// readUpTo is how far a reader has read one origin.
type readUpTo struct {
	origin  *Origin
	seq     uint64
	marked  bool // it is owed all that comes behind seq
	stopped bool // the next message is later than the reader's end

	skippedAt int // the origin's index in selection.skipped, if it is there
}

// upTo is how far r has read an origin.
func (r *Reader) upTo(o *Origin) *readUpTo {
	for o.Slot >= len(r.read) {
		r.read = append(r.read, readUpTo{})
	}
	m := &r.read[o.Slot]
	if m.origin != o {
		*m = readUpTo{origin: o, seq: o.known}
		if read := r.loss.Mark(o.publisher); read > 0 {
			m.seq, m.marked = max(read, o.known), true
		}
	}
	return m
}

// owed reports whether r is owed a message that it has not read, and that was published at the given time.
func (r *Reader) owed(m *readUpTo, published time.Duration) bool {
	return m.marked || published >= r.loss.SinceFor(m.origin.jumps)
}

// reach is how far r may read o. Beyond that lies history that r is owed, and that may still come.
func (r *Reader) reach(o *Origin) uint64 {
	for h := range o.Awaited {
		if m := r.upTo(o); o.holdsUp(*h) && m.seq < h.High && r.owed(m, h.At) {
			return h.Low
		}
	}
	return o.Upto
}

// miss counts messages up to seq as missed, if r has not read them and is owed them. The last of them was published at the
// given time.
func (r *Reader) miss(m *readUpTo, seq uint64, published time.Duration) {
	if !r.owed(m, published) || !m.marked && r.loss.Predates(published) {
		return
	}
	if !m.marked && r.Since >= 0 {
		m.seq = max(m.seq, m.origin.Early)
	}
	if !m.marked {
		r.skipOlderRuns(m, seq)
	}
	if seq > m.seq && r.endsBefore(published) { // some of them may lie before its end
		if !m.stopped {
			r.loss.Flag(loss.Gone)
		}
		r.stop(m)
		return
	}
	if seq > m.seq {
		if m.seq == 0 && m.origin.uncertain {
			r.loss.Flag(loss.Gone) // it may have read them
		} else {
			r.loss.Miss(m.origin.publisher, m.seq, seq)
		}
		r.pass(m.origin.publisher, seq, published)
		m.seq, m.marked = seq, true
	}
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
	return claimed && !o.Stalled && published < 0 && seq > m.seq && r.owed(m, published) || r.reach(o) < o.Upto
}

// need is where r is in an origin.
func (r *Reader) need(o *Origin) (after uint64, since time.Duration) {
	switch m := r.upTo(o); {
	case o.Own && !r.Own, m.stopped:
		return o.Upto, loss.LongAgo
	case m.marked:
		return m.seq, loss.LongAgo
	default:
		return m.seq, r.loss.SinceFor(o.jumps)
	}
}

// skipOlderRuns moves r behind the runs in the files that lie before its time, as it would pass them in memory.
func (r *Reader) skipOlderRuns(m *readUpTo, below uint64) {
	for _, run := range m.origin.stock.From(m.seq + 1) {
		if run.Last <= below && !r.owed(m, time.Duration(run.Newest-r.started.UnixNano())) {
			m.seq = run.Last
		}
	}
}
