package loss

import (
	"cmp"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/log/position"
	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/wire"
)

const testRetain = 10 * time.Minute

var testStart = time.Unix(1e9, 0)

// peer is evidence with a log that contains no messages, and knows only how far some publishers have come.
type peer struct {
	Evidence
	publishers []Publisher
	evicted    []uint64 // the publishers whose last message has left the log
}

func newPeer(id uint64) *peer {
	p := &peer{Evidence: New(testStart, testRetain)}
	p.Join(id)
	return p
}

func (p *peer) Publisher(id uint64) (Publisher, bool) {
	if i := slices.IndexFunc(p.publishers, func(x Publisher) bool { return x.ID == id }); i >= 0 {
		return p.publishers[i], true
	}
	return Publisher{}, false
}

func (p *peer) Publishers(yield func(Publisher) bool) { slices.Values(p.publishers)(yield) }

func (p *peer) HasLast(of Publisher) bool { return !slices.Contains(p.evicted, of.ID) }

func (p *peer) wall() time.Time { return testStart.Add(p.Now()) }

// wait lets time pass, and returns the news.
func (p *peer) wait(d time.Duration) []wire.Note {
	p.Advance(p.wall().Add(d))
	p.Swept()
	return p.News(p)
}

func (p *peer) hear(notes ...wire.Note) {
	for _, note := range notes {
		p.Learn(p, note, p.wall())
	}
}

// receive has the messages of a publisher up to seq come now.
func (p *peer) receive(id, seq uint64) *Claim {
	p.publishers = append(p.publishers, Publisher{ID: id, Last: seq, Published: p.Now(), Claim: &Claim{}})
	return p.publishers[len(p.publishers)-1].Claim
}

// position is that of a reader which begins now.
func (p *peer) position() position.Fields {
	c := p.UseClock()
	now := p.wall()
	return position.Fields{Made: now, Since: now, ReportFrom: now, Complete: now, Clock: c.ID, ClockZero: testStart.Add(c.Zero)}
}

// reader is a cursor that keeps the marks for its position.
type reader struct {
	Cursor
	at    *peer
	marks []position.Mark
	read  map[uint64]uint64 // the last message that it has read, by publisher
}

func (p *peer) tail() *reader { return &reader{Cursor: p.Tail(0, p.Now()), at: p} }

func (p *peer) resume(from position.Fields) *reader {
	r := &reader{Cursor: p.Resume(from), at: p}
	r.update()
	return r
}

func (r *reader) ReadsOwn() bool { return true }

func (r *reader) MissRest(f Forgotten) { r.Miss(f.Final().ID, 0, f.Final().Last) }

func (r *reader) Progress(publisher uint64) uint64 { return r.read[publisher] }

func (r *reader) Mark(key, seq uint64, published time.Duration) {
	r.marks = append(r.marks, position.Mark{Publisher: key, Seq: seq, Published: testStart.Add(published)})
}

func (r *reader) update() bool { return r.Update(&r.at.Evidence, r.at, r) }

func (r *reader) want(t *testing.T, missed, gaps uint64) {
	t.Helper()
	if mayRead := r.update(); !mayRead || r.Missed != missed || r.Gaps != gaps {
		t.Fatalf("the reader may read: %v, has missed %d and has %d gaps (%s); want %d and %d", mayRead, r.Missed, r.Gaps, r.Cause, missed, gaps)
	}
}

// final is a forgotten publisher.
type final Publisher

func (f final) Final() Publisher { return Publisher(f) }

func gone(publisher, seq uint64, age time.Duration) wire.Note {
	return wire.Note{Kind: wire.NoteGone, Subject: publisher, Count: seq, Age: age}
}

func TestGoneMessagesAreCountedIfThePublisherIsKnownAndAGapOtherwise(t *testing.T) {
	p := newPeer(1)
	p.wait(time.Minute)
	r := p.tail()
	p.receive(7, 2)
	p.hear(gone(7, 5, 0), gone(7, 5, 0), gone(8, 1, time.Second))
	r.want(t, 3, 0)
	p.hear(gone(9, 1, 0))
	r.want(t, 3, 1)
}

func TestAResumedReaderIsNotToldTwice(t *testing.T) {
	p := newPeer(1)
	from := p.position()
	p.wait(time.Minute)
	p.hear(gone(7, 5, 0))
	r := p.resume(from)
	r.want(t, 0, 1)
	from.Marks = r.marks
	p.resume(from).want(t, 0, 0)
}

