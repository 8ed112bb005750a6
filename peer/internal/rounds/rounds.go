package rounds

import (
	"math"
	"slices"
	"time"

	"hearsay/peer/internal/values"
	"hearsay/peer/wire"
)

const (
	// tellAfter is how long after a change neighbors are told the new digest. The change itself has come as a message by then.
	tellAfter = 10 * time.Second
	// relayAfter is that time for a change that a round has brought. No message spreads it, so each hop waits so long.
	relayAfter = 250 * time.Millisecond
	// overflowedEvery is how often a table without room is compared. It differs from all others, and each round is long.
	overflowedEvery = time.Minute

	never   time.Duration = math.MaxInt64
	longAgo               = -never / 2
)

// Broadcast is what rounds need of the messages that bring changes.
type Broadcast interface {
	// Expects reports whether a message is on its way: a neighbor has it, and its publisher's messages have come since a time.
	Expects(origin wire.Origin, seq uint64, since time.Duration) bool
	// Announce has a neighbor told which messages this peer has, before the frames of the next call of Sends.
	Announce(conn wire.Conn)
}

// Send asks for frames to be written to a link.
type Send struct {
	Conn   wire.Conn
	Frames []byte
}

// Stats counts since the start.
type Stats struct {
	Rounds   uint64 // that this peer has asked for
	Received uint64 // values that came in rounds
	Sent     uint64
}

// Rounds is one peer's part in the comparison of tables. Its driver says what happened, then calls Advance and performs
// Sends, and does so again at Deadline.
type Rounds struct {
	table     *values.Table
	broadcast Broadcast
	now       time.Duration
	deadline  time.Duration
	links     []*link // in the order in which they came up
	sends     []Send
	stats     Stats

	sliceBytes int
	asker      asker
	completion completion
}

// link is one neighbor.
type link struct {
	conn    wire.Conn
	capable bool // it takes part in rounds, and has said which messages it has
	visitor bool // it ends soon

	heard   standing      // what it has last told; nothing before its first note
	told    standing      // what it was last told
	tellAt  time.Duration // when it is told our digest, if that differs from told
	covered bool          // it has had our digest, or a whole round from us

	levelAsOf time.Duration // we have all values that it had at this time

	ask   askLink
	serve serveLink
}

// standing is what neighbors tell each other of their tables.
type standing struct {
	digest   uint64
	floor    uint64
	distance int
}

// New returns the rounds of a peer that starts. A visitor is short-lived, and never the first of its mesh.
func New(table *values.Table, broadcast Broadcast, visitor bool) *Rounds {
	return &Rounds{table: table, broadcast: broadcast, deadline: never, sliceBytes: sliceBytes, completion: newCompletion(visitor)}
}

// ShrinkSlices has each slice end after so many bytes. It is for simulators, whose tables are small.
func (r *Rounds) ShrinkSlices(bytes int) { r.sliceBytes = bytes }

// LinkUp takes a new neighbor of any release, and returns the notes with which its link opens.
func (r *Rounds) LinkUp(conn wire.Conn) []wire.Note {
	l := &link{conn: conn, heard: standing{distance: unreachable}, tellAt: never}
	r.links = append(r.links, l)
	return r.notes(l)
}

// Ready says that a neighbor takes part in rounds, and has said which messages it has.
func (r *Rounds) Ready(conn wire.Conn) {
	if l := r.link(conn); l != nil {
		l.capable = true
	}
}

// Visits says that a neighbor ends soon. Its values are taken, but its table says nothing of whether ours is complete.
func (r *Rounds) Visits(conn wire.Conn) {
	if l := r.link(conn); l != nil {
		l.visitor = true
	}
}

// LinkDown ends all rounds with a neighbor. What it has sent stays.
func (r *Rounds) LinkDown(conn wire.Conn) {
	r.links = slices.DeleteFunc(r.links, func(l *link) bool { return l.conn == conn })
}

func (r *Rounds) link(conn wire.Conn) *link {
	for _, l := range r.links {
		if l.conn == conn {
			return l
		}
	}
	return nil
}

