package loss

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/wire"
)

var anyAge = rapid.SampledFrom([]time.Duration{0, 10 * time.Second, 5 * time.Minute, time.Hour})

// anyNote has clocks whose readings never differ.
func (p *peer) anyNote(t *rapid.T) wire.Note {
	kinds := []wire.NoteKind{wire.NoteClock, wire.NoteUsed, wire.NoteCovers, wire.NoteGone, wire.NoteLacks, wire.NoteLate, wire.NoteDisk, wire.NoteDiskless}
	n := wire.Note{Kind: rapid.SampledFrom(kinds).Draw(t, "kind"), Subject: rapid.Uint64Range(10, 13).Draw(t, "subject"), Age: anyAge.Draw(t, "age")}
	switch n.Kind {
	case wire.NoteClock, wire.NoteUsed:
		n.Age = p.Now() + time.Duration(n.Subject)*time.Hour
	case wire.NoteCovers:
		n.Count = rapid.Uint64Range(0, 1).Draw(t, "mixed")
	case wire.NoteGone, wire.NoteLacks:
		n.Count = rapid.Uint64Range(1, 3).Draw(t, "seq")
	case wire.NoteLate:
		n.Count = uint64(n.Age.Milliseconds() / 2)
	}
	return n
}

// knowledge is what a peer would tell a reader or a neighbor of the mesh.
func (p *peer) knowledge() string {
	var used []uint64
	for _, c := range p.clocks.Used() {
		used = append(used, c.ID)
	}
	slices.Sort(used)
	var absent [][2]uint64
	for publisher := uint64(10); publisher <= 13; publisher++ {
		absent = append(absent, [2]uint64{p.absences.gone.seq(publisher), p.lastKnown(p, publisher)})
	}
	return fmt.Sprint(p.OldestClock().ID, p.OldestClock().Zero, used, p.coverage, absent, p.AmongDisks())
}

// knowsLateArrivalsOf reports whether a crowded position gets a gap at p wherever it must at the other peer.
func (p *peer) knowsLateArrivalsOf(other *peer) bool {
	return !slices.ContainsFunc(other.lateFacts(), func(f fact) bool {
		known := p.late.Spans(f.at+1, f.second)
		return !known && f.second >= p.Now()-2*testRetain
	})
}

// A neighbor that gets the news, and one that comes later and gets the notes, know what the peer does. Then gossip ends.
func TestNewsAndNotesTellAllThatAPeerKnows(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p, neighbor := newPeer(1), newPeer(1)
		for range rapid.IntRange(1, 12).Draw(t, "events") {
			switch rapid.IntRange(0, 9).Draw(t, "event") {
			case 8:
				p.UseClock()
			case 9:
				p.hear(wire.Note{Kind: wire.NoteCovers, Count: 1, Age: anyAge.Draw(t, "uptime")})
			default:
				p.hear(p.anyNote(t))
			}
			p.Advance(p.wall().Add(newsDelay))
			neighbor.Advance(p.wall())
			neighbor.hear(p.News(p)...)
		}
		later := newPeer(1)
		later.Advance(p.wall())
		later.hear(p.Notes(p)...)
		for _, other := range []*peer{neighbor, later} {
			if got, want := other.knowledge(), p.knowledge(); got != want || !other.knowsLateArrivalsOf(p) {
				t.Fatalf("a neighbor knows %s and %v, want %s and %v", got, other.late, want, p.late)
			}
			if got, want := len(other.disklessFacts()), len(p.disklessFacts()); got != want {
				t.Fatalf("a neighbor knows of %d peers without a disk, want %d", got, want)
			}
		}
		p.hear(later.Notes(later)...)
		if news := p.idle(newsDelay); len(news) > 0 {
			t.Fatalf("its own notes are news to it: %v", news)
		}
	})
}

