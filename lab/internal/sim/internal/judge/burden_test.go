package judge

import (
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/lab/internal/sim/budget"
)

func TestWhatAReaderPutsUpWithIsCounted(t *testing.T) {
	s := meshOf(Config{}, 2)
	till, office := s.hosts[0], s.hosts[1]
	old, late := s.broadcast(till), s.broadcast(till)
	late.Late = true
	s.pass(5 * time.Second)
	r := s.NewReader("reader")
	r.NoteBegin(office, false)
	r.NoteSubscribed(office, 0, 0)
	s.pass(time.Second)
	fresh := s.broadcast(till)
	s.pass(2 * time.Second)
	r.NoteRead(old)
	r.NoteRead(late)
	r.NoteRead(late)
	r.NoteGaps(1, journal.GapClock)
	want := budget.Counts{budget.OldUnmarked: 1, budget.OldLate: 1, budget.Duplicates: 1, budget.MessageWait: int64(3 * time.Second)}
	if got := s.Burden(); got != want {
		t.Errorf("while the reader lacks a message, the counts are %v, want %v", got, want)
	}
	r.NoteRead(fresh)
	want[budget.FalseAlarms] = 1
	if got := s.Burden(); got != want {
		t.Errorf("in the end, the counts are %v, want %v", got, want)
	}
}

func TestOnlyTheWritesBetweenTwoValuesAreSkipped(t *testing.T) {
	s := newScript(Config{})
	s.JudgeValues()
	for version := range uint64(6) {
		s.values.byTopic["price"] = append(s.values.byTopic["price"], &write{topic: "price", version: version})
	}
	prices := s.values.byTopic["price"]
	s.countSkipped(nil, prices[1])
	s.countSkipped(prices[1], prices[4])
	if got := s.Burden()[budget.SkippedValues]; got != 2 {
		t.Errorf("%d values are skipped, want 2", got)
	}
}
