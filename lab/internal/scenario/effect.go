package scenario

import (
	"time"

	"hearsay/lab/internal/fleet"
)

// effect uses the fleet's events to determine when a step took effect. An engine needs time before that moment, for example
// to start containers, and after it, for example to verify a partition. Neither counts toward the mesh's recovery time.
type effect struct {
	kind string    // the kind of the step
	at   time.Time // when the step took effect; zero if no event has shown that
}

func (x *effect) observe(e fleet.Event) {
	switch x.kind {
	case begin:
		if e.Kind == fleet.Started && e.At.After(x.at) {
			x.at = e.At
		}
	case string(fleet.Kill), string(fleet.Stop), string(fleet.Pause):
		// Take the earliest evidence, because a neighbor may report the lost link before the lab sees the process end.
		sign := e.Kind == fleet.Ended || e.Kind == fleet.Paused || e.Kind == fleet.LinkDown
		if sign && (x.at.IsZero() || e.At.Before(x.at)) {
			x.at = e.At
		}
	default:
		if e.Kind == fleet.Faulted && e.Fault != nil && e.Fault.OfNetwork() {
			x.at = e.At
		}
	}
}

// date corrects m, the record of a step, so that recovery times count from when the step took effect. began is the
// start of the run.
func (x *effect) date(m *Mark, began time.Time) {
	if x.at.IsZero() {
		return
	}
	at := min(max(x.at.Sub(began), m.At), m.End)
	if m.timedFromEffect() {
		m.Delayed = at - m.At
	} else {
		m.End = at
	}
}