func TestAReportDoesNotCoverTheMessagesBeforeIt(t *testing.T) {
	p := newPeer(1)
	from := p.position()
	from.Marks = []position.Mark{{Publisher: 7, Seq: 4}, {Publisher: reportKey(7), Seq: 1}}
	p.wait(time.Minute)
	p.receive(7, 9)
	p.hear(gone(7, 11, 0))
	r := p.resume(from)
	r.want(t, 2, 0)
	r.Miss(7, 4, 6)
	r.want(t, 4, 0)

	from.Marks = append(from.Marks[:1], r.marks...)
	r = p.resume(from)
	r.Miss(7, 4, 11)
	r.want(t, 5, 0)
}

// The reader has read 4 and was told of 10 and 11, at a peer that had 5 to 9.
func TestTheMessagesBeforeAReportAreReportedOnceWhereTheyAreGoneToo(t *testing.T) {
	for name, c := range map[string]struct{ has, gone, missed, gaps uint64 }{
		"the peer has them":           {has: 9, gone: 11},
		"they are the last it knows":  {gone: 9, missed: 5},
		"it knows the reported ones":  {gone: 11, missed: 5},
		"it knows later ones":         {has: 4, gone: 13, missed: 7},
		"it knows only some":          {gone: 7, gaps: 1},
		"it can still deliver a part": {has: 6, gone: 11, gaps: 1},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPeer(1)
			from := p.position()
			from.Marks = []position.Mark{{Publisher: 7, Seq: 4}, {Publisher: reportStartKey(7), Seq: 9}, {Publisher: reportKey(7), Seq: 11}}
			resumeAgain := func(r *reader) *reader {
				from.Marks = append(from.Marks, r.marks...)
				slices.SortStableFunc(from.Marks, func(a, b position.Mark) int { return cmp.Compare(a.Seq, b.Seq) })
				return p.resume(from)
			}
			p.wait(time.Minute)
			p.receive(7, c.has)
			p.hear(gone(7, c.gone, 0))
			r := p.resume(from)
			r.want(t, c.missed, c.gaps)

			r = resumeAgain(r)
			r.want(t, 0, 0)
			p.hear(gone(7, max(c.gone, 11)+3, 0))
			r.want(t, 3, 0)
			resumeAgain(r).want(t, 0, 0)
		})
	}
}

// The reader has read nothing of the publisher, and was told of 10 and 11.
func TestTheMessagesBeforeAReportAreNoLossUpToTheReadersFloor(t *testing.T) {
	for floor, gaps := range map[uint64]uint64{8: 1, 9: 0} {
		p := newPeer(1)
		from := p.position()
		from.Floors = []position.Mark{{Publisher: 7, Seq: floor}}
		from.Marks = []position.Mark{{Publisher: reportStartKey(7), Seq: 9}, {Publisher: reportKey(7), Seq: 11}}
		p.wait(time.Minute)
		p.hear(gone(7, 11, 0))
		p.resume(from).want(t, 0, gaps)
	}
}

func TestACountThatContinuesAGapLeavesNothingToReport(t *testing.T) {
	first := newPeer(1)
	from := first.position()
	first.wait(time.Minute)
	first.Forget(first, final{ID: 7, Last: 3, Published: first.Now(), Claim: &Claim{}})
	first.hear(gone(7, 9, 0))
	r := first.resume(from)
	r.want(t, 6, 1)
	from.Marks = r.marks

	second := newPeer(1)
	second.wait(time.Minute)
	second.hear(gone(7, 9, 0))
	second.resume(from).want(t, 0, 0)
}

func TestTwoReportsAheadOfAReaderEndItsExactCount(t *testing.T) {
	for read, gaps := range map[uint64]uint64{2: 1, 6: 0} {
		p := newPeer(1)
		p.wait(time.Minute)
		r := p.tail()
		p.receive(7, 2)
		p.hear(gone(7, 4, 0))
		r.want(t, 2, 0)
		r.read = map[uint64]uint64{7: read}
		p.publishers[0].Last = 6
		p.hear(gone(7, 9, 0))
		r.want(t, 5, gaps)
	}
}

func TestAnAnnouncedMessageIsSharedAndThenGivenUp(t *testing.T) {
	p := newPeer(1)
	r := p.tail()
	p.receive(7, 1).Announce(3, 0)
	p.wait(0)
	if news := p.wait(shareAfter); len(news) != 1 || news[0].Kind != wire.NoteLacks {
		t.Errorf("the news are %v", news)
	}
	r.want(t, 0, 0)
	p.wait(maxWait)
	r.want(t, 2, 0)
}

func TestAForgottenPublisherIsCountedAndKnownAgain(t *testing.T) {
	p := newPeer(1)
	r := p.tail()
	p.Forget(p, final{ID: 7, Last: 4, Claim: &Claim{}})
	r.want(t, 4, 0)
	if before := p.Meet(7, &Claim{}); before.Last != 4 {
		t.Errorf("the publisher goes on behind %d", before.Last)
	}
}

