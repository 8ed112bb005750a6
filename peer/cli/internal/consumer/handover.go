package consumer

import (
	"errors"
	"slices"
	"time"
)

const (
	// After a group member has left a failed message to the others, it stays on standby for a
	// while, so that another member gets the message. That time doubles from standByFirst to
	// standByLongest, and is reset when a command succeeds at this member. standByFirst is long
	// enough for a rebalance and a quick job. standByLongest bounds how long a repaired host waits
	// before it gets work again.
	standByFirst   = 2 * time.Second
	standByLongest = time.Minute
	// maxHandedOver is how many failed messages a member remembers having left to other members.
	// That is two for each shard (partition) of a consumer group.
	maxHandedOver = 24
)

// errHandOver makes a group member leave its consumer group, so that another member gets the
// message that failed here. The member then rejoins on standby.
var errHandOver = errors.New("this member hands its work over")

// handovers decides when a group member leaves a failed message to another member, in case its own host is at fault. The
// zero value describes a member that has had no failure.
type handovers struct {
	standBy time.Duration // the length of the last stand-by; zero after a success
	recent  []tally       // the handed-over messages with their attempt counts at that time, most recent first
}

// isRepeat reports whether a message that this member left to the others has come back untried, for
// example because they were busy. Another failure here then does not count as an attempt. Otherwise
// one broken host could use up all of the message's attempts.
func (h *handovers) isRepeat(id string, attempt int) bool {
	return slices.Contains(h.recent, tally{id: id, count: attempt - 1})
}

// isDue reports whether to leave a message to another group member after the given attempt has
// failed.
//
// Normally a member retries once itself, so that a rare failure causes no rebalance. It skips that
// retry if it has handed a message over since its last success. It also skips it if maxAttempts is
// 2, because no attempt would be left for another member.
func (h *handovers) isDue(attempt, maxAttempts int) bool {
	return attempt != 1 || h.standBy > 0 || maxAttempts == 2
}

// add records that the message id was left to other members after the given number of attempts. It
// doubles the time for which this member then stays on standby.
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
