package journal

import (
	"math"
	"testing"
	"time"

	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/wire"
)

func TestExpiredMessagesCountAsMissedOnlyForAReaderThatWouldHaveGotThem(t *testing.T) {
	for name, c := range map[string]struct {
		from       time.Duration
		own        bool
		end        time.Duration
		missed     uint64
		gaps       uint64
		forgetting bool
	}{
		"new messages":                      {missed: 5},
		"three from before the start":       {from: -3500 * time.Millisecond, missed: 2},
		"all from before the start":         {from: -time.Minute},
		"the peer's own":                    {own: true},
		"the peer's own, which it forgets":  {own: true, forgetting: true},
		"some may be before the end time":   {end: 2 * time.Second, gaps: 1},
		"the same, and they are forgotten":  {end: 2 * time.Second, gaps: 1, forgetting: true},
		"all are before the reader's limit": {end: 5 * time.Second, missed: 5},
	} {
		p := firstPeer(t)
		r := p.reading(p.Tail(false))
		if c.end > 0 {
			p.Until(&r.reader, p.at(c.end))
		}
		p.origin(anna).Own = c.own
		series{p, anna, c.from}.comes(1, 2, 3, 4, 5)
		for range 2 {
			p.Expire(time.Hour)
			r.read(0)
		}
		if c.forgetting {
			p.Forget(p.origin(anna))
			r.read(0)
		}
		if r.reader.Missed() != c.missed || r.reader.Gaps() != c.gaps {
			t.Errorf("%s: the reader has missed %d, and has %d gaps", name, r.reader.Missed(), r.reader.Gaps())
		}
	}
}

func TestAReaderThatHasStoppedIsNotNotifiedOfLaterLosses(t *testing.T) {
	p := firstPeer(t)
	c := p.tail()
	p.Until(&c.reader, p.at(time.Second))
	series{p, anna, 0}.comes(1, 2, 3)
	c.want("a1")
	p.Expire(time.Hour)
	c.want("")
	p.Forget(p.origin(anna))
	c.want("")
	if c.reader.Missed()+c.reader.Gaps() > 0 {
		t.Errorf("the reader has missed %d, and has %d gaps", c.reader.Missed(), c.reader.Gaps())
	}
}

func TestTheNextMessageOfAnyPublisherReportsAnEviction(t *testing.T) {
	p := firstPeer(t)
	c := p.tail()
	p.Limit = 1
	p.receive(anna, string(make([]byte, chunkMin)), p.wall())
	p.receive(ben, "next", p.wall())
	c.want("MISSED 1, next")
}

func TestAResumedReaderIsNotNotifiedOfTheSameLossAgain(t *testing.T) {
	p := firstPeer(t)
	c := p.tail()
	series{p, anna, time.Minute}.comes(1, 2)
	p.Expire(time.Hour)
	p.receive(ben, "first", p.wall())
	c.want("MISSED 2, first")
	again := p.resume(c.save())
	p.receive(ben, "second", p.wall())
	again.want("second")
}

func TestAReaderOfThePastWaitsForAnnouncedMessagesFromBeforeThePeersStart(t *testing.T) {
	for _, c := range []struct {
		past      bool
		published time.Duration
		waits     bool
	}{{true, -1, true}, {true, 0, false}, {false, -1, false}} {
		p := firstPeer(t)
		p.Since = timing.LongAgo
		r := p.tail()
		if c.past {
			r = p.reading(p.History(true))
		}
		r.want("")
		p.origin(anna).Announced(1, c.published)
		p.Settle()
		r.want("")
		if r.reader.AtEnd() == c.waits {
			t.Errorf("%+v: the reader is at the end: %t", c, r.reader.AtEnd())
		}
		p.receive(anna, "pushed", p.at(c.published))
		r.want("pushed")
		if !r.reader.AtEnd() {
			t.Errorf("%+v: the reader still waits after the message was pushed", c)
		}
	}
}

func TestAResumedReaderWaitsOnlyForMessagesAfterItsMark(t *testing.T) {
	for _, announced := range []bool{false, true} {
		p := firstPeer(t)
		saved := p.tail()
		saved.position.Read(anna, 2, p.wall())
		c := p.resume(saved.save())
		want := ""
		if announced {
			p.origin(anna).Announced(2, -time.Second)
		} else {
			series{p, anna, 0}.comes(3)
			want = "a3"
		}
		p.Settle()
		c.want(want)
		if !c.reader.AtEnd() {
			t.Errorf("announced %t: the reader waits for messages that it has read", announced)
		}
	}
}