// Whatever changes the evidence, the newest record says what a new one would, and a restart has that.
func TestTheRecordFollowsEveryChange(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		p := newPeer(1).restart(false)
		var recorder Recorder
		var saved Saved
		check := func(t *rapid.T) {
			if body := recorder.Next(&p.Evidence, p); body != nil {
				saved = Saved{Record: body, HasRecord: true, Written: p.wall(), Newest: timing.LongAgo}
			}
			if recorder.Next(&p.Evidence, p) != nil {
				t.Fatal("the same record is saved twice")
			}
			fresh := new(Recorder).Next(&p.Evidence, p)
			if got, want := subjects(decodeNotes(saved.Record)), subjects(decodeNotes(fresh)); !slices.Equal(got, want) {
				t.Fatalf("the record has\n%s\nwant\n%s", saved.Record, fresh)
			}
		}
		t.Repeat(map[string]func(*rapid.T){
			"hear": func(t *rapid.T) { p.hear(p.anyNote(t)) },
			"link": func(t *rapid.T) { p.Linked(rapid.Bool().Draw(t, "has a disk")) },
			"wait": func(t *rapid.T) { p.wait(anyAge.Draw(t, "for")) },
			"evict": func(*rapid.T) {
				id := uint64(100 + len(p.publishers))
				p.receive(id, 1)
				p.evicted = append(p.evicted, id)
				p.Evicted()
			},
			"": check,
		})
		check(t)
		next := &peer{Evidence: New(saved.Written, testRetain)}
		next.Join(2)
		next.Restore(next, saved)
		for _, kind := range []wire.NoteKind{wire.NoteGone, wire.NoteClock} {
			got, want := subjects(ofKind(kind, next.Notes(next))), subjects(ofKind(kind, p.Notes(p)))
			if !slices.Equal(slices.Sorted(slices.Values(got)), slices.Sorted(slices.Values(want))) {
				t.Fatalf("the notes of kind %s are of %v after a restart, want %v", kind, got, want)
			}
		}
		if !next.Saves() || next.WasLinked() != p.disks.linked {
			t.Fatalf("after a restart it has %+v", next.disks)
		}
	})
}

func TestADriftingClockIsSavedAgainOnlyIfMessagesDependOnItOrItHasJumped(t *testing.T) {
	for _, c := range []struct {
		drift           time.Duration
		followed, saved bool
	}{{recordTolerance, true, false}, {recordTolerance + 1, true, true}, {timing.MinJump - 1, false, false}, {timing.MinJump, false, true}} {
		p := newPeer(1)
		p.hear(wire.Note{Kind: wire.NoteDisk})
		var recorder Recorder
		recorder.Next(&p.Evidence, p)
		if c.followed {
			recorder.SavedMessage()
		}
		p.hear(wire.Note{Kind: wire.NoteClock, Subject: 1, Age: c.drift})
		if p.Evicted(); (recorder.Next(&p.Evidence, p) != nil) != c.saved {
			t.Errorf("%+v: not so", c)
		}
	}
}

func TestTheOldestClockAndItsHighestReadingWin(t *testing.T) {
	p := newPeer(1)
	for _, step := range []struct {
		id   uint64
		age  time.Duration
		want timing.Clock
	}{
		{0, time.Hour, timing.Clock{ID: 1}},
		{2, 0, timing.Clock{ID: 1}},
		{2, time.Second, timing.Clock{ID: 2, Zero: -time.Second}},
		{2, time.Second + timing.ClockTolerance, timing.Clock{ID: 2, Zero: -time.Second}},
		{2, time.Minute, timing.Clock{ID: 2, Zero: -time.Minute}},
		{2, time.Second, timing.Clock{ID: 2, Zero: -time.Minute}},
	} {
		p.hear(wire.Note{Kind: wire.NoteClock, Subject: step.id, Age: step.age})
		if got := p.OldestClock(); got != step.want {
			t.Errorf("%+v: it has %+v", step, got)
		}
	}
	p.wait(time.Second)
	for _, step := range []struct {
		after time.Duration
		told  int
	}{{syncEvery - 2*time.Second, 0}, {time.Second, 1}, {syncEvery - 1, 0}, {1, 1}} {
		if told := ofKind(wire.NoteClock, p.wait(step.after)); len(told) != step.told {
			t.Errorf("at %v it tells %v", p.Now(), told)
		}
	}
}

func TestAtTheLimitTheClockThatWasUsedLongestAgoIsForgotten(t *testing.T) {
	p := smallPeer(1)
	p.UseClock()
	p.wait(time.Minute)
	for _, step := range []struct {
		id, usedAgo uint64
		want        []uint64
	}{
		{2, 20, []uint64{1, 2}}, {3, 30, []uint64{1, 2, 3}}, {4, 10, []uint64{1, 2, 3, 4}},
		{5, 30, []uint64{1, 2, 3, 4}}, {5, 15, []uint64{1, 2, 4, 5}},
		{2, 5, []uint64{1, 2, 4, 5}}, {2, 99, []uint64{1, 2, 4, 5}}, {6, 0, []uint64{1, 2, 4, 6}},
	} {
		p.hear(wire.Note{Kind: wire.NoteUsed, Subject: step.id, Count: step.usedAgo * 1000, Age: time.Second})
		if got := subjects(ofKind(wire.NoteUsed, p.Notes(p))); !slices.Equal(got, step.want) {
			t.Errorf("%+v: it has %v", step, got)
		}
	}
	p.hear(wire.Note{Kind: wire.NoteClock, Subject: 9, Age: time.Hour}, wire.Note{Kind: wire.NoteUsed, Subject: 9, Count: 999_000, Age: time.Hour})
	p.hear(wire.Note{Kind: wire.NoteUsed, Subject: 6, Age: time.Minute})
	used := ofKind(wire.NoteUsed, p.Notes(p))
	if !slices.Equal(subjects(used), []uint64{1, 2, 6, 9}) || used[2].Age != time.Minute || used[1].Count != 5000 || p.Overflows()[limitClocks] != 4 {
		t.Errorf("with an older clock it has %v, after the overflows %v", used, p.Overflows())
	}
}

