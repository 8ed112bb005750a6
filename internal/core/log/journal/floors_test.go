package journal

import (
	"testing"
	"time"

	"hearsay/internal/core/log/position"
)

// beginBehind starts a reader a minute after the last message, while the peer may be behind.
func (s *sitePeer) beginBehind() *cursor {
	s.pass(time.Minute)
	s.apart = true
	return s.tail()
}

// misdated returns a position whose start is too early for the dates of its peer's messages.
func misdated(t *testing.T, text string) string {
	f := fieldsOf(t, text)
	f.Since = f.Since.Add(-5 * time.Minute)
	f.ReportFrom = f.Since
	return position.Format(&f)
}

func TestNoWrongDateShowsAReaderWhatItsPeerHadBeforeItBegan(t *testing.T) {
	for _, publishers := range []int{1, 100, 2000} {
		s := inSite(firstPeer(t))
		s.cron(publishers)
		s.tend()
		saved := misdated(t, s.beginBehind().save())
		s.receive(run("a", 1), "new", *s.now)
		if unread := s.Read(new(s.Peek(&s.resume(saved).position)), nil, 10); len(unread) != 1 {
			t.Errorf("with %d publishers, a look at the position shows %d unread messages, want 1", publishers, len(unread))
		}
		s.resume(saved).want("new")
	}
}

func TestAFloorDoesNotMakeAReaderExpectAnOldBacklog(t *testing.T) {
	s := inSite(firstPeer(t))
	s.cron(1)
	yesterday := s.now.Add(time.Second)
	saved := s.beginBehind().save()
	s.receive(run("a", 1), "backlog", yesterday)
	s.receive(run("a", 1), "new", *s.now)
	s.resume(saved).want("new")
}

func TestAMarkReplacesThePublishersFloor(t *testing.T) {
	s := inSite(firstPeer(t))
	s.cron(2)
	c := s.beginBehind()
	s.receive(run("a", 1), "new", *s.now)
	c.want("new")
	f := fieldsOf(t, c.save())
	if len(f.Marks) != 1 || len(f.Floors) != 1 || f.Floors[0].Publisher != Publisher(run("a", 2)) {
		t.Errorf("the position has the marks %v and the floors %v", f.Marks, f.Floors)
	}
}

func TestFloorsNeverTakeTheRoomOfMarks(t *testing.T) {
	s := inSite(firstPeer(t))
	s.cron(position.MaxPublishers)
	c := s.beginBehind()
	if floors := len(fieldsOf(t, c.save()).Floors); floors != position.MaxPublishers/floorShare {
		t.Errorf("without bundles, the position has %d floors", floors)
	}
	c.want(s.cron(position.MaxPublishers - 1))
	if f := fieldsOf(t, c.save()); len(f.Floors) != 1 || f.HasLeftOut() {
		t.Errorf("the position has %d floors, and has left out marks: %v", len(f.Floors), f.HasLeftOut())
	}
}

func TestOnlyTheFloorsOfALargePositionExpire(t *testing.T) {
	for floors, want := range map[int]int{spared - 1: spared - 1, spared: 0} {
		s := inSite(firstPeer(t))
		s.cron(floors)
		c := s.beginBehind()
		s.wait(3 * testRetain)
		c.want(s.cron(1))
		if got := len(fieldsOf(t, c.save()).Floors); got != want {
			t.Errorf("of %d floors, the position still has %d, want %d", floors, got, want)
		}
	}
}
