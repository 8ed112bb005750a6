package loss

import (
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/log/position"
	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/wire"
)

// smallPeer has room for four entries in each table.
func smallPeer(id uint64) *peer {
	p := newPeer(id)
	p.Shrink(4)
	return p
}

// newcomer starts now, by a wall clock of its own, and takes some notes.
func newcomer(notes []wire.Note) *peer {
	p := smallPeer(99)
	p.hear(notes...)
	return p
}

// lostBehindOthers returns a peer that has forgotten a message which a reader lacks, and then so many that the reader has read.
func lostBehindOthers(p *peer, others uint64) position.Fields {
	from := p.position()
	for id := range others + 1 {
		p.wait(time.Second)
		p.Forget(p, final{ID: 100 + id, Last: 1, Published: p.Now(), Claim: &Claim{}})
		if id > 0 {
			from.Marks = append(from.Marks, position.Mark{Publisher: 100 + id, Seq: 1})
		}
	}
	return from
}

func TestAReaderBehindTheWatermarkGetsOneGap(t *testing.T) {
	p := smallPeer(1)
	from := lostBehindOthers(p, 8)
	for _, at := range []*peer{p, newcomer(p.Notes(p)), p.restart(false)} {
		r := at.resume(from)
		r.want(t, 0, 1)
		again := from
		again.ReportFrom = testStart.Add(r.ToldUntil() - r.Move().Shift)
		at.resume(again).want(t, 0, 0)
	}
	if got := p.Overflows(); got[limitAbsences] == 0 || got[limitForgotten] == 0 {
		t.Errorf("the overflows are %v", got)
	}
}

// A reader has read eight publishers, and had caught up long after them. On the other side of a partition, a ninth may have
// published before them. A newcomer hears the same notes in both cases, so it must warn the reader in both.
func TestAWatermarkHidesWhetherAReaderHasReadAll(t *testing.T) {
	run := func(hasNinth bool) ([]wire.Note, position.Fields) {
		p := smallPeer(1)
		from := p.position()
		p.wait(time.Second)
		if hasNinth {
			p.receive(99, 1)
		}
		for id := range uint64(8) {
			p.wait(time.Second)
			p.receive(100+id, 1)
			from.Marks = append(from.Marks, position.Mark{Publisher: 100 + id, Seq: 1})
		}
		p.wait(2 * testRetain)
		from.Made = p.wall()
		from.Complete = from.Made
		return p.Notes(p), from
	}
	whole, _ := run(false)
	lost, from := run(true)
	if !slices.Equal(whole, lost) {
		t.Errorf("the notes are %v without a loss, and %v with one", whole, lost)
	}
	newcomer(lost).resume(from).want(t, 0, 1)
}

func TestAReaderAheadOfTheWatermarkGetsNoGap(t *testing.T) {
	p := smallPeer(1)
	lostBehindOthers(p, 8)
	p.wait(time.Minute)
	from := p.position()
	newcomer(p.Notes(p)).resume(from).want(t, 0, 0)
}

func TestAReaderThatHasReadAllThatAPositionNamesGetsNoGap(t *testing.T) {
	p := newPeer(1)
	from := lostBehindOthers(p, position.MaxPublishers-1)
	from.Marks = append(from.Marks, position.Mark{Publisher: 100, Seq: 1})
	next := newPeer(2)
	next.hear(p.Notes(p)...)
	next.resume(from).want(t, 0, 0)
}

func TestNotesNameTheNewestExpiredPublishersAndMarkTheRest(t *testing.T) {
	p := smallPeer(1)
	for id := range uint64(20) {
		p.receive(100+id, 1)
		p.wait(time.Second)
	}
	p.wait(testRetain)
	var want []wire.Note
	for i := range time.Duration(4) {
		want = append(want, gone(119-uint64(i), 1, testRetain+(i+1)*time.Second))
	}
	want = append(want, wire.Note{Kind: wire.NoteDropped, Age: testRetain + 5*time.Second})
	if notes := p.Notes(p); !slices.Equal(notes[2:], want) {
		t.Errorf("the notes are %v, want a clock, the coverage and %v", notes, want)
	}
}

