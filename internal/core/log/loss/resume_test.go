package loss

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/internal/core/log/position"
	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/wire"
)

// positionAt has all its times at one instant.
func positionAt(at time.Duration, clock uint64) position.Fields {
	t := testStart.Add(at)
	return position.Fields{Made: t, Since: t, ReportFrom: t, Complete: t, Clock: clock, ClockZero: testStart}
}

// awaitPlacement lets time pass from deadline to deadline, until the reader may read.
func (r *reader) awaitPlacement(t *testing.T) {
	t.Helper()
	for p := r.at; !r.update(); {
		if !r.Waits() || p.Deadline().IsZero() {
			t.Fatalf("at %v the reader waits without a deadline", p.Now())
		}
		p.idle(p.Deadline().Sub(p.wall()))
		if !p.Deadline().IsZero() && !p.Deadline().After(p.wall()) {
			t.Fatalf("the deadline stays at %v", p.Now())
		}
	}
}

func TestAReaderWithAnUnknownClockWaitsOnlyWhileNeighborsMayCome(t *testing.T) {
	for name, c := range map[string]struct {
		comes    time.Duration
		messages uint64
		reads    time.Duration
	}{
		"at the start, with messages": {0, 1, discoveryFor},
		"at the start, without":       {0, 0, evidenceFor},
		"later, with messages":        {2 * time.Second, 1, 2*time.Second + newsFor},
		"much later":                  {time.Minute, 0, time.Minute + newsFor},
	} {
		p := newPeer(1)
		p.receive(7, c.messages)
		p.idle(c.comes)
		r := p.resume(positionAt(-time.Minute, 99))
		r.awaitPlacement(t)
		if r.want(t, 0, 1); p.Now() != c.reads || r.Cause != Unknown || !r.Move().Reset || r.ReadUntil(&p.Evidence) != timing.LongAgo {
			t.Errorf("%s: it reads at %v, for the cause %s, and moves by %+v", name, p.Now(), r.Cause, r.Move())
		}
		p.hear(gone(8, 1, 0)) // this is part of that gap
		r.want(t, 0, 1)
	}
}

func TestAReaderThatWasPlacedByAWrongWallClockIsToldWhenItsClockIsLearned(t *testing.T) {
	for wrongBy, gaps := range map[time.Duration]uint64{0: 0, timing.Slack / 2: 0, time.Minute: 1} {
		p := newPeer(1)
		p.idle(time.Hour)
		p.hear(wire.Note{Kind: wire.NoteCovers, Count: 1, Age: testRetain})
		r := p.resume(positionAt(55*time.Minute, 99))
		r.want(t, 0, 0)
		r.want(t, 0, 0)
		p.hear(wire.Note{Kind: wire.NoteUsed, Subject: 99, Age: time.Hour + wrongBy})
		if r.want(t, 0, gaps); r.Since != 55*time.Minute-wrongBy-timing.Slack/2 || r.Move() != (Move{}) || gaps > 0 && r.Cause != WrongClock {
			t.Errorf("wrong by %v, it reads since %v, for the cause %s", wrongBy, r.Since, r.Cause)
		}
	}
}

func TestAResumedReaderFollowsTheJumpsOfItsClockAlone(t *testing.T) {
	p := newPeer(1)
	p.hear(wire.Note{Kind: wire.NoteDisk}, wire.Note{Kind: wire.NoteUsed, Subject: 2})
	p.idle(time.Minute)
	from := p.position()
	from.ClockZero = from.ClockZero.Add(time.Hour)
	for _, at := range []*time.Time{&from.Made, &from.Since, &from.ReportFrom, &from.Complete} {
		*at = at.Add(time.Hour)
	}
	r := p.resume(from)
	before := r.Window
	if got := r.ReadUntil(&p.Evidence); got != time.Minute-timing.Slack || p.tail().ReadUntil(&p.Evidence) != timing.LongAgo {
		t.Errorf("it has read until %v", got)
	}
	for _, step := range []struct {
		clock      uint64
		by, jumped time.Duration
	}{{2, time.Hour, 0}, {1, time.Second, time.Second}, {2, 2 * time.Hour, time.Second}, {1, 5 * time.Second, 5 * time.Second}} {
		p.hear(wire.Note{Kind: wire.NoteUsed, Subject: step.clock, Age: time.Minute + step.by})
		r.want(t, 0, 0)
		want := before
		want.Since -= step.jumped
		want.ReportFrom -= step.jumped
		want.UnmarkedFrom -= step.jumped
		if r.Window != want || r.Move().Jumped != step.jumped {
			t.Errorf("%+v: it has %+v and %+v", step, r.Window, r.Move())
		}
	}
}

