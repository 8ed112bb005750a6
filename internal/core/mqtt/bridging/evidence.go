package bridging

import "time"

// This file decides from acknowledgements and failures whether a message or the connection is at fault. trial.go has the
// timing.

// StuckSince returns when the window stopped sending normally and began to retry messages one at a time.
// It returns the zero time while the window sends normally.
func (w *Window[M]) StuckSince() time.Time {
	if !w.trial.active {
		return time.Time{}
	}
	return w.trial.began
}

// fail handles a failed send of f whose cause is unknown: either the message or the connection may be at fault.
func (w *Window[M]) fail(now time.Time, f *Flight[M]) {
	w.withheld = MaxWindow - 1
	if w.probing {
		f.failedIn = w.trial.round
		w.trial.failures++
		return
	}
	// Several messages may have been in flight, so we cannot tell which one caused the failure.
	// Begin a trial, which resends them one at a time.
	w.trial.begin(now)
	w.next = 0
}

// pass handles the remote broker's acknowledgement of the message at index i.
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

// acquit ends the retries (the trial) because the broker has acknowledged the oldest message after all.
// So the connection was at fault, and no message. acquit resets the count of failures (strikes) of every message.
func (w *Window[M]) acquit() {
	w.trial.active = false
	for i := range w.flights {
		w.flights[i].strikes = 0
	}
}

// strike ends a round of retries in which the broker acknowledged one message after others had failed.
// The connection evidently works, so each failed message gets a strike.
// A message with enough strikes is marked Convicted, and is not sent again.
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
			w.trial.lastStrike = time.Time{} // Reset the backoff, or each bad message would lengthen the pauses for the next one.
		}
	}
	w.trial.endRoundWithPass(now)
	w.next = 0
}