func TestALiveReaderGetsAGapFromAWatermarkOnlyIfItsPeerWasBehind(t *testing.T) {
	mark := wire.Note{Kind: wire.NoteDropped, Age: 30 * time.Second}
	for known, gaps := range map[uint64]uint64{2: 0, 1: 1} {
		p := smallPeer(1)
		r := p.tail()
		p.receive(7, known)
		p.wait(time.Minute)
		p.hear(gone(7, 2, 0), mark)
		r.want(t, 2-known, gaps)
	}
}

// A neighbor returns after ten seconds. Its watermark is for a message that was published 20 seconds after the readers began.
func TestAWatermarkThatAJumpedClockHasMisdatedWarnsAllLiveReaders(t *testing.T) {
	for jump, gaps := range map[time.Duration]uint64{0: 0, 1000 * time.Hour: 1} {
		near, far, linkedLater := smallPeer(1), smallPeer(2), smallPeer(3)
		readers := []*reader{near.tail(), far.tail(), linkedLater.tail()}
		linkedLater.wait(time.Minute)
		near.wait(time.Minute)
		far.wait(time.Minute)
		guess := 20*time.Second - jump
		var theirs timing.Doubts
		theirs.Add(timing.Doubt{Until: guess, Latest: guess}.After(10*time.Second+jump), near.Now(), maxDoubts)
		mark := wire.Note{Kind: wire.NoteDropped, Age: near.Now() - guess}
		near.hear(near.DateNote(near, &theirs, mark, near.wall()))
		far.hear(near.wait(newsDelay)...)
		linkedLater.hear(near.Notes(near)...)
		for _, r := range readers {
			r.want(t, 0, gaps)
		}
	}
}

func TestAnEstimatedWatermarkWarnsReadersFromBeforeARestartUnlessAKnownMessageConfirmsIt(t *testing.T) {
	const age = 1000 * time.Hour
	for confirmed, gaps := range map[bool]uint64{false: 1, true: 0} {
		p := newPeerWithDisk(1).after(time.Minute)
		p.ReaderBegins()
		from := p.position()
		p = p.after(time.Minute).returnAfter(time.Minute)
		if confirmed {
			p.hear(gone(7, 1, age))
		}
		var theirs timing.Doubts
		theirs.Add(timing.Doubt{Until: -age, Latest: -age}.After(age-time.Second), p.Now(), maxDoubts)
		p.hear(p.DateNote(p, &theirs, wire.Note{Kind: wire.NoteDropped, Age: age}, p.wall()))
		p.after(newsDelay).resume(from).want(t, 0, gaps)
	}
}

func TestAnAwaitedMessageWithoutRoomIsAGap(t *testing.T) {
	p := smallPeer(1)
	r := p.tail()
	for id := range uint64(5) {
		r.want(t, 0, 0)
		p.hear(wire.Note{Kind: wire.NoteLacks, Subject: 100 + id, Count: 1})
	}
	r.want(t, 0, 1)
}

func TestNewsThatDoNotFitAreToldWithAllTheRest(t *testing.T) {
	p := smallPeer(1)
	for id := range uint64(4) {
		p.hear(wire.Note{Kind: wire.NoteUsed, Subject: 100 + id})
	}
	p.hear(gone(7, 1, 0))
	if news := p.wait(newsDelay); !slices.Contains(news, gone(7, 1, newsDelay)) || p.Overflows()[limitNews] != 1 {
		t.Errorf("the news are %v, and the overflows %v", news, p.Overflows())
	}
	if news := p.wait(resendEvery); len(news) > 0 {
		t.Errorf("it goes on with %v", news)
	}
}

func TestTheCountOfOutagesIsNeverDropped(t *testing.T) {
	p := smallPeer(1)
	p.hear(gone(outagePublisher, 3, 0))
	lostBehindOthers(p, 8)
	if got := newcomer(p.Notes(p)).outages(); got != 3 {
		t.Errorf("a newcomer knows of %d outages", got)
	}
}