func TestAmongDisksAClockThatOthersMayHaveDroppedPlacesNoPosition(t *testing.T) {
	p := newPeer(1)
	p.Shrink(3)
	p.hear(wire.Note{Kind: wire.NoteDisk}, wire.Note{Kind: wire.NoteClock, Subject: 2, Age: time.Hour}, wire.Note{Kind: wire.NoteUsed, Subject: 3})
	p.idle(time.Minute)
	early := p.resume(positionAt(time.Second, 3))
	early.want(t, 0, 0)

	p.hear(wire.Note{Kind: wire.NoteUsed, Subject: 4, Age: time.Second}, wire.Note{Kind: wire.NoteUsed, Subject: 3})
	p.idle(time.Minute)
	p.hear(wire.Note{Kind: wire.NoteUsed, Subject: 5}) // the table is full, and only this clock began after the last use of its stalest
	late := p.resume(positionAt(time.Second, 3))
	late.awaitPlacement(t)
	for _, r := range []*reader{early, late} {
		if r.update(); r.Gaps != 1 || r.Since > -p.Retention() {
			t.Errorf("it has %d gaps, and reads since %v", r.Gaps, r.Since)
		}
	}
	for _, clock := range []uint64{2, 5} {
		p.resume(positionAt(0, clock)).want(t, 0, 0)
	}
}

func TestACrowdedPositionGetsOneGapForWhatItMayNotHaveRead(t *testing.T) {
	const complete, since = time.Minute, 2 * time.Minute
	const from, until = complete - timing.Slack, since - timing.Slack + timing.DateError
	for published, gaps := range map[time.Duration]uint64{from - 1: 0, from: 1, until - 1: 1, until: 0} {
		p := newPeer(1)
		p.idle(3 * time.Minute)
		crowded := positionAt(complete, 1)
		crowded.Since = testStart.Add(since)
		crowded.Crowded = true
		r := p.resume(crowded)
		r.PassOver(published)
		r.PassOver(published)
		r.want(t, 0, gaps)
		p.Arrived(0, p.Now())
		if r.want(t, 0, 1); r.Cause != Crowded {
			t.Errorf("the cause is %s", r.Cause)
		}
	}
}

func TestAPositionBringsWhatNoMessageHasShownAndAMessageShowsItOnce(t *testing.T) {
	p := newPeer(1)
	from := p.position()
	from.Missed = 3
	from.Gap = true
	from.Marks = []position.Mark{{Publisher: 7, Seq: 2}}
	r := p.resume(from)
	if missed, gap := r.Show(); missed != 3 || !gap || r.Cause != Earlier || !r.HasMarks() || r.Cursor.Mark(7) != 2 || p.tail().HasMarks() {
		t.Errorf("it shows %d and %t, for the cause %s", missed, gap, r.Cause)
	}
	r.Miss(7, 2, 4)
	if missed, gap := r.Show(); missed != 2 || gap {
		t.Errorf("then it shows %d and %t", missed, gap)
	}
}

