package loss

import (
	"testing"
	"time"

	"hearsay/internal/core/log/timing"
	"hearsay/internal/core/wire"
)

const night = 12 * time.Hour

// returnAfter returns a peer that starts from the record of p, after an outage by the wall clock. The record is its folder's last.
func (p *peer) returnAfter(outage time.Duration) *peer {
	record := new(Recorder).Next(&p.Evidence, p)
	next := newPeer(p.OldestClock().ID + 1)
	next.Restore(next, Saved{
		Record: record, HasRecord: true, Written: testStart.Add(-outage), Newest: timing.LongAgo,
		Returns: true, Outage: outage, Guessed: -outage, Stopped: -outage,
	})
	return next
}

// doubtsOf returns what p learns of a neighbor's doubts on a new link.
func (p *peer) doubtsOf(neighbor *peer) *timing.Doubts {
	theirs := new(timing.Doubts)
	for _, note := range neighbor.Notes(neighbor) {
		if note.Kind == NoteDoubt {
			p.LearnDoubt(theirs, note, p.wall())
		}
	}
	return theirs
}

func stranger() Publisher { return Publisher{ID: 7, Claim: new(Claim)} }

func TestOnlyTheLastSecondsOfAReturningFolderAreDatedAnew(t *testing.T) {
	screen := newPeer(1)
	screen.wait(20 * time.Second)
	theirs := screen.doubtsOf(newPeer(2).returnAfter(night))
	stopped := screen.Now() - night
	p := stranger()
	for _, c := range []struct {
		seq             uint64
		published, want time.Duration
	}{
		{9, stopped + time.Minute, stopped + time.Minute}, // the folder has learned of it since, by a measured age
		{9, stopped, stopped},                             // so no doubt concerns it, or those before it
		{12, stopped, screen.Now()},
		{11, stopped - 19*time.Second, time.Second},
		{10, stopped - 20*time.Second, stopped - 20*time.Second},
	} {
		if got := screen.Date(theirs, p, c.seq, c.published); got != c.want {
			t.Errorf("%+v: it is dated %v", c, got)
		}
	}
}

func TestAPeerThatTakesOverAGuessedDatePassesTheDoubtOn(t *testing.T) {
	relay, office := newPeer(1), newPeer(2)
	office.wait(time.Minute)
	theirs := relay.doubtsOf(newPeer(3).returnAfter(night))
	known := stranger()
	known.Claim.Restore(5)
	relay.Date(theirs, known, 5, -night)
	if len(office.doubtsOf(relay).All()) > 0 {
		t.Error("it doubts its dates, although it had the message")
	}
	if got := relay.Date(theirs, stranger(), 5, -night-time.Second); got != -night-time.Second {
		t.Errorf("a message from before its start is dated %v", got)
	}
	if got := office.Date(office.doubtsOf(relay), stranger(), 5, office.Now()-night-time.Second); got != office.Now()-time.Second {
		t.Errorf("behind the relay it is dated %v", got)
	}
}

func TestAForgottenPublisherStaysOld(t *testing.T) {
	screen := newPeer(1)
	screen.hear(wire.Note{Kind: wire.NoteDisk})
	p := stranger()
	screen.Date(new(timing.Doubts), p, 5, -night)
	screen.Forget(screen, final(p))
	screen.wait(time.Hour)
	p = stranger()
	screen.Meet(p.ID, p.Claim)
	if got := screen.Date(screen.doubtsOf(newPeer(2).returnAfter(night+time.Hour)), p, 5, -night); got != -night {
		t.Errorf("it is dated %v", got)
	}
}

func TestAMessageThatIsGoneIsDatedToo(t *testing.T) {
	const month = 30 * 24 * time.Hour
	office := newPeer(1)
	r := office.tail()
	office.wait(time.Minute)
	theirs := office.doubtsOf(newPeer(2).returnAfter(month))
	office.hear(office.DateNote(office, theirs, gone(7, 3, month+2*time.Minute), office.wall()))
	r.want(t, 0, 0)
	office.hear(office.DateNote(office, theirs, gone(8, 3, month+time.Second), office.wall()))
	r.want(t, 0, 1)
}

func TestDoubtsAddUpOverOutagesAndCorrectionsOfTheClock(t *testing.T) {
	p := newPeer(1)
	p.wait(time.Minute)
	p = p.returnAfter(time.Minute)
	zero := p.OldestClock().Zero
	p.OutageWasLonger(time.Hour)
	p = p.returnAfter(time.Minute)
	if got := p.doubts.Latest(-2*time.Minute - time.Hour - time.Second); got != -time.Second {
		t.Errorf("a message from a second before the first outage can be from %v", got)
	}
	if got := p.OldestClock().Zero; got != zero-time.Minute-time.Hour {
		t.Errorf("the clock began at %v, and in the last run at %v", got, zero)
	}
}

func TestAFullTableKeepsTheDoubtsOfThisMorningApart(t *testing.T) {
	p := newPeer(1)
	for range 3 * maxDoubts {
		p = p.returnAfter(night)
		p.wait(night)
	}
	p = p.returnAfter(night)
	if got := p.doubts.Latest(-night - time.Minute); got != -time.Minute {
		t.Errorf("a message from a minute before the last stop can be from %v", got)
	}
}