// Whatever a neighbor notes, the evidence stays within its limits, and keeps the clock that most positions refer to.
func TestEvidenceIsBounded(t *testing.T) {
	p := newPeer(1)
	r := p.tail()
	from := p.position()
	for i := range uint64(3 * maxLosses) {
		p.Advance(p.wall().Add(time.Millisecond))
		for _, kind := range []wire.NoteKind{wire.NoteUsed, wire.NoteGone, wire.NoteLacks, wire.NoteLate} {
			p.hear(wire.Note{Kind: kind, Subject: i<<8 | uint64(len(kind)), Count: 1})
		}
	}
	if notes, news, losses := len(p.Notes(p)), len(p.News(p)), len(p.absences.losses.queue); notes > MaxNotes || news > maxNews+MaxNotes || losses > maxLosses {
		t.Errorf("%d notes, %d of them news, and %d losses", notes, news, losses)
	}
	if p.resume(from).resumed.method != timing.ByClock {
		t.Error("the oldest clock is forgotten")
	}
	r.want(t, 0, 1)
}

// Otherwise it would go round the mesh for ever.
func TestAJumpIsPassedOnOnce(t *testing.T) {
	for _, kind := range []wire.NoteKind{wire.NoteClock, wire.NoteUsed} {
		for clock, age := range map[uint64]time.Duration{1: 2 * time.Hour, 2: 2 * time.Minute} {
			p := newPeer(9)
			p.hear(wire.Note{Kind: wire.NoteDisk})
			p.hear(wire.Note{Kind: wire.NoteClock, Subject: 1, Age: time.Hour}, wire.Note{Kind: wire.NoteUsed, Subject: 2, Age: time.Minute})
			p.wait(time.Second)
			jump := wire.Note{Kind: kind, Subject: clock, Age: age}
			for _, want := range []bool{true, false} {
				p.hear(jump)
				if news := p.News(p); (len(news) > 0) != want {
					t.Errorf("after %+v the news are %v, want any: %v", jump, news, want)
				}
			}
		}
	}
}

// restart saves the evidence, and restores it a minute later.
func (p *peer) restart(damaged bool) *peer {
	var recorder Recorder
	saved := Saved{Record: recorder.Next(&p.Evidence, p), HasRecord: true, Written: testStart.Add(-time.Minute), Newest: timing.LongAgo, Damaged: damaged}
	next := newPeer(p.OldestClock().ID + 1)
	next.Restore(next, saved)
	return next
}

func TestAPositionOutlivesAStopUnlessRecordsAreDamaged(t *testing.T) {
	p := newPeer(1)
	from := p.position()
	p.wait(time.Second)
	p.restart(false).resume(from).want(t, 0, 0)

	damaged := p.restart(true)
	r := damaged.resume(from)
	if r.update() {
		t.Error("the reader does not wait for a neighbor")
	}
	damaged.wait(evidenceFor)
	r.want(t, 0, 1)
}

func TestEvidenceAtRestIsSavedOnce(t *testing.T) {
	p := newPeer(1)
	var recorder Recorder
	for i, want := range []bool{true, false, false} {
		if saved := recorder.Next(&p.Evidence, p) != nil; saved != want {
			t.Errorf("call %d saves a record: %v", i, saved)
		}
		p.wait(time.Hour)
	}
}

// The note reaches the second peer a second late, so there the outage seems to be from after the reader's start.
func TestAReaderThatBeganAfterAnOutageIsToldOfItAtNoPeer(t *testing.T) {
	for _, knownAtStart := range []bool{true, false} {
		first := newPeer(1)
		first.wait(time.Minute)
		if knownAtStart {
			first.hear(gone(outagePublisher, 1, outageMargin))
		}
		from := first.position()
		r := first.tail()
		r.EachReport(r.Mark)
		first.hear(gone(outagePublisher, 1, outageMargin))
		r.want(t, 0, 0)
		from.Marks = r.marks

		second := newPeer(1)
		second.wait(time.Minute + time.Second)
		second.hear(gone(outagePublisher, 1, outageMargin))
		r = second.resume(from)
		r.want(t, 0, 0)
		second.hear(gone(outagePublisher, 2, 0))
		r.want(t, 0, 1)
	}
}

// A position that has dropped marks takes all before a time for read, and so an outage from then too.
func TestAnOutageThatAPositionTakesForReadIsToldAtNoPeer(t *testing.T) {
	first := newPeer(1)
	from := first.position()
	first.wait(time.Minute)
	r := first.tail()
	r.ReportFrom = 0
	r.UnmarkedFrom = time.Minute
	first.hear(gone(outagePublisher, 1, outageMargin))
	r.want(t, 0, 0)
	from.Marks = r.marks

	second := newPeer(1)
	second.wait(time.Minute + time.Second)
	second.hear(gone(outagePublisher, 1, 0))
	second.resume(from).want(t, 0, 0)
}
