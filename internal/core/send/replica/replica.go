package replica

import (
	"net/netip"
	"slices"
	"time"

	"hearsay/internal/core/wire"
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

// link is the state for one neighbor, or for one send-only peer.
type link struct {
	conn    wire.Conn
	addr    netip.AddrPort
	asks    bool // the remote peer supports notes, so it may be waiting for copies
	askable bool // the remote peer supports notes and is long-lived, so it can hold a copy
	saves   bool
	down    bool
	quick   bool        // the remote peer was among the fastest to answer since all neighbors were last queried
	notes   []wire.Note // the notes that are queued for sending

	progressAt time.Time // when the remote peer last showed progress on a backlog

	wants    []want
	lookups  uint64    // how many log entries were checked for the link's queries since lookedAt
	lookedAt time.Time // when lookups was last reset

	nextCommit Range // the remote peer's latest request for a commit; zero if none is waiting
	committing bool  // a commit for the remote peer is in progress
}

// Note returns a note of the given kind about the range.
func (r Range) Note(kind wire.NoteKind) wire.Note {
	count := time.Duration(r.Last-r.First+1) * time.Millisecond
	return wire.Note{Kind: kind, Subject: r.Publisher, Count: r.Last, Age: count}
}

func (l *link) send(kind wire.NoteKind, r Range) { l.notes = append(l.notes, r.Note(kind)) }

// State is one peer's state for counting copies and answering queries. The zero value has no links.
type State struct {
	// Dropped counts the neighbors' queries that were dropped at a limit.
	Dropped uint64
	// Commits is set by the outbox before the first link comes up.
	Commits CommitRole

	links   []*link
	polls   []*Poll
	asked   uint64 // how many new queries were sent
	changed bool   // a neighbor's capabilities have changed, so open queries are repeated now
	report  report

	commitRequested bool // a link may have a request for TakeCommits
}

func (s *State) link(conn wire.Conn) *link {
	for _, l := range s.links {
		if l.conn == conn {
			return l
		}
	}
	return nil
}

// LinkUp adds a link to a peer that listens at addr. For a send-only peer, addr is the zero value.
func (s *State) LinkUp(conn wire.Conn, addr netip.AddrPort) {
	s.links = append(s.links, &link{conn: conn, addr: addr})
}

// LinkDown removes a link that has ended.
func (s *State) LinkDown(conn wire.Conn) {
	if l := s.link(conn); l != nil {
		l.down = true
		s.links = slices.DeleteFunc(s.links, func(other *link) bool { return other == l })
	}
}

// Confirms reports whether a note says that the neighbor has copies of our messages.
func Confirms(note wire.Note) bool { return note.Kind == noteHolds }

// TakeNote must be called for every note from a neighbor. It reports whether the note is only for this package.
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
	case count == 0 || count > note.Count: // the note has no valid range
	case note.Kind == noteWant:
		s.onWant(now, l, r)
	case note.Kind == noteHolds:
		s.onHolds(l, r)
	case note.Kind == NoteCommit && s.Commits.Disks > 0:
		l.nextCommit = r
		s.commitRequested = true
	}
	return note.Kind == noteWant || note.Kind == noteHolds || note.Kind == noteBehind || note.Kind == NoteCommit
}

// Sends calls send for each link that has queued notes. The slice of notes is valid until send returns.
func (s *State) Sends(send func(wire.Conn, []wire.Note)) {
	for _, l := range s.links {
		if len(l.notes) > 0 {
			send(l.conn, l.notes)
			l.notes = l.notes[:0]
		}
	}
}
