package bridging

import "time"

// This file decides from acknowledgements and failures whether a message or the connection is at fault. trial.go has the
// timing.

// StuckSince returns when the current series of retries (the trial) began, or the zero time if messages are flowing.
func (w *Window[M]) StuckSince() time.Time {
	if !w.trial.active {
		return time.Time{}
	}
	return w.trial.began
}

// fail handles a failure that does not say whether the message or the connection is at fault.
func (w *Window[M]) fail(now time.Time, f *Flight[M]) {
	w.withheld = MaxWindow - 1
	if w.probing {
		f.failedIn = w.trial.round
		w.trial.failures++
		return
	}
	// Other messages may have been in flight, so this failure is no evidence.
	w.trial.begin(now)
	w.next = 0
}

// pass handles the far end's acknowledgement of a message.
func (w *Window[M]) pass(now time.Time, i int) {
	f := &w.flights[i]
	f.Fate = Passed
	w.supersede(i)
	w.trial.noteFalseStrikes(now, f.strikes)
	switch {
	case !w.trial.active:
		w.withheld = max(w.withheld-1, 0)
	case !w.probing: // The message was already in flight when the trial began.
	case w.trial.failures == 0:
		w.acquit()
	default:
		w.strike(now)
	}
}

// acquit ends the trial because the oldest message was acknowledged. The connection was at fault, so all strikes are
// cleared.
func (w *Window[M]) acquit() {
	w.trial.active = false
	for i := range w.flights {
		w.flights[i].strikes = 0
	}
}

// strike ends a round in which one message was acknowledged after others had failed. Each failed message gets a strike.
func (w *Window[M]) strike(now time.Time) {
	needed := w.trial.strikesToConvict(now)
	for i := range w.flights {
		f := &w.flights[i]
		if f.Fate != Pending || f.failedIn != w.trial.round {
			continue
		}
		f.strikes++
		if f.strikes >= needed {
			f.Fate = Convicted
			w.trial.lastStrike = time.Time{} // Otherwise the pauses would grow with each bad message.
		}
	}
	w.trial.endRoundWithPass(now)
	w.next = 0
}
