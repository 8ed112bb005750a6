package watch

import (
	"strings"
	"testing"
	"time"

	"hearsay/lab/internal/fleet"
)

// A lab beside compose's peers reads their streams, which leave out a value that lost before it came.
func TestAValueThatLostIsNotMissedWhereTheLabReadsAsAnyReader(t *testing.T) {
	s := newStage(t, 1, 2)
	s.m = NewModel(Config{})
	s.traced = false
	s.Watch(func(e fleet.Event) {
		if e.Kind != fleet.Delivered || e.Message.Text != "old" {
			s.m.Event(e)
		}
	})
	s.meshed()
	s.must(s.Do(t.Context(), fleet.Split([]int{1}, []int{2})))
	for i, text := range []string{"old", "new"} {
		_, err := s.Post(t.Context(), 1+i, fleet.Post{Topic: "t", Keep: true, Text: []byte(text)})
		s.must(err)
		s.sleep(time.Second)
	}
	s.must(s.Do(t.Context(), fleet.Of(fleet.Heal)))
	s.sleep(20 * time.Second)
	if f := s.m.Figures(); f.Lost != 0 || f.Missing != 0 || f.Delivered != 1 {
		t.Errorf("lost %d, missing %d, delivered %d; want 0, 0, 1", f.Lost, f.Missing, f.Delivered)
	}
	if text := s.account("old").String(); !strings.Contains(text, "not expected at peer-2: it has a newer value") {
		t.Errorf("the account is:\n%s", text)
	}
}