func TestAReaderWhosePositionIsNotPlacedIsNotAtTheEnd(t *testing.T) {
	first := firstPeer(t)
	saved := first.tail().save()
	next := first.another(0)
	c := next.resume(saved)
	next.receive(anna, "held back", next.wall())
	if got := c.read(math.MaxInt); got != "" || c.reader.AtEnd() || next.Unread(&c.reader) > 0 {
		t.Errorf("the reader gets %q, is at the end: %t, and has %d unread messages", got, c.reader.AtEnd(), next.Unread(&c.reader))
	}
}

func TestOnlyAReaderOfOwnMessagesStopsWaitingForEvidenceAtOne(t *testing.T) {
	for _, own := range []bool{false, true} {
		first := firstPeer(t)
		saved := first.tail()
		saved.save()
		first.wait(time.Minute)
		next := first.another(0)
		r := next.Resume(next.wall(), &saved.position, own)
		next.send(self, wire.Head{}, "own")
		next.wait(discoveryFor)
		next.Read(&r, nil, 1)
		if _, _, placed := r.Placement(); placed != own {
			t.Errorf("own %t: the position is placed: %t", own, placed)
		}
	}
}

func TestAReaderGetsBackfillOnlyOnceItHasSettled(t *testing.T) {
	p := firstPeer(t)
	c := p.reading(p.Delivered(true))
	p.Settle()
	c.want("")
	a := series{p, anna, 0}
	a.backfills(2, 1)
	c.want("")
	if c.reader.AtEnd() {
		t.Error("the reader is at the end before it has read the backfill")
	}
	p.Settle()
	c.want("a1, a2")
}

func TestANewReaderHasNothingUnread(t *testing.T) {
	p := firstPeer(t)
	series{p, anna, 0}.comes(1, 2)
	if r := p.Tail(true); p.Unread(&r) > 0 {
		t.Errorf("%d messages are unread", p.Unread(&r))
	}
}

func TestAReaderThatStartsWithinTheRetentionIsNotNotifiedOfOlderLosses(t *testing.T) {
	for since, gaps := range map[time.Duration]uint64{20 * time.Second: 1, 40 * time.Second: 0} {
		p := firstPeer(t)
		p.Learn(wire.Note{Kind: wire.NoteGone, Subject: Publisher(anna), Count: 1, Age: 30 * time.Second}, p.wall())
		if r := p.HistorySince(true, p.at(since)); r.Gaps() != gaps {
			t.Errorf("since %v the reader has %d gaps, want %d", since, r.Gaps(), gaps)
		}
	}
}

func TestAReaderOfAllHistoryGetsEveryRetainedMessageWithoutAGap(t *testing.T) {
	for _, own := range []bool{false, true} {
		p := firstPeer(t)
		p.origin(anna).Own = own
		p.Append(p.origin(anna), Entry{Published: -time.Hour, Before: 0}, &wire.Msg{Hops: 1, Seq: 1, Body: []byte("old")}, 0)
		p.reading(p.History(own)).want("old")
	}
	p := firstPeer(t)
	p.Append(p.origin(anna), Entry{Published: -time.Hour}, &wire.Msg{Hops: 1, Seq: 1, Body: []byte("old")}, 0)
	p.reading(p.History(false)).want("old")
}

func TestMessagesOfTheSameTimeAreCaughtUpOnInTheOrderOfTheirPublishers(t *testing.T) {
	p, _ := peerWithFiles(t)
	p.origin(anna)
	series{p, ben, 0}.comes(1, 2)
	series{p, anna, 0}.comes(1, 2)
	p.reading(p.History(true)).want("a1, b1, a2, b2")
}

func TestTheCountOfBlockedMessagesFollowsEachChangeOfTheLog(t *testing.T) {
	p := firstPeer(t)
	c := p.tail()
	a := series{p, anna, 0}
	a.comes(1, 5, 6)
	c.want("a1")
	for _, step := range []struct {
		change func()
		want   uint64
	}{{func() {}, 2}, {func() { a.backfills(4) }, 3}, {func() { a.comes(7) }, 4}} {
		step.change()
		if got := p.Unread(&c.reader); got != step.want {
			t.Errorf("%d messages are unread, want %d", got, step.want)
		}
		if allocations := testing.AllocsPerRun(1, func() { p.Unread(&c.reader) }); allocations > 0 {
			t.Errorf("counting them again costs %v allocations", allocations)
		}
	}
}
