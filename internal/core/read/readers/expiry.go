package readers

import (
	"time"

	"hearsay/internal/core/log/journal"
)

// A message with a TTL may expire while it waits in a subscription. The reader then does not receive it.

// untold holds the loss reports that were attached to expired messages. The next delivered message carries them instead.
type untold struct {
	missed    uint64
	transient uint64
	gap       bool
}

// Perishes reports whether the batch may contain a message with a TTL. If not, the caller can use Rest instead of Unexpired.
func (r *Reader) Perishes() bool { return r.checks }

// Unexpired returns the first consecutive unexpired messages of Rest. The result may be empty. Expired messages before them
// count as delivered.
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

// giveTo attaches the pending loss reports to m. A transient message reports only transient losses, and any other message
// the rest.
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
