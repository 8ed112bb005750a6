package journal

import (
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/internal/core/wire"
)

func TestAJoinedPositionCoversWhatEitherHasRead(t *testing.T) {
	origins := []wire.Origin{anna, ben, self}
	start := time.Unix(1e9, 0)
	rapid.Check(t, func(t *rapid.T) {
		read := map[wire.Origin]uint64{}
		anyPosition := func() Position {
			p := NewPosition(start, testRetain)
			for _, o := range rapid.Permutation(origins).Draw(t, "publishers") {
				seq := rapid.Uint64Range(0, 3).Draw(t, "read")
				p.Read(o, seq, start.Add(time.Duration(rapid.IntRange(0, 9).Draw(t, "seconds"))*time.Second))
				read[o] = max(read[o], seq)
			}
			p.Stamp(start.Add(5 * time.Second))
			if rapid.Bool().Draw(t, "saved") {
				p, _ = ParsePosition(p.String())
			}
			return p
		}
		p, other := anyPosition(), anyPosition()
		own := p
		own.marks = append(own.marks[:0:0], p.marks...)
		p.Join(&other)
		for _, o := range origins {
			for seq := range uint64(5) {
				m := &Message{Origin: o, Seq: seq}
				if want := 0 < seq && seq <= read[o]; p.Covers(m) != want {
					t.Fatalf("it covers number %d: %t, and %d were read", seq, !want, read[o])
				}
			}
		}
		// The other's times mean nothing here, so a mark that has moved is as young as any.
		for i, mark := range p.marks {
			moved := i >= len(own.marks) || own.marks[i].Seq != mark.Seq
			if young := !mark.Published.Before(p.Made) && !mark.Published.Before(p.newest); moved && !young || !moved && mark != own.marks[i] {
				t.Fatalf("the marks %v become %v", own.marks, p.marks)
			}
		}
	})
}

func TestAnOlderPositionBringsNoDroppedPublisherBackToACrowdedOne(t *testing.T) {
	start := time.Unix(1e9, 0)
	begin := func(skew time.Duration) Position {
		p := NewPosition(start.Add(skew), testRetain)
		p.room = 2
		return p
	}
	older := begin(time.Hour)
	older.Read(anna, 1, start.Add(time.Hour+time.Second))
	older.Stamp(start.Add(time.Hour + 2*time.Second))
	full := begin(0)
	full.Read(anna, 5, start.Add(5*time.Second))
	full.Read(ben, 1, start.Add(20*time.Second))
	full.Read(self, 1, start.Add(30*time.Second))
	want := asCrowded(t, full.String())
	full, _ = ParsePosition(want) // A position that was just formatted always parses.
	full.JoinWritten(&older, start.Add(2*time.Second))
	if full.String() != want {
		t.Errorf("the marks have become %v", full.marks)
	}
	full.JoinWritten(&older, start.Add(time.Minute))
	if !full.Covers(&Message{Origin: anna, Seq: 1}) {
		t.Error("a recent mark of the other position is not taken")
	}
}

func TestAJoinedPositionLacksTheMarksThatEitherLacks(t *testing.T) {
	p, other := NewPosition(savedDay, testRetain), NewPosition(savedDay, testRetain)
	other.room = 1
	other.Read(anna, 1, savedDayAt(1))
	other.Read(ben, 1, savedDayAt(2))
	other.Stamp(savedDayAt(5))
	other, _ = ParsePosition(other.String()) // A position that was just formatted always parses.
	p.Stamp(savedDayAt(9))
	p.JoinWritten(&other, savedDayAt(5))
	if f := fieldsOf(t, p.String()); !f.HasLeftOut() || !f.Since.Equal(savedDay) {
		t.Errorf("the joined position is %+v", f)
	}
}

func TestAPlacementSaysWhereAPositionLiesOnceTheNeighborsHaveTold(t *testing.T) {
	const skew = time.Hour
	first := firstPeer(t)
	saved := first.tail().save()
	for _, linked := range []bool{true, false} {
		next := first.another(skew)
		c := next.resume(saved)
		if _, _, placed := c.reader.Placement(); placed || next.Unread(&c.reader) > 0 {
			t.Errorf("linked %t: it is placed before any neighbor has told", linked)
		}
		if linked {
			next.learnFrom(first)
		}
		next.wait(evidenceFor)
		c.want("")
		shift, known, placed := c.reader.Placement()
		if !placed || known != linked || linked && (shift-skew).Abs() > time.Millisecond {
			t.Errorf("linked %t: it lies %v later; known %t, placed %t", linked, shift, known, placed)
		}
	}
}

func TestAPositionThatHasDroppedMarksStillKnowsTheOthers(t *testing.T) {
	start := time.Unix(1e9, 0)
	p := NewPosition(start, time.Second)
	p.room = 2 * markSpareShare
	for n := range 4 {
		p.Read(run("a", n), 1, start.Add(time.Duration(n)*time.Minute))
	}
	_ = p.String() // it drops the two oldest for their age
	for n := range 4 {
		if got := p.Covers(&Message{Origin: run("a", n), Seq: 1}); got != (n >= 2) {
			t.Errorf("it covers run %d: %t", n, got)
		}
	}
}
