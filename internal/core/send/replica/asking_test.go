package replica

import (
	"maps"
	"net/netip"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// askedLinks returns the notes that are due, by link.
func askedLinks(s *State) map[wire.Conn][]wire.Note {
	sent := map[wire.Conn][]wire.Note{}
	s.Sends(func(conn wire.Conn, notes []wire.Note) { sent[conn] = slices.Clone(notes) })
	return sent
}

func TestOnlyANeighborThatStaysIsAskedAndCounted(t *testing.T) {
	addr := netip.MustParseAddrPort("10.0.0.1:49152")
	can, disk := wire.Note{Kind: wire.NoteCan}, wire.Note{Kind: wire.NoteDisk, Count: 1}
	for name, c := range map[string]struct {
		addr         netip.AddrPort
		notes        []wire.Note
		copy, onDisk bool
	}{
		"before its first note":   {addr, nil, false, false},
		"a peer that only sends":  {netip.AddrPort{}, []wire.Note{can, disk}, false, false},
		"a visitor":               {addr, []wire.Note{{Kind: wire.NoteCan, Count: wire.CanOnlyVisit}}, false, false},
		"a peer":                  {addr, []wire.Note{can}, true, false},
		"one that knows of disks": {addr, []wire.Note{can, {Kind: wire.NoteDisk}}, true, false},
		"one with a disk":         {addr, []wire.Note{can, disk}, true, true},
	} {
		for onlyDisks, counts := range map[bool]bool{false: c.copy, true: c.onDisk} {
			var s State
			p := s.Begin(span(1, 1), 1)
			s.Ask(began, onlyDisks)
			s.LinkUp(1, c.addr)
			asked := 0
			for _, note := range c.notes { // an open question does not wait for its repetition
				if s.TakeNote(began, 1, note) {
					t.Errorf("%s: %v is kept from other packages", name, note)
				}
				s.Ask(began, onlyDisks)
				asked = len(askedLinks(&s))
			}
			s.Ask(began, onlyDisks)
			if (asked == 1) != counts || len(askedLinks(&s)) > 0 || s.DiskInReach() != c.onDisk {
				t.Errorf("%s, only disks %t: %d are asked, or one twice; a disk is in reach: %t", name, onlyDisks, asked, s.DiskInReach())
			}
			ours := s.TakeNote(began, 1, wire.Note{Kind: noteBehind})
			coming := s.Coming(p, began.Add(-1), onlyDisks)
			stale := s.Coming(p, began, onlyDisks)
			ours = s.TakeNote(began, 1, noteOf(noteHolds, span(1, 1))) && ours
			if !ours || (coming == 1) != counts || stale+s.Coming(p, began.Add(-1), onlyDisks) > 0 || (p.Copies(onlyDisks) == 1) != counts {
				t.Errorf("%s, only disks %t: %d copies were coming, and %d are there", name, onlyDisks, coming, p.Copies(onlyDisks))
			}
		}
	}
}

func TestNewQuestionsCoverExactlyTheirPollsInTheFewestNotes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		s := linked("10.0.0.1:49152")
		wanted := map[[2]uint64]bool{}
		for range rapid.IntRange(1, 6).Draw(t, "polls") {
			r := Range{Publisher: rapid.Uint64Range(1, 2).Draw(t, "publisher"), First: rapid.Uint64Range(1, 12).Draw(t, "first")}
			r.Last = r.First + rapid.Uint64Range(0, 3).Draw(t, "more")
			s.Begin(r, 1)
			for seq := r.First; seq <= r.Last; seq++ {
				wanted[[2]uint64{r.Publisher, seq}] = true
			}
		}
		s.Ask(began, false)
		asked := map[[2]uint64]bool{}
		for _, n := range askedLinks(s)[1] {
			before := n.Count - uint64(n.Age.Milliseconds())
			if wanted[[2]uint64{n.Subject, before}] || wanted[[2]uint64{n.Subject, n.Count + 1}] {
				t.Fatalf("%+v could be longer", n)
			}
			for seq := before + 1; seq <= n.Count; seq++ {
				asked[[2]uint64{n.Subject, seq}] = true
			}
		}
		if !maps.Equal(asked, wanted) {
			t.Fatalf("it asks for %v, want %v", asked, wanted)
		}
	})
}

