package node

// A message with a time to live may expire while it waits in a subscription. Its reader then does not get it.

// untold is what expired messages would have told their reader. The next message tells it.
type untold struct {
	missed    uint64
	transient uint64
	gap       bool
}

// unexpired takes messages that the reader is about to get, and returns the first run of them that has not expired. It may be
// empty. Those before it count as read, and those behind it stay for the next call.
func (s *Subscription) unexpired(batch []Message) []Message {
	for len(batch) > 0 && s.node.TimeLeft(&batch[0]) <= 0 {
		s.untold.takeFrom(&batch[0])
		batch = batch[1:]
	}
	if len(batch) > 0 {
		s.untold.giveTo(&batch[0])
	}
	for i := 1; i < len(batch); i++ {
		if s.node.TimeLeft(&batch[i]) <= 0 {
			s.given -= len(batch) - i
			return batch[:i]
		}
	}
	return batch
}

func (u *untold) takeFrom(m *Message) {
	u.missed += m.Missed
	u.transient += m.TransientMissed
	u.gap = u.gap || m.Gap
	m.Missed = 0
	m.Gap = false
}

// giveTo has a message tell the losses of its own kind.
func (u *untold) giveTo(m *Message) {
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
