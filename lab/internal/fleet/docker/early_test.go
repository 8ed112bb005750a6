package docker

import (
	"testing"

	"hearsay/internal/hook"
)

func TestEarlyEventsArriveInOrderOrAreCounted(t *testing.T) {
	var told []*hook.Event
	var missed uint64
	var q earlyEvents
	q.hold()
	take := q.before(func(e *hook.Event, n uint64) {
		missed += n
		if e != nil {
			told = append(told, e)
		}
	})
	events := make([]hook.Event, maxEarlyEvents+2)
	for i := range events {
		take(&events[i], 0)
	}
	take(nil, 5)
	if len(told) > 0 || missed > 0 {
		t.Fatalf("%d events and %d misses were reported before the run began", len(told), missed)
	}
	q.release()
	late := &hook.Event{}
	take(late, 0)
	if len(told) != maxEarlyEvents+1 || told[maxEarlyEvents] != late || missed != 7 {
		t.Fatalf("%d events and %d misses were reported", len(told), missed)
	}
	for i := range maxEarlyEvents {
		if told[i] != &events[i] {
			t.Fatalf("event %d is out of order", i)
		}
	}
}