func TestEachQuestionIsRepeatedOnItsOwnTimeUntilItEnds(t *testing.T) {
	s := linked("10.0.0.1:49152")
	first := s.Begin(span(1, 1), 1)
	s.Ask(began, false)
	second := s.Begin(span(5, 5), 1)
	now := s.Ask(began.Add(askEvery/2), false)
	askedLinks(s)
	for i, due := range []Range{first.Range, second.Range, first.Range, second.Range} {
		if want := began.Add(askEvery * time.Duration(i+2) / 2); !now.Equal(want) {
			t.Fatalf("repetition %d is at %v, want %v", i, now, want)
		}
		now = s.Ask(now, false)
		wantSent(t, s, noteWant, due)
	}
	first.End()
	second.End()
	if next := s.Ask(now, false); !next.IsZero() {
		t.Errorf("without polls it asks again at %v", next)
	}
}

func TestAllNeighborsAreAskedNowAndThen(t *testing.T) {
	s := linked("10.0.0.1:49152", "10.0.0.2:49152", "10.0.0.3:49152")
	for seq := uint64(1); seq <= 2*askAllEvery; seq++ {
		p := s.Begin(span(seq, seq), 2)
		s.Ask(began, false)
		asked := slices.Sorted(maps.Keys(askedLinks(s)))
		want := []wire.Conn{2, 3}
		if seq == 1 || seq%askAllEvery == 0 {
			want = []wire.Conn{1, 2, 3}
		}
		if !slices.Equal(asked, want) {
			t.Fatalf("question %d goes to %v, want %v", seq, asked, want)
		}
		for _, conn := range slices.Backward(asked) {
			s.TakeNote(began, conn, noteOf(noteHolds, p.Range))
		}
		p.End()
	}
}

func TestANoteWithoutARangeOrALinkChangesNothing(t *testing.T) {
	s := linked("10.0.0.1:49152", "10.0.0.2:49152")
	s.LinkDown(2)
	s.LinkDown(2)
	s.TakeNote(began, 2, noteOf(noteWant, span(1, 1)))
	s.TakeNote(began, 1, wire.Note{Kind: noteWant, Count: 1})
	s.TakeNote(began, 1, wire.Note{Kind: noteWant, Count: 1, Age: 2 * time.Millisecond})
	s.TakeNote(began, 1, noteOf("other", span(1, 1)))
	if s.Wanted() || len(s.links) != 1 {
		t.Errorf("a question waits, or %d links are left", len(s.links))
	}
	if ours := s.TakeNote(began, 1, noteOf(noteWant, span(1, 1))); !ours || !s.Wanted() {
		t.Error("a question is ignored")
	}
	if s.Decline(); s.Wanted() {
		t.Error("a declined question waits")
	}
}

func TestALinkMayCostOnlySoManyLookupsInASecond(t *testing.T) {
	log := journal.New(began, 1<<20, time.Hour)
	o := &journal.Origin{ID: origin}
	log.Meet(o)
	for seq := range uint64(10) {
		log.Append(o, journal.Entry{}, &wire.Msg{Seq: seq + 1, Hops: 1}, 0)
	}
	s := linked("10.0.0.1:49152")
	s.Serve(began, &log)
	s.links[0].lookups = maxLookups - 6
	for i, c := range []struct {
		at      time.Duration
		answers int
	}{{0, 1}, {0, 1}, {time.Second - 1, 0}, {time.Second, 1}} {
		s.TakeNote(began, 1, noteOf(noteWant, span(8, 8))) // the search passes 10 and 9
		if got := s.Serve(began.Add(c.at), &log); len(got) != c.answers || s.Wanted() {
			t.Errorf("question %d gets %d answers", i, len(got))
		}
	}
	if s.Dropped != 1 {
		t.Errorf("%d questions count as dropped", s.Dropped)
	}
}
