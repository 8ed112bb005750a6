package watch

import (
	"slices"
	"time"

	"hearsay/lab/internal/fleet"
)

// Event is something that happened, for people. Lines of the peers' own logs are among them, with the kind log.
type Event struct {
	Number int       `json:"n"`
	At     time.Time `json:"-"`
	Stamp  float64   `json:"at"`
	Kind   string    `json:"kind"` // fleet.Kind's, and those below
	Peer   int       `json:"peer,omitempty"`
	Far    int       `json:"far,omitempty"`
	Peers  []int     `json:"peers,omitempty"`
	Text   string    `json:"text"`
	Title  string    `json:"title,omitempty"` // the fault's Title, if the event is a fault
	Fault  int       `json:"fault,omitempty"` // the fault's number, if the event is a fault
	Took   float64   `json:"took_ms,omitempty"`
	Trace  string    `json:"trace,omitempty"`
}

// Kinds of Event beside the fleet's.
const (
	kindCaughtUp   = "catch-up"
	kindTwice      = "duplicated"
	kindOrder      = "out-of-order"
	kindUnexpected = "unexpected"
	kindOutOfReach = "out-of-reach"
	kindLeft       = "left"
	kindLog        = string(fleet.Log)
)

// eventLog is the part that keeps the newest events. The peers' log lines have a bound of their own, so that they push out
// nothing else.
type eventLog struct {
	events ring[Event] // all kinds but log
	logs   ring[Event] // the peers' log lines
	unsent []Event     // the first batchEvents of those that came since the last batch
}

func newEventLog() *eventLog {
	return &eventLog{events: ring[Event]{limit: MaxEvents}, logs: ring[Event]{limit: MaxLogs}}
}

func (el *eventLog) note(e Event) {
	e.Stamp = millis(e.At)
	log := &el.events
	if e.Kind == kindLog {
		log = &el.logs
	}
	e.Number = log.add(e)
	log.at(e.Number).Number = e.Number
	if len(el.unsent) < batchEvents {
		el.unsent = append(el.unsent, e)
	}
}

// takeUnsent returns the events for the next batch.
func (el *eventLog) takeUnsent() []Event {
	list := el.unsent
	el.unsent = nil
	return list
}

// last returns the newest n events and a quarter as many log lines, in the order of their times.
func (el *eventLog) last(n int) []Event {
	list := append(el.events.last(n), el.logs.last(n/4)...)
	slices.SortStableFunc(list, func(a, b Event) int { return a.At.Compare(b.At) })
	return list
}

func (el *eventLog) ofKinds(kinds ...string) (list []Event) {
	for _, e := range el.events.list {
		if slices.Contains(kinds, e.Kind) {
			list = append(list, e)
		}
	}
	return list
}
