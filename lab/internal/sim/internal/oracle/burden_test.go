package oracle

import (
	"testing"
	"time"

	"hearsay/lab/internal/sim/budget"
)

func TestOldRepeatedAndDelayedMessagesAreCounted(t *testing.T) {
	s := newSite()
	s.sell(s.till, "old")
	s.sell(s.till, "late")
	s.clock += 5 * time.Second
	s.sell(s.till, "in flight")
	reader := s.Subscribe("reader", false, s.clock)
	group := s.Subscribe("group", true, s.clock)
	s.clock += 2 * time.Second
	reader.Get("old", false)
	reader.Get("late", true)
	reader.Get("in flight", false)
	s.clock += time.Minute
	s.office.Set(State{Run: 2, Running: true})
	s.clock += 3 * time.Second
	group.Get("in flight", false)
	group.Get("in flight", false)
	want := budget.Counts{
		budget.OldUnmarked: 1, budget.OldLate: 1, budget.RepeatedJobs: 1,
		budget.MessageWait: int64(2 * time.Second), budget.JobWait: int64(3 * time.Second),
	}
	if got := s.Burden(); got != want {
		t.Errorf("the counts are %v, want %v", got, want)
	}
}

func TestRefusedStaleAndBackwardAnswersAreCounted(t *testing.T) {
	s := newSite()
	s.set("price", "1")
	s.set("price", "2")
	s.clock += time.Second
	s.office.Refuse()
	for _, price := range []string{"1", "2", "2", "1", "2"} {
		s.clock += time.Second
		s.office.Answer(map[string]string{"price": price}, false)
	}
	want := budget.Counts{budget.BackwardValues: 1, budget.ValueWait: int64(3 * time.Second)}
	if got := s.Burden(); got != want {
		t.Errorf("the counts are %v, want %v", got, want)
	}
}
