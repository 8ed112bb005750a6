package loss

import (
	"testing"
	"time"

	"hearsay/internal/core/log/position"
	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/wire"
)

// positionAt is that of a reader which began at one time, and had read everything at another.
func (p *peer) positionAt(began, complete time.Duration) position.Fields {
	f := p.position()
	f.Since = testStart.Add(began)
	f.ReportFrom = f.Since
	f.Complete = testStart.Add(complete)
	return f
}

func TestAReaderThatBeganBetweenTheTwoDatesOfAMessageGetsOneGapElsewhere(t *testing.T) {
	office, till := newPeer(1), newPeer(1)
	office.wait(time.Hour)
	office.Dated(new(Claim), 1, 40*time.Minute, 20*time.Minute)
	till.wait(time.Hour + time.Second)
	till.hear(office.wait(time.Second)...)
	office.wait(time.Minute)
	till.wait(time.Minute)
	for name, c := range map[string]struct {
		at              *peer
		began, complete time.Duration
		gaps            uint64
	}{
		"it began in between":               {till, 30 * time.Minute, 50 * time.Minute, 1},
		"it gets the message by either":     {till, 20 * time.Minute, 50 * time.Minute, 0},
		"it began after both":               {till, 41 * time.Minute, 50 * time.Minute, 0},
		"it has read on since":              {till, 30 * time.Minute, time.Hour + 10*time.Second, 0},
		"its peer has it at the later date": {office, 30 * time.Minute, 50 * time.Minute, 0},
	} {
		t.Run(name, func(t *testing.T) {
			r := c.at.resume(c.at.positionAt(c.began, c.complete))
			r.want(t, 0, c.gaps)
			r.Show()
			r.want(t, 0, c.gaps)
			if c.gaps > 0 && r.Cause != WrongClock {
				t.Errorf("the cause is %s", r.Cause)
			}
		})
	}
}

func TestAPositionFromAWrongClockDoesNotShowThatItsReaderWasTold(t *testing.T) {
	till := newPeer(1)
	till.wait(time.Hour)
	till.learnSuspicion(timing.Suspicion{From: 20 * time.Minute, Until: 40 * time.Minute, Arrived: time.Hour})
	till.wait(time.Hour)
	from := till.positionAt(30*time.Minute, time.Hour+10*time.Minute)
	till.resume(from).want(t, 0, 0)
	for _, at := range []*time.Time{&from.Made, &from.Since, &from.ReportFrom, &from.Complete, &from.ClockZero} {
		*at = at.Add(-night)
	}
	till.resume(from).want(t, 0, 1)
}

func TestAStrangersOldMessageIsSuspectOnlyWhereAReaderMayHaveBegunBeforeTheOutage(t *testing.T) {
	for name, c := range map[string]struct {
		before    func(*peer)
		published time.Duration
		had       uint64
		suspect   bool
	}{
		"the peer had a neighbor":   {func(p *peer) { p.HasNeighbors(true) }, -night - time.Minute, 0, true},
		"it had a reader":           {(*peer).ReaderBegins, -night - time.Minute, 0, true},
		"it had neither":            {func(*peer) {}, -night - time.Minute, 0, false},
		"its folder had the number": {(*peer).ReaderBegins, -night - time.Minute, 5, false},
		"it was off at that date":   {(*peer).ReaderBegins, -night + time.Minute, 0, false},
	} {
		p := newPeer(1)
		p.wait(time.Hour)
		c.before(p)
		p = p.returnAfter(night)
		claim := new(Claim)
		claim.Restore(c.had)
		p.Dated(claim, 5, c.published, 0)
		p.wait(time.Minute)
		p = p.returnAfter(0)
		p.hear(wire.Note{Kind: wire.NoteCovers, Age: 2 * night})
		if got := p.suspicions.All(); (len(got) > 0) != c.suspect {
			t.Errorf("%s: after a further restart it suspects %+v", name, got)
		}
	}
}

func TestAFullTableOfSuspicionsForgetsNone(t *testing.T) {
	p := newPeer(1)
	p.Shrink(2)
	for i := range time.Duration(5) {
		p.wait(time.Hour)
		p.learnSuspicion(timing.Suspicion{From: i * time.Hour, Until: i*time.Hour + time.Minute, Arrived: p.Now()})
	}
	for i := range time.Duration(5) {
		p.resume(p.positionAt(i*time.Hour+30*time.Second, (i+1)*time.Hour)).want(t, 0, 1)
	}
	if got := p.suspicions.All(); len(got) != 2 || p.Overflows()[limitSuspicions] != 3 {
		t.Errorf("it has %+v, and counts %v", got, p.Overflows())
	}
}
