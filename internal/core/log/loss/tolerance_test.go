package loss

import (
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/wire"
)

func countOf(notes []wire.Note, kind wire.NoteKind) int {
	return len(slices.DeleteFunc(slices.Clone(notes), func(n wire.Note) bool { return n.Kind != kind }))
}

// oneDoubt returns the doubts of a peer that stopped at the given time, and has estimated its downtime.
func oneDoubt(stopped, outage time.Duration) *timing.Doubts {
	all := new(timing.Doubts)
	all.Add(timing.Doubt{Until: stopped, Latest: stopped}.After(outage), 0, maxDoubts)
	return all
}

func TestAFullListOfDoubtsIsCounted(t *testing.T) {
	p := newPeer(1)
	p.Shrink(3)
	for i := range 4 {
		at := time.Duration(i) * time.Minute
		p.addDoubt(&p.doubts, timing.Doubt{Until: at, By: time.Hour - at, Latest: time.Hour})
		if got := p.Overflows()[limitDoubts]; got != uint64(i/3) {
			t.Errorf("after %d doubts, the limit was reached %d times", i+1, got)
		}
	}
}

func TestADoubtIsAdoptedAndSharedOnceAndOnlyForAnEstimatedDate(t *testing.T) {
	p := newPeer(1)
	p.wait(time.Second)
	theirs := oneDoubt(-night, time.Minute)
	for i, step := range []struct {
		published time.Duration
		shared    int
	}{{-time.Second, 0}, {-night, 1}, {-night, 0}} {
		p.Date(theirs, stranger(), 1, step.published)
		if got := countOf(p.News(p), NoteDoubt); got != step.shared {
			t.Errorf("step %d shares %d doubts", i, got)
		}
	}
}

func TestABackfilledMessageIsDatedNoLaterThanItsPublishersLastOne(t *testing.T) {
	p := newPeer(1)
	p.wait(time.Minute)
	theirs := oneDoubt(-night, 2*night)
	for seq, want := range map[uint64]time.Duration{5: time.Second, 6: time.Minute} {
		if got := p.Date(theirs, Publisher{Last: 5, Published: time.Second, Claim: new(Claim)}, seq, -night); got != want {
			t.Errorf("message %d is dated %v, want %v", seq, got, want)
		}
	}
}

func TestThePeersHorizonIsItsMeshsOnlyAfterItHasHadTimeToCatchUp(t *testing.T) {
	p := newPeer(1)
	p.hear(wire.Note{Kind: wire.NoteCovers, Count: 1, Age: time.Minute})
	p.wait(goneAtNeighborWait)
	early := p.horizon()
	p.wait(1)
	if early != 0 || p.horizon() != -time.Minute {
		t.Errorf("the horizon is %v, and then %v", early, p.horizon())
	}
}

func TestOnlyANoteOfAnUnknownAbsentMessageIsDatedAgain(t *testing.T) {
	for _, c := range []struct {
		note  wire.Note
		moved bool
	}{
		{gone(7, 3, night), true},
		{wire.Note{Kind: wire.NoteLacks, Subject: 7, Count: 3, Age: night}, true},
		{wire.Note{Kind: wire.NoteLate, Subject: 7, Count: 3, Age: night}, false},
		{gone(outagePublisher, 3, night), false},
		{gone(7, 2, night), false},
	} {
		p := newPeer(1)
		p.wait(time.Minute)
		p.receive(7, 2)
		theirs := new(timing.Doubts)
		p.addDoubt(theirs, timing.Doubt{By: 2 * night, Latest: night})
		got := p.DateNote(p, theirs, c.note, p.wall())
		pending, has := p.suspicions.TakePending()
		suspected := has && pending.From == time.Minute-night
		if (got.Age == 0) != c.moved || suspected != c.moved {
			t.Errorf("%+v becomes %+v, with the suspicion %+v", c.note, got, pending)
		}
	}
}

func TestAPeersOwnSuspicionsAreSharedAsOneAtTheNextReview(t *testing.T) {
	p := newPeer(1)
	p.wait(time.Second)
	p.exposure.until = -time.Minute
	p.exposure.estimatedUntil = -time.Minute
	p.Dated(new(Claim), 1, time.Second, time.Hour)
	p.Advance(p.wall().Add(newsDelay))
	shared := countOf(p.News(p), noteSuspect)
	want := []timing.Suspicion{{From: time.Second - time.Hour, Until: time.Second, Arrived: time.Second}}
	if _, pending := p.suspicions.TakePending(); shared != 1 || !slices.Equal(p.suspicions.All(), want) || pending {
		t.Errorf("%d notes are shared for %+v", shared, p.suspicions.All())
	}
}

