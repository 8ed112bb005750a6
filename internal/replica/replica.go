package replica

import (
	"net/netip"
	"slices"
	"time"

	"hearsay/peer/wire"
)

const (
	noteWant   wire.NoteKind = "want"
	noteHolds  wire.NoteKind = "holds"
	noteBehind wire.NoteKind = "behind"
)

// Range is the messages of a publisher from First to Last.
type Range struct {
	Publisher   uint64 // see journal.Publisher
	First, Last uint64
}

func (r Range) covers(other Range) bool {
	return r.Publisher == other.Publisher && r.First <= other.First && other.Last <= r.Last
}

// link is a neighbor, or a peer that only sends.
type link struct {
	conn    wire.Conn
	addr    netip.AddrPort
	asks    bool // it takes notes, so it may wait for copies
	askable bool // it takes notes, and stays
	saves   bool
	down    bool
	quick   bool        // its answer has been needed since all were last asked
	notes   []wire.Note // to be sent

	progressAt time.Time // when it last showed that it is working off a backlog

	wants    []want
	lookups  uint64    // messages that its wants have cost
	lookedAt time.Time // since then
}

func (l *link) send(kind wire.NoteKind, r Range) {
	count := time.Duration(r.Last-r.First+1) * time.Millisecond
	l.notes = append(l.notes, wire.Note{Kind: kind, Subject: r.Publisher, Count: r.Last, Age: count})
}

// State is one peer's part. The zero value has no links.
type State struct {
	// Dropped counts the questions of neighbors that were beyond a limit.
	Dropped uint64

	links   []*link
	polls   []*Poll
	asked   uint64 // new questions
	changed bool   // a neighbor has become worth asking
	report  report
}

func (s *State) link(conn wire.Conn) *link {
	for _, l := range s.links {
		if l.conn == conn {
			return l
		}
	}
	return nil
}

// LinkUp takes a link to a peer that listens at addr. A peer that only sends has none.
func (s *State) LinkUp(conn wire.Conn, addr netip.AddrPort) {
	s.links = append(s.links, &link{conn: conn, addr: addr})
}

// LinkDown takes the end of a link.
func (s *State) LinkDown(conn wire.Conn) {
	if l := s.link(conn); l != nil {
		l.down = true
		s.links = slices.DeleteFunc(s.links, func(other *link) bool { return other == l })
	}
}

// TakeNote looks at any note of a neighbor, and reports whether it concerns this package alone.
func (s *State) TakeNote(now time.Time, conn wire.Conn, note wire.Note) (ours bool) {
	count := uint64(note.Age / time.Millisecond)
	r := Range{note.Subject, note.Count - count + 1, note.Count}
	switch l := s.link(conn); {
	case l == nil:
	case note.Kind == wire.NoteCan:
		l.asks = true
		l.askable = l.addr.IsValid() && note.Count&wire.CanOnlyVisit == 0
		s.changed = true
	case note.Kind == wire.NoteDisk:
		l.saves = note.Count > 0
		s.changed = true
	case note.Kind == noteBehind:
		l.progressAt = now
	case count == 0 || count > note.Count: // no range
	case note.Kind == noteWant:
		s.onWant(now, l, r)
	case note.Kind == noteHolds:
		s.onHolds(l, r)
	}
	return note.Kind == noteWant || note.Kind == noteHolds || note.Kind == noteBehind
}

// Sends hands over the notes that are due. They are good until send returns.
func (s *State) Sends(send func(wire.Conn, []wire.Note)) {
	for _, l := range s.links {
		if len(l.notes) > 0 {
			send(l.conn, l.notes)
			l.notes = l.notes[:0]
		}
	}
}
