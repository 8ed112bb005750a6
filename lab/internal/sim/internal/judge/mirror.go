package judge

import (
	"fmt"

	"hearsay/internal/core/log/journal"
	"hearsay/lab/internal/sim/budget"
)

// mirror is the judge's record of a program that keeps a copy of all values, and moves from peer to peer. The program
// accepts only higher versions.
type mirror struct {
	versions map[string]string // The highest version seen for each topic.
	writes   map[string]*write // The write with that version for each topic.
}

// NoteMirrored records a message that the mirror has read at the host. It checks that the versions order the values as
// the judge does.
func (h *Host) NoteMirrored(message *journal.Message) {
	m := &h.w.values.mirror
	x := h.w.values.writeOf(message)
	if x == nil {
		return
	}
	rises := message.Version() > m.versions[x.topic]
	if rises != x.beats(m.writes[x.topic]) {
		h.w.violateAt(h, nil, 0, "rollback", fmt.Sprintf("the versions of %v and %v are in the wrong order", x, m.writes[x.topic]))
	}
	if message.Version() < m.versions[x.topic] {
		h.w.burden[budget.BackwardValues]++
	}
	if rises {
		h.w.countSkipped(m.writes[x.topic], x)
		m.versions[x.topic] = message.Version()
		m.writes[x.topic] = x
	}
}

// behind returns a violation if the mirror has an older value than the one on which all peers agree. A newer value is
// allowed, because that value may have been lost with its peer.
func (m *mirror) behind(topics []string, agreed map[string]*write) *Violation {
	for _, topic := range topics {
		have, want := m.writes[topic], agreed[topic]
		if want != nil && want.beats(have) && want.live() != have.live() {
			return &Violation{Rule: "outdated", What: fmt.Sprintf("for the topic %s, a reader that moves between peers has %v, but the peers have %v", topic, have, want)}
		}
	}
	return nil
}