func TestAReaderMaySkipASuspectMessageBeforeItsStartOrAnUnreportedLossBeforeItsWindow(t *testing.T) {
	const m = time.Minute
	for name, c := range map[string]struct {
		from, until time.Duration
		lost        absence
		want        bool
	}{
		"before the start":             {from: 2*m - 1, until: 9 * m, want: true},
		"at the start":                 {from: 2 * m, until: 9 * m},
		"a loss at the range's start":  {3 * m, 4 * m, absence{publisher: 7, published: 3*m - timing.DateError}, true},
		"a loss before the range":      {3 * m, 4 * m, absence{publisher: 7, published: 3*m - timing.DateError - 1}, false},
		"a loss at the range's end":    {3 * m, 4 * m, absence{publisher: 7, published: 4 * m}, true},
		"a loss after the range":       {3 * m, 4 * m, absence{publisher: 7, published: 4*m + 1}, false},
		"an outage":                    {3 * m, 4 * m, absence{publisher: outagePublisher, published: 4 * m}, false},
		"a loss that is reported":      {3 * m, 9 * m, absence{publisher: 7, published: 5 * m}, false},
		"a range before the reporting": {3 * m, 4*m - 1, absence{publisher: 7, published: 3 * m}, false},
	} {
		p := newPeer(1)
		p.absences.gone = append(p.absences.gone, c.lost)
		cursor := Cursor{Window: timing.Window{Since: m, ReportFrom: 5 * m, Margin: m}, resumed: &resumption{ahead: m}}
		if got := cursor.maySkip(&p.Evidence, timing.Suspicion{From: c.from, Until: c.until}); got != c.want {
			t.Errorf("%s: the reader may skip it: %t", name, got)
		}
	}
}

func TestARecordIsSavedOnceForEachChangeThatARestartNeeds(t *testing.T) {
	p := newPeer(1).returnAfter(time.Minute)
	var r Recorder
	r.Next(&p.Evidence, p)
	for i, step := range []struct {
		event func()
		saves bool
	}{
		{func() { p.HasNeighbors(true) }, true},
		{func() { p.HasNeighbors(true) }, false},
		{func() { p.HasNeighbors(false) }, true},
		{p.ReaderBegins, true},
		{p.ReaderBegins, false},
		{p.SaveAgain, true},
		{func() { p.OutageWasLonger(time.Hour) }, true},
		{func() { p.OutageWasLonger(time.Minute) }, false},
		{func() { p.learnWatermark(fact{}) }, true},
		{func() { p.HasNeighbors(false) }, false},
	} {
		step.event()
		if saves := r.Next(&p.Evidence, p) != nil; saves != step.saves {
			t.Errorf("step %d saves a record: %t", i, saves)
		}
	}
}

func TestARestartKeepsUsedClocksLateArrivalsAndTheEndOfTheExposure(t *testing.T) {
	p := newPeer(1)
	p.HasNeighbors(true)
	p.wait(time.Minute)
	p.HasNeighbors(false)
	p.keepClock(timing.Clock{ID: 9, Zero: time.Second, LastUsed: 30 * time.Second})
	p.Arrived(time.Second, p.Now())
	p.wait(time.Minute)
	if p.LateAt() != time.Minute {
		t.Errorf("a message last arrived late at %v", p.LateAt())
	}
	next := p.returnAfter(time.Minute)
	used, _ := next.clocks.Find(9)
	if used.LastUsed != 30*time.Second-3*time.Minute || len(next.lateFacts()) != 1 || next.exposure.endedAt != -2*time.Minute {
		t.Errorf("the peer restores %+v, %+v and %+v", used, next.late, next.exposure)
	}
	if _, has := next.clocks.FindShared(1); !has || !next.clocks.IsUsed(1) || !next.AmongDisks() || next.Deadline().After(testStart) {
		t.Errorf("the peer has the clocks %+v, and the deadline %v", next.clocks, next.Deadline())
	}
}

func TestAPublisherIsRememberedOnlyIfThePeerKnewSomethingOfIt(t *testing.T) {
	for _, c := range []struct {
		publisher         Publisher
		old               uint64
		disks, remembered bool
		losses            int
	}{
		{disks: true},
		{publisher: Publisher{Last: 1}, remembered: true, losses: 1},
		{publisher: Publisher{Lost: 1}, remembered: true},
		{old: 1},
		{old: 1, disks: true, remembered: true},
	} {
		p := newPeer(1)
		p.disks.inMesh = c.disks
		c.publisher.ID = 7
		c.publisher.Claim = &Claim{old: c.old}
		p.Forget(p, final(c.publisher))
		if _, remembered := p.forgotten.newer[7]; remembered != c.remembered || p.absences.losses.total() != c.losses {
			t.Errorf("%+v: it is remembered: %t, with %d losses", c, remembered, p.absences.losses.total())
		}
	}
}

func TestAResumedCursorSaysWhyItsPositionHasDroppedMarks(t *testing.T) {
	p := newPeer(1)
	for _, c := range []struct {
		moved        time.Duration
		crowded, old bool
	}{{timing.Slack, false, false}, {timing.Slack + 1, false, true}, {timing.Slack + 1, true, false}} {
		from := p.position()
		from.Since = from.Since.Add(c.moved)
		from.Crowded = c.crowded
		if r := p.Resume(from); r.DroppedOld() != c.old || r.IsCrowded() != c.crowded {
			t.Errorf("%+v: it has dropped old marks: %t, and is crowded: %t", c, r.DroppedOld(), r.IsCrowded())
		}
	}
	if r := p.tail(); r.DroppedOld() || r.IsCrowded() {
		t.Error("a new reader has dropped marks")
	}
}

func TestAGapDoesNotHideThatAPositionMayHaveDroppedMarks(t *testing.T) {
	p := newPeer(1)
	for age, want := range map[time.Duration]bool{p.Retention(): false, p.Retention() + 1: true} {
		from := p.position()
		from.Since = from.Made.Add(-age)
		from.ReportFrom = from.Made
		if r := p.Resume(from); r.IsAged() != want {
			t.Errorf("a position that began %v ago may have dropped marks: %t, want %t", age, r.IsAged(), want)
		}
	}
}