// Neighbors name gone messages, later ones arrive, and the reader moves between its positions.
func TestEachMissingMessageOfAKnownPublisherIsCountedOnce(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := newPeer(1)
		from := p.position()
		p.receive(7, 1)
		publisher := &p.publishers[0]
		r := p.tail()
		r.read = map[uint64]uint64{7: 1}
		var missing, highest, earlier uint64 = 0, 1, 0
		t.Repeat(map[string]func(*rapid.T){
			"gone": func(t *rapid.T) {
				seq := rapid.Uint64Range(1, highest+3).Draw(t, "seq")
				p.hear(gone(7, seq, 0))
				missing += max(seq, highest) - highest
				highest = max(seq, highest)
			},
			"arrive": func(t *rapid.T) {
				seq := highest + rapid.Uint64Range(1, 3).Draw(t, "ahead")
				r.Miss(7, publisher.Last, seq-1)
				missing += seq - 1 - highest
				publisher.Last = seq
				r.read = map[uint64]uint64{7: seq}
				highest = seq
			},
			"resume": func(*rapid.T) {
				earlier += r.Missed
				r.EachReport(r.Mark)
				from.Marks = append(r.marks, position.Mark{Publisher: 7, Seq: publisher.Last})
				r = p.resume(from)
				r.marks = from.Marks
			},
			"": func(t *rapid.T) {
				if r.update(); earlier+r.Missed != missing || r.Gaps > 0 {
					t.Fatalf("%d are counted, want %d; %d gaps", earlier+r.Missed, missing, r.Gaps)
				}
			},
		})
	})
}

func TestGapsThatAreFoundTogetherAreOneUnlessAMessageComesBetween(t *testing.T) {
	p := newPeer(1)
	r := p.tail()
	for i, step := range []struct {
		after time.Duration
		shown bool
		gaps  uint64
	}{{time.Minute, false, 1}, {oneGap, false, 1}, {1, false, 2}, {0, true, 3}} {
		p.idle(step.after)
		if step.shown {
			r.Show()
		}
		p.hear(gone(uint64(10+i), 1, 0))
		r.want(t, 0, step.gaps)
	}
}

func TestAReaderThatKnowsTooManyReportsOrFallsBehindThemIsToldOfGaps(t *testing.T) {
	p := smallPeer(1)
	r, slow := p.tail(), p.tail()
	for id := uint64(1); id <= 5; id++ {
		p.receive(id, 1)
		p.hear(gone(id, 2, 0))
		r.want(t, id, 0)
	}
	p.hear(gone(1, 3, 0))
	r.want(t, 5, 1)
	if slow.update(); slow.Gaps != 1 || slow.Missed == 0 || p.Overflows()[limitLosses] != 1 {
		t.Errorf("a slow reader has %d gaps and %d missed; the overflows are %v", slow.Gaps, slow.Missed, p.Overflows())
	}
}

// othersOnly is a reader that does not get its own peer's messages.
type othersOnly struct{ *reader }

func (othersOnly) ReadsOwn() bool { return false }

func TestAReaderIsToldOfForgottenPublishersOfItsOwnTimeAndKind(t *testing.T) {
	for _, own := range []bool{false, true} {
		p := newPeer(1)
		p.idle(time.Minute)
		live := p.tail()
		p.Forget(p, final{ID: 7, Own: own, Last: 4, Published: time.Minute, Claim: new(Claim)})
		live.Update(&p.Evidence, p, othersOnly{live})
		if (live.Missed == 4) == own || live.Cleared() != time.Minute+testRetain/2 || live.FromPast {
			t.Errorf("own: %t, and it has missed %d, cleared until %v", own, live.Missed, live.Cleared())
		}
		for _, since := range []time.Duration{time.Minute, time.Minute + 1} {
			r := &reader{Cursor: p.Tail(since, since), at: p}
			r.Rewind(&p.Evidence, p, othersOnly{r})
			if (r.Gaps == 1) != (!own && since == time.Minute) || !r.FromPast || r.ReportFrom-r.Margin != since {
				t.Errorf("own: %t, and a reader since %v has %d gaps", own, since, r.Gaps)
			}
		}
	}
}

