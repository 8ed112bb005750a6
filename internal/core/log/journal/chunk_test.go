package journal

import "testing"

func TestABurstContinuesOnlyWithTheNextMessageOfTheSamePublisherAndDate(t *testing.T) {
	first := Entry{Seq: 7, Slot: 2, serial: 3, Published: 50, Held: 4, Flags: Own}
	for _, c := range []struct {
		name   string
		change func(next *Entry)
		want   bool
	}{
		{"the successor", func(*Entry) {}, true},
		{"a longer successor", func(e *Entry) { e.size++ }, true},
		{"the same number", func(e *Entry) { e.Seq = first.Seq }, false},
		{"the predecessor", func(e *Entry) { e.Seq = first.Seq - 1 }, false},
		{"a message after a hole", func(e *Entry) { e.Seq++ }, false},
		{"another publisher", func(e *Entry) { e.Slot++ }, false},
		{"a later publisher in the same slot", func(e *Entry) { e.serial++ }, false},
		{"another date", func(e *Entry) { e.Published++ }, false},
		{"a message that was held longer", func(e *Entry) { e.Held++ }, false},
		{"other flags", func(e *Entry) { e.Flags |= Traced }, false},
	} {
		next := first
		next.Seq++
		c.change(&next)
		if got := SameBurst(&first, &next); got != c.want {
			t.Errorf("%s continues the burst: %t", c.name, got)
		}
	}
}
