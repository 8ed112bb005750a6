package loss

import (
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func countOf(notes []wire.Note, kind wire.NoteKind) int {
	return len(slices.DeleteFunc(slices.Clone(notes), func(n wire.Note) bool { return n.Kind != kind }))
}

func TestADoubtIsNewsOnlyBeyondTheToleranceOfAKnownOne(t *testing.T) {
	const m = time.Minute
	known := doubt{until: m, by: m, latest: 2 * m}
	for other, want := range map[doubt]int{ // The number of doubts afterward, or 0 if the doubt is not news.
		{m + timeError, m, 2*m + timeError}: 0,
		{m + timeError + 1, m, 2 * m}:       1,
		{m, m, 2*m + timeError + 1}:         1,
		{m, m + 1, 2 * m}:                   1,
		{0, m + 1, 2 * m}:                   2,
		{m, m + 1, m}:                       2,
	} {
		all := Doubts{[]doubt{known}}
		isNews := newPeer(1).addDoubt(&all, other)
		if isNews != (want > 0) || len(all.list) != max(want, 1) || all.list[0].until > all.list[len(all.list)-1].until {
			t.Errorf("%+v is news: %t, and leaves %+v", other, isNews, all.list)
		}
	}
	all := Doubts{[]doubt{known}}
	if !all.Concern(m+Slack) || all.Concern(m+Slack+1) || all.latest(m+Slack) != 2*m || new(Doubts).Concern(0) {
		t.Error("a doubt does not apply exactly up to the slack after its time")
	}
}

func TestAFullListMergesTheTwoDoubtsThatDifferLeastForTheirAge(t *testing.T) {
	const m = time.Minute
	p := newPeer(1)
	p.Shrink(3)
	p.wait(time.Hour)
	var all Doubts
	for i, d := range []doubt{{-9 * m, 40 * m, 31 * m}, {-8 * m, 20 * m, 12 * m}, {-7 * m, 18 * m, 11 * m}, {50 * m, m, 51 * m}} {
		p.addDoubt(&all, d)
		if got := p.Overflows()[limitDoubts]; got != uint64(i/3) {
			t.Errorf("after %d doubts, the limit was reached %d times", i+1, got)
		}
	}
	if want := []doubt{{-9 * m, 40 * m, 31 * m}, {-7 * m, 20 * m, 12 * m}, {50 * m, m, 51 * m}}; !slices.Equal(all.list, want) {
		t.Errorf("the doubts are %+v, want %+v", all.list, want)
	}
}

func TestADoubtIsAdoptedAndSharedOnceAndOnlyForAnEstimatedDate(t *testing.T) {
	p := newPeer(1)
	p.wait(time.Second)
	theirs := &Doubts{[]doubt{{-night, time.Minute, time.Minute - night}}}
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
	theirs := &Doubts{[]doubt{{-night, 2 * night, night}}}
	for seq, want := range map[uint64]time.Duration{5: time.Second, 6: time.Minute} {
		if got := p.Date(theirs, Publisher{Last: 5, Published: time.Second, Claim: new(Claim)}, seq, -night); got != want {
			t.Errorf("message %d is dated %v, want %v", seq, got, want)
		}
	}
}

func TestThePeersHorizonIsItsMeshsOnlyAfterItHasHadTimeToCatchUp(t *testing.T) {
	p := newPeer(1)
	p.LearnUptime(testStart.Add(-time.Minute))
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
		got := p.DateNote(p, &Doubts{[]doubt{{0, 2 * night, night}}}, c.note, p.wall())
		suspected := p.suspicions.pending != nil && p.suspicions.pending.from == time.Minute-night
		if (got.Age == 0) != c.moved || suspected != c.moved {
			t.Errorf("%+v becomes %+v, with the suspicion %+v", c.note, got, p.suspicions.pending)
		}
	}
}

func TestASuspicionIsNewsOnlyBeyondTheToleranceOfAKnownOne(t *testing.T) {
	const m = time.Minute
	known := suspicion{from: m, until: 2 * m, arrived: 3 * m}
	for other, want := range map[suspicion]int{
		{from: m - clockTolerance, until: 2*m + timeError, arrived: 3*m + lateAfter}: 1,
		{from: m - clockTolerance - 1, until: 2 * m, arrived: 2 * m}:                 2,
		{from: m, until: 2*m + timeError + 1, arrived: 3 * m}:                        2,
		{from: m, until: 2 * m, arrived: 3*m + lateAfter + 1}:                        2,
	} {
		p := newPeer(1)
		p.learnSuspicion(known)
		p.learnSuspicion(other)
		if list := p.suspicions.list; len(list) != want || list[0].arrived > list[want-1].arrived {
			t.Errorf("%+v leaves %+v", other, list)
		}
	}
}

func TestAPeersOwnSuspicionsAreSharedAsOneAtTheNextReview(t *testing.T) {
	p := newPeer(1)
	p.wait(time.Second)
	p.exposure.until = -time.Minute
	p.Dated(new(Claim), 1, time.Second, time.Hour)
	p.Advance(p.wall().Add(newsDelay))
	shared := countOf(p.News(p), noteSuspect)
	want := []suspicion{{from: time.Second - time.Hour, until: time.Second, arrived: time.Second}}
	if shared != 1 || !slices.Equal(p.suspicions.list, want) || p.suspicions.pending != nil {
		t.Errorf("%d notes are shared for %+v", shared, p.suspicions.list)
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
		"a loss at the range's start":  {3 * m, 4 * m, absence{publisher: 7, published: 3*m - timeError}, true},
		"a loss before the range":      {3 * m, 4 * m, absence{publisher: 7, published: 3*m - timeError - 1}, false},
		"a loss at the range's end":    {3 * m, 4 * m, absence{publisher: 7, published: 4 * m}, true},
		"a loss after the range":       {3 * m, 4 * m, absence{publisher: 7, published: 4*m + 1}, false},
		"an outage":                    {3 * m, 4 * m, absence{publisher: outagePublisher, published: 4 * m}, false},
		"a loss that is reported":      {3 * m, 9 * m, absence{publisher: 7, published: 5 * m}, false},
		"a range before the reporting": {3 * m, 4*m - 1, absence{publisher: 7, published: 3 * m}, false},
	} {
		p := newPeer(1)
		p.absences.gone = append(p.absences.gone, c.lost)
		cursor := Cursor{Window: Window{Since: m, ReportFrom: 5 * m, margin: m}, resumed: &resumption{ahead: m}}
		if got := cursor.maySkip(&p.Evidence, suspicion{from: c.from, until: c.until}); got != c.want {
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
		{func() { p.learnWatermark(0) }, true},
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
	p.keepClock(Clock{ID: 9, Zero: time.Second, lastUsed: 30 * time.Second})
	p.Arrived(time.Second, p.now)
	p.wait(time.Minute)
	if p.LateAt() != time.Minute {
		t.Errorf("a message last arrived late at %v", p.LateAt())
	}
	next := p.returnAfter(time.Minute)
	used, _ := next.clocks.find(9)
	if used.lastUsed != 30*time.Second-3*time.Minute || len(next.late.recent) != 1 || next.exposure.endedAt != -2*time.Minute {
		t.Errorf("the peer restores %+v, %+v and %+v", used, next.late, next.exposure)
	}
	if _, has := next.clocks.findShared(1); !has || indexOfClock(next.clocks.used, 1) < 0 || !next.AmongDisks() || next.Deadline().After(testStart) {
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
	}{{Slack, false, false}, {Slack + 1, false, true}, {Slack + 1, true, false}} {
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