// A message from the other side of a partition lies before the time that a position takes for read.
func TestALateMessageIsAGapForAPositionThatHasDroppedMarks(t *testing.T) {
	for name, comes := range map[string]func(*peer){
		"it arrives": func(p *peer) { p.Arrived(time.Second, p.Now()) },
		"it is gone": func(p *peer) { p.hear(gone(7, 1, p.Now()-time.Second)) },
	} {
		for _, crowded := range []bool{true, false} {
			p := smallPeer(1)
			from := p.position()
			p.wait(time.Minute)
			from.Since = p.wall().Add(-10 * time.Second)
			from.Made = p.wall()
			from.Complete = p.wall()
			from.Crowded = crowded
			p.resume(from).want(t, 0, 0)
			comes(p)
			p.wait(3 * testRetain)
			if r := newcomer(p.Notes(p)).resume(from); r.Gaps != 1 {
				t.Errorf("%s, crowded %v: %d gaps", name, crowded, r.Gaps)
			}
		}
	}
}

func TestAReaderThatKnowsMoreThanTheDisksGetsOneGap(t *testing.T) {
	for name, test := range map[string]struct {
		mark  position.Mark
		after time.Duration // the newest saved message, the position was made
		gaps  uint64
	}{
		"it knows what is saved":          {position.Mark{Publisher: 7, Seq: 2}, 10 * time.Second, 0},
		"it knows a later message":        {position.Mark{Publisher: 7, Seq: 3}, 10 * time.Second, 1},
		"it knows another publisher":      {position.Mark{Publisher: 8, Seq: 1}, 10 * time.Second, 1},
		"it knows what a power cut took":  {position.Mark{Publisher: 7, Seq: 3}, time.Second, 0},
		"it has passed over its own peer": {position.Mark{Publisher: 8, Seq: wire.MaxSeq}, 10 * time.Second, 0},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPeer(1)
			from := p.position()
			from.Made = from.Made.Add(test.after)
			from.Marks = []position.Mark{test.mark}
			next := p.restart(false)
			next.publishers = []Publisher{{ID: 7, Last: 2, Published: -time.Minute, Claim: &Claim{}}}
			r := next.resume(from)
			if r.Waits() != (test.gaps > 0) {
				t.Errorf("the reader waits for neighbors: %v", r.Waits())
			}
			next.wait(evidenceFor)
			r.want(t, 0, test.gaps)
			from.Marks = append(from.Marks, r.marks...)
			from.Made = from.Made.Add(30 * time.Second)
			next.resume(from).want(t, 0, 0)
		})
	}
}

func TestANoteOfAnExpiredMessageComesToRestAtAFullTable(t *testing.T) {
	p := smallPeer(1)
	lostBehindOthers(p, 8)
	lacks := wire.Note{Kind: wire.NoteLacks, Subject: 7, Count: 1, Age: 2 * p.Retention()}
	for range 2 { // A neighbor returns the note that the peer has forwarded.
		p.wait(time.Second)
		p.hear(lacks)
	}
	if news := p.wait(time.Second); slices.ContainsFunc(news, func(n wire.Note) bool { return n.Kind == wire.NoteLacks }) {
		t.Errorf("the peer forwards %v", news)
	}
}

// The peer can no longer name the publishers that a folded position has read.
func TestAFoldedPositionIsWarnedOfTheWatermarkOnlyIfItsReaderMayBeBehind(t *testing.T) {
	for why, c := range map[string]struct {
		change func(p *peer, from *position.Fields)
		gaps   uint64
	}{
		"the reader had caught up":    {func(*peer, *position.Fields) {}, 0},
		"the reader was still behind": {func(_ *peer, from *position.Fields) { from.Complete = from.Since }, 1},
		"an old message came late":    {func(p *peer, _ *position.Fields) { p.Arrived(0, p.Now()) }, 1},
	} {
		p := smallPeer(1)
		from := lostBehindOthers(p, 8)
		p.wait(time.Minute)
		from.Marks = append(from.Marks, position.Mark{Publisher: 100, Seq: 1})
		from.Cutoff = p.wall()
		from.Complete = p.wall()
		from.Made = p.wall()
		c.change(p, &from)
		r := p.resume(from)
		if r.update(); r.Gaps != c.gaps {
			t.Errorf("%s: it gets %d gaps, want %d", why, r.Gaps, c.gaps)
		}
	}
}
