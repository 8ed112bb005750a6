package group

import (
	"fmt"
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

func TestAHandoverHasOnlyRecentPublishersAndIsBounded(t *testing.T) {
	s := &shard{
		group: &group{peer: NewPeer(Config{}), roster: roster{{ID: "next"}}}, holder: &Member{}, yielding: true,
		transients: transients{since: noon, taken: map[wire.Origin]takenMark{}},
	}
	take := func(now time.Time, first, count int) {
		for i := range count {
			s.transients.noteTaken(now, &journal.Message{Origin: wire.Origin(fmt.Sprint(first + i)), Seq: 5, Published: now, Transient: true})
		}
	}
	take(noon, 0, maxHandoverPublishers)
	later := noon.Add(5 * time.Second)
	take(later, 1000, 2)
	if h := s.handover(later); len(h.Taken) != 2 || h.Taken["1000"] != 5 || h.AgeMS != 1001 {
		t.Errorf("the handover is %+v, want the two recent publishers and the last second", h)
	}
	take(later, 2000, maxHandoverPublishers)
	if h := s.handover(later); h.AgeMS != 0 || s.group.peer.Limits()["group-handover"] != 1 {
		t.Errorf("with too many publishers the handover is %+v, want none and a count", h)
	}
	if h := s.handover(later.Add(time.Minute)); len(h.Taken) != 0 || h.AgeMS != 21001 {
		t.Errorf("a minute later the handover is %+v", h)
	}
}
