package replica

import (
	"net/netip"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

var (
	began  = time.Unix(1e9, 0)
	origin = wire.NewOrigin("0123456789abcdef0123456789abcdef", 1)
)

func span(first, last uint64) Range { return Range{journal.Publisher(origin), first, last} }

func noteOf(kind wire.NoteKind, r Range) wire.Note {
	var l link
	l.send(kind, r)
	return l.notes[0]
}

// linked has a link to each of the addresses, numbered from 1.
func linked(addrs ...string) *State {
	s := new(State)
	for i, addr := range addrs {
		s.LinkUp(wire.Conn(i+1), netip.MustParseAddrPort(addr))
		s.TakeNote(began, wire.Conn(i+1), wire.Note{Kind: wire.NoteCan})
	}
	return s
}

func wantSent(t *testing.T, s *State, kind wire.NoteKind, ranges ...Range) {
	t.Helper()
	var got []wire.Note
	s.Sends(func(_ wire.Conn, notes []wire.Note) { got = append(got, notes...) })
	if !slices.EqualFunc(got, ranges, func(n wire.Note, r Range) bool { return n == noteOf(kind, r) }) {
		t.Errorf("it sends %v, want %s %v", got, kind, ranges)
	}
}

func TestQuestionsAreMergedAndThenRepeatedSingly(t *testing.T) {
	s := linked("10.0.0.1:49152")
	for _, seq := range []uint64{2, 1, 7} {
		s.Begin(span(seq, seq), 1)
	}
	next := s.Ask(began, false)
	wantSent(t, s, noteWant, span(1, 2), span(7, 7))
	s.TakeNote(began, 1, noteOf(noteHolds, span(7, 7)))
	s.Ask(next, false)
	wantSent(t, s, noteWant, span(2, 2), span(1, 1))
}

func TestARestartedNeighborIsOneCopy(t *testing.T) {
	s := linked("10.0.0.1:49152", "10.0.0.1:49152", "10.0.0.2:49152")
	p := s.Begin(span(1, 2), 2)
	s.TakeNote(began, 1, noteOf(noteHolds, span(1, 2)))
	s.TakeNote(began, 2, noteOf(noteHolds, span(1, 2)))
	s.TakeNote(began, 3, noteOf(noteHolds, span(2, 9)))
	if got := p.Copies(false); got != 1 {
		t.Errorf("%d copies, want 1", got)
	}
	if s.LinkDown(2); p.Copies(false) != 0 {
		t.Error("a neighbor that has gone still counts")
	}
}

func TestAHoleIsNoCopy(t *testing.T) {
	log := journal.New(began, 1<<20, time.Hour)
	o := &journal.Origin{ID: origin}
	log.Meet(o)
	for _, seq := range []uint64{2, 3, 5} {
		log.Append(o, journal.Entry{}, &wire.Msg{Seq: seq, Hops: 1}, 0)
	}
	s := linked("10.0.0.1:49152")
	for _, r := range []Range{span(1, 2), span(2, 3), span(3, 5), span(4, 4), span(5, 5), span(5, 6)} {
		s.TakeNote(began, 1, noteOf(noteWant, r))
	}
	for _, a := range s.Serve(began, &log) {
		a.Send()
	}
	wantSent(t, s, noteHolds, span(2, 3), span(5, 5))

	for range maxWants { // beside the one that waits for number 6
		s.TakeNote(began, 1, noteOf(noteWant, span(9, 9)))
	}
	if s.Serve(began.Add(2*wantFor), &log); s.Dropped != 1 || s.Wanted() {
		t.Errorf("%d questions are dropped, want 1; old ones still wait: %v", s.Dropped, s.Wanted())
	}
}

func TestOnlyTheQuickestNeighborIsAskedUntilItIsLate(t *testing.T) {
	s := linked("10.0.0.1:49152", "10.0.0.2:49152")
	wantAsked := func(now time.Time, want ...wire.Conn) {
		t.Helper()
		s.Ask(now, false)
		var got []wire.Conn
		s.Sends(func(conn wire.Conn, _ []wire.Note) { got = append(got, conn) })
		if !slices.Equal(got, want) {
			t.Errorf("links %v are asked, want %v", got, want)
		}
	}
	answer := func(p *Poll, conns ...wire.Conn) {
		for _, conn := range conns {
			s.TakeNote(began, conn, noteOf(noteHolds, p.Range))
		}
		p.End()
	}
	p := s.Begin(span(1, 1), 1)
	wantAsked(began, 1, 2)
	answer(p, 2, 1)
	p = s.Begin(span(2, 2), 1)
	wantAsked(began, 2)
	wantAsked(began.Add(askEvery), 1, 2)
	answer(p, 1)
	s.Begin(span(3, 3), 1)
	wantAsked(began.Add(askEvery), 1)
}
