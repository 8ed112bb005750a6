package readers

import (
	"time"

	"hearsay/peer/journal"
)

// A message with a time to live may expire while it waits in a subscription. Its reader then does not get it.

// untold is what expired messages would have told their reader. The next message tells it.
type untold struct {
	missed    uint64
	transient uint64
	gap       bool
}

// Perishes reports whether the batch may have a message with a time to live. If not, Rest is as good as Unexpired.
func (r *Reader) Perishes() bool { return r.checks }

// Unexpired returns the first run of Rest that has not expired, which may be empty. Those before it count as given.
func (r *Reader) Unexpired(now time.Time) []journal.Message {
	expired := func(m *journal.Message) bool { return m.TTL > 0 && m.TimeLeft(now) <= 0 }
	rest := r.Rest()
	for ; len(rest) > 0 && expired(&rest[0]); rest = rest[1:] {
		r.untold.takeFrom(&rest[0])
		r.given++
	}
	for i := range rest {
		if expired(&rest[i]) {
			return rest[:i]
		}
		r.untold.giveTo(&rest[i])
	}
	return rest
}

func (u *untold) takeFrom(m *journal.Message) {
	u.missed += m.Missed
	u.transient += m.TransientMissed
	u.gap = u.gap || m.Gap
	m.Missed = 0
	m.Gap = false
}

// giveTo has a message tell the losses of its own kind.
func (u *untold) giveTo(m *journal.Message) {
	if m.Transient {
		m.TransientMissed += u.transient
		u.transient = 0
		return
	}
	m.Missed += u.missed
	m.Gap = m.Gap || u.gap
	u.missed = 0
	u.gap = false
}