func TestAClockFromADiskThatWasOffForLongServesOnlyLocalReaders(t *testing.T) {
	for name, c := range map[string]struct {
		off, newest time.Duration
		private     bool
	}{
		"a short stop":                      {testRetain, timing.LongAgo, false},
		"a long stop":                       {testRetain + time.Millisecond, timing.LongAgo, true},
		"messages followed the record":      {testRetain + time.Second, -time.Second, false},
		"a record long before the messages": {time.Hour, -time.Second, true},
	} {
		p := newPeer(1)
		from := p.position()
		saved := Saved{Record: new(Recorder).Next(&p.Evidence, p), HasRecord: true, Written: testStart.Add(-c.off), Newest: c.newest}
		for run := range uint64(2) { // the second has the record of the first
			p = newPeer(2 + run)
			p.Restore(p, saved)
			r := p.resume(from)
			if shared := p.OldestClock().ID == 1; shared == c.private || r.Waits() != c.private {
				t.Errorf("%s: the clock is shared: %t, and the reader waits: %t", name, shared, r.Waits())
			}
			saved = Saved{Record: new(Recorder).Next(&p.Evidence, p), HasRecord: true, Written: testStart, Newest: timing.LongAgo}
			p.idle(evidenceFor)
			if r.want(t, 0, 0); r.Move() != (Move{Shift: -c.off, Fresh: c.private}) {
				t.Errorf("%s: the position moves by %+v", name, r.Move())
			}
		}
	}
}

func TestALongRunOfNewsIsRetoldOnceASecond(t *testing.T) {
	p := smallPeer(1)
	flood := func(first uint64) {
		for id := first; id < first+6; id++ {
			p.hear(gone(id, 1, 0))
			p.Advance(p.wall().Add(time.Millisecond))
		}
	}
	retold := func(d time.Duration) bool { return len(ofKind(wire.NoteCovers, p.idle(d))) > 0 }
	flood(10)
	first := retold(newsDelay)
	flood(20)
	if got := []bool{first, retold(resendEvery - 50*time.Millisecond), retold(newsDelay), retold(time.Minute)}; !slices.Equal(got, []bool{true, false, true, false}) {
		t.Errorf("it retells %v", got)
	}
	if p.Overflows()[limitNews] != 2 {
		t.Errorf("the overflows are %v", p.Overflows())
	}
	alone := &peer{Evidence: New(testStart, testRetain)}
	alone.UseClock()
	if alone.hear(gone(7, 1, 0)); !alone.Deadline().IsZero() {
		t.Error("a log without a mesh has news")
	}
}

// Release 0.6.0 saved the names of neighbors among its notes.
func TestARecordWithTheNeighborsOfAnEarlierReleaseOpens(t *testing.T) {
	p := newPeer(1).restart(false)
	p.Linked(true)
	record := wire.AppendNote(nil, wire.Note{Kind: "neighbor", Subject: 7})
	record = append(record, new(Recorder).Next(&p.Evidence, p)...)
	next := &peer{Evidence: New(p.wall(), testRetain)}
	next.Join(2)
	next.Restore(next, Saved{Record: record, HasRecord: true, Written: p.wall(), Newest: timing.LongAgo})
	if !next.WasLinked() {
		t.Errorf("the notes after the neighbor's are lost: %q", record)
	}
}

func TestAClaimIsSharedAfterASecondAlsoAtAQuietPeer(t *testing.T) {
	p := newPeer(1)
	p.receive(7, 1).Announce(3, 0)
	p.receive(8, 1)
	p.Review()
	if early, due := p.idle(newsDelay+shareAfter-1), p.idle(1); len(early) > 0 || len(due) != 1 {
		t.Errorf("it tells %v, and then %v", early, due)
	}
	if p.idle(newsDelay); p.Deadline().Sub(p.wall()) <= shareAfter {
		t.Errorf("once it is shared, the peer wakes again in %v", p.Deadline().Sub(p.wall()))
	}
}