func TestAStopIsAnOutageUnlessANeighborClearsIt(t *testing.T) {
	covers := func(age time.Duration) func(*peer) {
		return func(p *peer) { p.hear(wire.Note{Kind: wire.NoteCovers, Age: age}) }
	}
	linked := func(p *peer) { p.Linked(true) }
	const stop = time.Minute // as in restart
	for name, c := range map[string]struct {
		disklessAgo time.Duration // before the stop; 0 if there was no such peer
		damaged     bool
		then        func(*peer)
		gaps        uint64
		waits       bool
	}{
		"only disks":                      {then: linked},
		"a peer without a disk":           {disklessAgo: disklessFor - time.Second, then: linked, gaps: 1, waits: true},
		"such a peer, long before":        {disklessAgo: disklessFor, then: linked},
		"a neighbor has run all the time": {disklessAgo: time.Second, then: covers(stop)},
		"a neighbor started after it":     {disklessAgo: time.Second, then: covers(stop - 1), gaps: 1, waits: true},
		"a neighbor has declared it":      {disklessAgo: time.Second, then: func(p *peer) { p.LearnGoneThere(p, gone(outagePublisher, 1, outageMargin), p.wall()) }, gaps: 1},
		"the stop was longer than it said": {disklessAgo: time.Second, then: func(p *peer) {
			p.hear(wire.Note{Kind: wire.NoteClock, Subject: 1, Age: time.Hour})
			covers(2 * stop)(p)
		}, gaps: 1, waits: true},
		"damage that a neighbor repairs": {damaged: true, then: linked},
		"damage":                         {damaged: true, then: func(*peer) {}, gaps: 1, waits: true},
	} {
		for _, again := range []bool{false, true} { // it may stop once more before it can tell
			p := newPeer(1).restart(false)
			p.Linked(c.disklessAgo == 0)
			p.idle(c.disklessAgo)
			from := p.position()
			p = p.restart(c.damaged)
			if again {
				saved := Saved{Record: new(Recorder).Next(&p.Evidence, p), HasRecord: true, Written: testStart, Newest: timing.LongAgo}
				p = newPeer(9)
				p.Restore(p, saved)
			}
			r := p.resume(from)
			c.then(p)
			r.awaitPlacement(t)
			if r.Gaps != c.gaps || (p.Now() == evidenceFor) != c.waits {
				t.Errorf("%s, again %t: %d gaps at %v", name, again, r.Gaps, p.Now())
			}
			p.idle(time.Minute)
			newcomer := p.resume(positionAt(0, 0))
			if p.outages() != c.gaps || newcomer.Gaps > 0 || p.restart(false).MayDeclareOutage() {
				t.Errorf("%s, again %t: %d outages, and %d gaps for a new reader", name, again, p.outages(), newcomer.Gaps)
			}
		}
	}
}

