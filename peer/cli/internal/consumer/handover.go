package consumer

import (
	"errors"
	"slices"
	"time"
)

const (
	// A member that hands a message over stands by, so that another member gets it. That time doubles from the first to the longest,
	// until a command succeeds here. The first covers a rebalance and a quick job. The longest is how late a repaired machine
	// takes its share again.
	standByFirst   = 2 * time.Second
	standByLongest = time.Minute
	// maxHandedOver is how many of those messages a member remembers: two for each shard.
	maxHandedOver = 24
)

// errHandOver ends the feed of a member that leaves a failed message to the others. It then joins again.
var errHandOver = errors.New("this member hands its work over")

// handovers decides when a member of a consumer group leaves a failed message to another, since the fault may be its machine's.
// The zero value is a member that has had no failure.
type handovers struct {
	standBy time.Duration // the length of the last stand-by; zero after a success
	recent  []tally       // the messages that were handed over, and their attempts until then, the latest first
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

// retryPause is the pause after a failed attempt with this number, at whichever member.
func retryPause(attempt int) time.Duration {
	pause := retryFirst
	for ; attempt > 1 && pause < retryLongest; attempt-- {
		pause *= 2
	}
	return min(pause, retryLongest)
}