// TakeNote takes a note that concerns rounds, and reports whether it is one.
func (r *Rounds) TakeNote(now time.Duration, conn wire.Conn, note wire.Note) bool {
	l := r.link(conn)
	switch {
	case note.Kind != wire.NoteTable && note.Kind != wire.NoteFloor:
		return false
	case l == nil:
	case note.Kind == wire.NoteFloor:
		r.table.RaiseFloor(min(note.Count, wire.MaxVersion))
	default:
		r.now = now
		l.heard.digest = note.Subject
		if !l.visitor { // whose table may be complete only because ours was all that it found
			l.heard.distance = int(min(note.Count, unreachable))
		}
		r.compare(l)
	}
	return true
}

// Receive takes a SUMS, VALUE or SYNCED. It reports false for one that is out of turn.
func (r *Rounds) Receive(now time.Duration, conn wire.Conn, f *wire.Frame) bool {
	r.now = now
	l := r.link(conn)
	switch {
	case l == nil || !l.capable:
		return false
	case f.Verb == wire.VerbSums:
		return l.serve.take(f.Round.Sums)
	case !l.ask.open:
		return false
	case f.Verb == wire.VerbValue:
		r.onValue(l, &f.Round)
	default:
		r.onSynced(l, f.Round.Synced)
	}
	return true
}

// Advance does what is due.
func (r *Rounds) Advance(now time.Duration, older Older) {
	r.now = now
	r.deadline = never
	r.release()
	r.judge(older)
	r.askNext()
	for _, l := range r.links {
		if l.capable {
			r.tell(l)
			r.serve(l)
		}
	}
}

// Deadline is when Advance must be called next. It reports false if only an event can change anything.
func (r *Rounds) Deadline() (time.Duration, bool) { return r.deadline, r.deadline != never }

// Sends returns what is to be sent since the last call. The list is good until the next call of any method.
func (r *Rounds) Sends() []Send {
	sends := r.sends
	r.sends = r.sends[:0]
	return sends
}

// Stats returns a copy of the counters.
func (r *Rounds) Stats() Stats { return r.stats }

// HandedOn reports whether this peer may stop as far as its table goes: a neighbor has it, or none could take it.
func (r *Rounds) HandedOn() bool {
	takers := 0
	for _, l := range r.links {
		if !l.capable || l.visitor {
			continue
		}
		if l.covered && l.heard.distance == 0 {
			return true
		}
		takers++
	}
	return takers == 0 || r.table.Len() == 0 || r.completion.visitor
}

// reached reports whether a time has come. Otherwise Advance is due then.
func (r *Rounds) reached(at time.Duration) bool {
	if r.now < at {
		r.deadline = min(r.deadline, at)
	}
	return r.now >= at
}

// tell tells a neighbor a new distance or floor at once, and a new digest when that is due. It never waits for the table to be
// still, which it may never be.
func (r *Rounds) tell(l *link) {
	changed := l.told.digest != r.table.Digest()
	if changed && r.completion.overflowed {
		l.tellAt = min(l.tellAt, r.now+overflowedEvery)
	} else if changed {
		l.tellAt = min(l.tellAt, r.now+tellAfter)
	}
	urgent := l.told.distance != r.toldDistance() || l.told.floor != r.table.Floor()
	if !urgent && (!changed || !r.reached(l.tellAt)) {
		return
	}
	var frames []byte
	for _, note := range r.notes(l) {
		frames = wire.AppendNote(frames, note)
	}
	r.sends = append(r.sends, Send{l.conn, frames})
}

// relay has neighbors told soon of a change that no message brings them.
func (r *Rounds) relay() {
	for _, l := range r.links {
		if !r.completion.overflowed {
			l.tellAt = min(l.tellAt, r.now+relayAfter)
		}
	}
}

// notes returns what tells a neighbor our standing. The floor comes first, since it may change the neighbor's digest.
func (r *Rounds) notes(l *link) (notes []wire.Note) {
	own := standing{digest: r.table.Digest(), floor: r.table.Floor(), distance: r.toldDistance()}
	if own.floor != l.told.floor {
		notes = append(notes, wire.Note{Kind: wire.NoteFloor, Count: own.floor})
	}
	l.told = own
	l.tellAt = never
	return append(notes, wire.Note{Kind: wire.NoteTable, Subject: own.digest, Count: uint64(own.distance)})
}
