package consumer

import (
	"errors"
	"slices"
	"time"
)

const (
	// After a member hands a message over, it stands by so that another member gets the message. The standby time doubles
	// from standByFirst to standByLongest until a command succeeds at this member. standByFirst allows for a rebalance and a
	// quick job. standByLongest bounds how long a repaired host waits before it gets work again.
	standByFirst   = 2 * time.Second
	standByLongest = time.Minute
	// maxHandedOver is how many handed-over messages a member remembers: two for each shard.
	maxHandedOver = 24
)

// errHandOver ends the feed of a member that leaves a failed message to the others. It then joins again.
var errHandOver = errors.New("this member hands its work over")

// handovers decides when a group member leaves a failed message to another member, in case its own host is at fault. The
// zero value describes a member that has had no failure.
type handovers struct {
	standBy time.Duration // the length of the last stand-by; zero after a success
	recent  []tally       // the handed-over messages with their attempt counts at that time, most recent first
}

// isRepeat reports whether a message has come back without an attempt by another member, as when that one was busy. Such an
// attempt does not count, or one broken machine could use up all attempts.
func (h *handovers) isRepeat(id string, attempt int) bool {
	return slices.Contains(h.recent, tally{id: id, count: attempt - 1})
}

// isDue reports whether to hand a message over after a failed attempt. A member that has worked well retries once first, if
// that leaves an attempt for another member. So a rare failure causes no rebalance.
func (h *handovers) isDue(attempt, maxAttempts int) bool {
	return attempt != 1 || h.standBy > 0 || maxAttempts == 2
}

// add notes a handover, and doubles the stand-by.
func (h *handovers) add(id string, attempts int) {
	h.standBy = min(max(2*h.standBy, standByFirst), standByLongest)
	h.recent = slices.DeleteFunc(h.recent, func(t tally) bool { return t.id == id })
	h.recent = slices.Insert(h.recent[:min(len(h.recent), maxHandedOver-1)], 0, tally{id: id, count: attempts})
}

func (h *handovers) noteSuccess() { h.standBy = 0 }

// retryPause returns the delay after the failed attempt with this number. Attempts are numbered across all members.
func retryPause(attempt int) time.Duration {
	pause := retryFirst
	for ; attempt > 1 && pause < retryLongest; attempt-- {
		pause *= 2
	}
	return min(pause, retryLongest)
}