func TestAPositionThatKnowsMoreThanTheDisksShowsARestore(t *testing.T) {
	const made = -time.Minute // by the times of the restarted peer
	heldSince := func(published time.Duration) func(*peer) {
		return func(p *peer) {
			p.publishers[1].Published = 0
			p.publishers[1].Held = -published
		}
	}
	mark := func(publisher, seq uint64) position.Mark { return position.Mark{Publisher: publisher, Seq: seq} }
	for name, c := range map[string]struct {
		marks []position.Mark
		then  func(*peer)
		gap   bool
	}{
		"it has read what the disks have":  {marks: []position.Mark{mark(7, 5)}},
		"it has read more":                 {marks: []position.Mark{mark(7, 6), mark(8, 1)}, gap: true},
		"its last publisher is unknown":    {marks: []position.Mark{mark(7, 5), mark(9, 1), mark(10, wire.MaxSeq)}, gap: true},
		"an earlier one is":                {marks: []position.Mark{mark(9, 1), mark(7, 5)}},
		"it was told so before":            {marks: []position.Mark{mark(7, 6), mark(reportKey(7), 6), mark(9, 1), mark(reportKey(9), 1)}},
		"it was told of a later range":     {marks: []position.Mark{mark(7, 2), mark(reportStartKey(7), 5), mark(reportKey(7), 9)}},
		"it was told of an outage":         {marks: []position.Mark{mark(reportKey(outagePublisher), 1)}},
		"a neighbor announces the message": {marks: []position.Mark{mark(7, 6)}, then: func(p *peer) { p.publishers[0].Claim.Announce(6, made) }},
		"a neighbor has run all the time":  {marks: []position.Mark{mark(7, 6)}, then: func(p *peer) { p.hear(wire.Note{Kind: wire.NoteCovers, Age: -made}) }},
		"a power cut took the last ones":   {marks: []position.Mark{mark(7, 6)}, then: func(p *peer) { p.publishers[1].Published = made - unsyncedFor }},
		"a power cut ended a catch-up":     {marks: []position.Mark{mark(7, 6)}, then: func(p *peer) { p.disks.lastSaved = made }},
		"the last saved one is held":       {marks: []position.Mark{mark(7, 6)}, then: heldSince(made)},
		"a backup's last one is held":      {marks: []position.Mark{mark(7, 6)}, then: heldSince(made - time.Minute), gap: true},
		"the disks end before that":        {marks: []position.Mark{mark(7, 6)}, then: func(p *peer) { p.publishers[1].Published = made - unsyncedFor - 1 }, gap: true},
	} {
		p := newPeer(1)
		from := p.position()
		from.Marks = c.marks
		p = p.restart(false)
		p.disks.lastSaved = -time.Hour
		p.publishers = []Publisher{{ID: 7, Last: 5, Published: -time.Hour, Claim: new(Claim)}, {ID: 8, Last: 1, Published: -time.Hour, Claim: new(Claim)}}
		if c.then != nil {
			c.then(p)
		}
		r := p.resume(from)
		r.awaitPlacement(t)
		if (r.Cause == Restored) != c.gap || (p.Now() == evidenceFor) != c.gap {
			t.Errorf("%s: at %v the cause is %q", name, p.Now(), r.Cause)
		}
		from.Marks = slices.Concat(from.Marks, r.marks)
		p.resume(from).want(t, 0, 0)
	}
}

func TestAPositionOfAnEarlierReleaseIsNotToldOfWhatHadExpiredWhenItWasMade(t *testing.T) {
	for clock, gaps := range map[uint64]uint64{0: 0, 1: 1} {
		p := newPeer(1)
		p.idle(time.Hour)
		p.hear(gone(7, 1, testRetain+time.Minute))
		from := positionAt(0, clock)
		from.Made = p.wall()
		from.Since = from.Made.Add(-2 * testRetain)
		p.resume(from).want(t, 0, gaps)
	}
}

func TestAPositionThatHasDroppedMarksIsToldOfAGoneMessageOnlyIfItCameLate(t *testing.T) {
	for _, c := range []struct {
		published, learned time.Duration
		gaps               uint64
	}{{2 * time.Minute, 2 * time.Minute, 0}, {2 * time.Minute, 5 * time.Minute, 1}, {time.Minute - 1, 5 * time.Minute, 0}} {
		p := newPeer(1)
		p.idle(c.learned)
		from := positionAt(time.Minute, 1)
		from.Since = testStart.Add(3 * time.Minute)
		r := p.resume(from)
		r.UnmarkedFrom = 3 * time.Minute
		p.hear(gone(7, 1, c.learned-c.published))
		if r.want(t, 0, c.gaps); !r.FromPast || r.ReportFrom-r.Margin != time.Minute-timing.Slack || p.tail().Move() != (Move{}) {
			t.Errorf("%+v: it has the window %+v", c, r.Window)
		}
	}
}

func TestAPeerPassesOnThatTheMeshHasAFolderAndAddsItsOwnRetention(t *testing.T) {
	for _, saves := range []bool{false, true} {
		p := newPeer(1)
		if saves {
			p = p.restart(false)
		}
		p.hear(wire.Note{Kind: wire.NoteDisk})
		told := ofKind(wire.NoteDisk, p.Notes(p))
		if !p.AmongDisks() || len(told) != 1 || (told[0].Count == uint64(testRetain.Milliseconds())) != saves {
			t.Errorf("with a folder: %t: it is among disks: %t, and tells %v", saves, p.AmongDisks(), told)
		}
	}
}
