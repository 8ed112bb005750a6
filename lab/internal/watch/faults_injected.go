package watch

import "time"

// The lab knows when it has ordered a kill or a stop, but not when that took effect. Docker needs
// tens of milliseconds to deliver a signal, which are no part of the recovery.

// noteEnd records that the engine has reported the end of a peer of an injected fault.
func (fl *faultLog) noteEnd(f *Fault, at time.Time) {
	if f.endedAt.IsZero() || at.Before(f.endedAt) {
		f.endedAt = at
	}
	fl.dateInjectedEnd(f)
	fl.allNoticed(f)
}

// dateInjectedEnd begins a kill or a stop with the first sign that it has taken effect.
func (fl *faultLog) dateInjectedEnd(f *Fault) {
	if f.Observed || !f.deadly() {
		return
	}
	var first time.Time
	for _, n := range f.notices {
		if n.endedWithPeer() && (first.IsZero() || n.at.Before(first)) {
			first = n.at
		}
	}
	if first.IsZero() {
		return // The engine's report alone may be seconds late.
	}
	if !f.endedAt.IsZero() {
		first = earlier(first, f.endedAt)
	}
	if start := later(first, f.orderedAt); !start.Equal(f.at) {
		fl.moveStart(f, start)
	}
}