// The first note lies in a stalled link for three seconds. Its repetition corrects the neighbor, and the peer behind that at once.
func TestAClockWhoseNoteWasDelayedIsCorrected(t *testing.T) {
	const stall = 3 * time.Second
	first, second, third := newPeer(1), newPeer(2), newPeer(3)
	pass := func(d time.Duration) {
		fromFirst, fromSecond := first.wait(d), second.wait(d)
		third.wait(d)
		second.hear(fromFirst...)
		third.hear(fromSecond...)
	}
	from := first.position()
	delayed := first.wait(newsDelay)
	pass(stall)
	second.hear(delayed...)
	pass(newsDelay)
	if c, ok := third.clocks.Find(from.Clock); !ok || c.Zero < timing.Slack {
		t.Fatalf("the third peer reads the clock as %+v, want it behind", c)
	}
	pass(timing.RepeatAfter - stall)
	pass(newsDelay)
	if c, _ := third.clocks.Find(from.Clock); c.Zero.Abs() > newsDelay {
		t.Errorf("the third peer reads the clock %v behind", c.Zero)
	}
	pass(timing.RepeatAfter)
	if news := slices.Concat(first.idle(time.Minute), second.idle(time.Minute), third.idle(time.Minute)); len(news) > 0 {
		t.Errorf("the peers go on to tell %v", news)
	}
}

func TestTwoClocksDoNotPushEachOtherOutOfAFullTable(t *testing.T) {
	p := newPeer(1)
	p.wait(time.Hour)
	used := func(id uint64, ago time.Duration) wire.Note {
		return wire.Note{Kind: wire.NoteUsed, Subject: id, Count: uint64(ago.Milliseconds()), Age: time.Minute}
	}
	for id := range uint64(maxClocks) {
		p.hear(used(100+id, 10*time.Second))
	}
	p.wait(0)
	p.hear(used(2, 10*time.Second-timing.DateError), used(3, 10*time.Second-timing.DateError-time.Millisecond))
	_, near := p.clocks.Find(2)
	if _, later := p.clocks.Find(3); near || !later {
		t.Errorf("it takes the clock that was used about as long ago: %t; and the later one: %t", near, later)
	}
}

func TestAUsedClockFollowsTheReadingsOfTheOldest(t *testing.T) {
	p := newPeer(1)
	p.wait(time.Minute)
	p.hear(wire.Note{Kind: wire.NoteClock, Subject: 2, Age: 2 * time.Minute})
	p.UseClock()
	p.wait(time.Minute)
	p.hear(wire.Note{Kind: wire.NoteClock, Subject: 2, Age: 3*time.Minute + 3*time.Second})
	told := func(n wire.Note) bool {
		return n.Kind == wire.NoteUsed && n.Subject == 2 && n.Age == 3*time.Minute+4*time.Second
	}
	if news := p.wait(time.Second); !slices.ContainsFunc(news, told) {
		t.Errorf("the news are %v", news)
	}
}

func TestAPeerThatIsAloneAfterAStartRemembersItsNeighborsForAWhile(t *testing.T) {
	p := newPeer(1)
	p.Restore(p, Saved{Record: wire.AppendNote(nil, wire.Note{Kind: noteLinked}), HasRecord: true, Written: testStart, Newest: timing.LongAgo})
	saysLinked := func() bool {
		return slices.ContainsFunc(p.savedFacts(p), func(f fact) bool { return f.kind == noteLinked })
	}
	p.wait(maxWait - 1)
	early := saysLinked()
	if p.wait(1); !early || saysLinked() {
		t.Errorf("its record says that it was linked: %t, and then %t", early, saysLinked())
	}
}

func TestAPeerLastSavedAtItsNewestRecordOfAnyKind(t *testing.T) {
	for want, saved := range map[time.Duration]Saved{
		-3 * time.Hour: {Newest: -3 * time.Hour, Written: testStart},
		-2 * time.Hour: {Newest: -3 * time.Hour, Written: testStart.Add(-2 * time.Hour), HasRecord: true},
		-time.Hour:     {Newest: -time.Hour, Written: testStart.Add(-2 * time.Hour), HasRecord: true},
	} {
		p := newPeer(1)
		if p.Restore(p, saved); p.disks.lastSaved != want {
			t.Errorf("of %+v it takes %v, want %v", saved, p.disks.lastSaved, want)
		}
	}
}
