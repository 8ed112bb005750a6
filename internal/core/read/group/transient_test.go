package group

import (
	"fmt"
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/journaltest"
	"hearsay/internal/core/wire"
)

var sensor = journaltest.NewPublisher(9).ID

// attachLane gives the machine a log of transient messages.
func (m *machine) attachLane() {
	lane := new(journal.New(noon, 1<<20, 30*time.Second))
	m.log.Attach(lane)
	lane.Meet(&journal.Origin{ID: sensor})
}

// sendTransient publishes transient messages, which only this machine receives.
func (m *machine) sendTransient(texts ...string) {
	lane, now := m.log.Lane(), m.site.now.Sub(noon)
	o := lane.OriginOf(journal.Publisher(sensor))
	for _, text := range texts {
		lane.Append(o, journal.Entry{Published: now, Before: o.Published}, &wire.Msg{Hops: 1, Seq: o.Upto + 1, Body: []byte(text)}, now)
	}
	m.site.settle()
}

func TestTheNextHolderGetsOnlyTheUndeliveredTransientMessages(t *testing.T) {
	s, a, _ := newSite(t)
	a.attachLane()
	a.sendTransient("before the group")
	s.wait(3 * time.Second)
	first, next := a.join(Options{Window: 2}), a.join(Options{})
	a.sendTransient("1", "2", "3")
	s.want(first.take(), "1", "2")
	s.wait(3 * time.Second)
	if h := first.group.shards[0].handover(s.now); h.AgeMS != 0 {
		t.Errorf("a shard that is not yielding hands over %+v", h)
	}
	first.leave()
	s.want(next.take(), "3")
	a.sendTransient("for no member")
	next.leave()
	s.want(a.join(Options{}).take())
}

func TestAHandoverReachesBackByItsAgeUntilItIsTooOld(t *testing.T) {
	for _, c := range []struct {
		ageMS       int64
		since, want time.Duration
	}{{0, time.Second, 0}, {2000, time.Second, 3 * time.Second}, {2000, handoverReach, handoverReach}, {2000, handoverReach + 1, 0}} {
		r := record{Shards: 1, Position: behind(0, 0), Handover: handover{AgeMS: c.ageMS}}
		s := &shard{group: &group{board: boardOf(written(r))}}
		now := noon.Add(c.since)
		if got := s.inheritTransients(now); got != c.want || now.Sub(s.transients.since) != c.want || s.saving.atOnce != (c.want > 0) {
			t.Errorf("%+v: the shard reads back by %v, and saves immediately: %t", c, got, s.saving.atOnce)
		}
	}
}

func TestAHandoverHasRoomForExactlyItsPublishersAndIgnoresValues(t *testing.T) {
	all := transients{since: noon, taken: map[wire.Origin]takenMark{}}
	take := func(publisher int, current bool) {
		all.noteTaken(noon, &journal.Message{Origin: wire.Origin(fmt.Sprint(publisher)), Seq: 1, Published: noon, Current: current})
	}
	for i := range maxHandoverPublishers {
		take(i, false)
	}
	take(0, false)
	take(-1, true)
	if !all.crowdedUntil.IsZero() || all.skips(noon, &journal.Message{Origin: "0", Seq: 1}) || all.skips(noon, &journal.Message{Origin: "0", Seq: 1, Transient: true, Current: true}) {
		t.Error("the handover is full too early, or covers an event or a value")
	}
	take(-1, false)
	if got := all.crowdedUntil.Sub(noon); got != handoverReach+handoverSlack || len(all.taken) != maxHandoverPublishers {
		t.Errorf("the handover has %d publishers, and is incomplete for %v", len(all.taken), got)
	}
}

func TestALossWaitsForAMessageThatIsNotTransient(t *testing.T) {
	l := Loss{Missed: 2, Gap: true}
	transient, event := journal.Message{Transient: true}, journal.Message{Missed: 1}
	l.show(&transient)
	if shown := l.show(&event); shown != (Loss{Missed: 2, Gap: true}) || transient.Gap || event.Missed != 3 || !event.Gap || l != (Loss{}) {
		t.Errorf("the messages are %+v and %+v", transient, event)
	}
}
