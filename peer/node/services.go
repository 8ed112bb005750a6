package node

import (
	"sync/atomic"
	"time"

	"hearsay/internal/presence"
)

// asks counts requests: those of this node's callers, and the calls of Members that it answers.
type asks struct {
	open    atomic.Int64  // calls of Ask whose answers are awaited
	refused atomic.Uint64 // those beyond MaxAsks

	// Of the loop alone.
	whoSince    time.Time // when the second began that whoCount is of
	whoCount    int
	whoDeclined uint64
}

// onTransient is called on the loop with each transient message under $hearsay/, this peer's own too.
func (n *Node) onTransient(m *Message) {
	if m.Origin.ID() == n.shell.ID {
		return
	}
	switch m.Topic {
	case whoTopic:
		n.answerWho(n.shell.Now(), m)
	case presence.Topic:
		now := n.shell.Now()
		n.present.state.Receive(now, m.Origin, m.Name, m.Text, n.TimeLeft(m))
		n.tendPresence(now)
	}
}

// addServiceLimits adds how often requests and presence have met their limits.
func (n *Node) addServiceLimits(limits map[string]uint64) {
	own := map[string]uint64{"asks": n.asks.refused.Load(), "members": n.asks.whoDeclined, "presence-watch": n.present.overruns}
	own["copies"] = n.shortfalls.count
	own["slow-copies"] = n.shortfalls.slow
	own["import-keys"] = n.sender.ForgottenBulkKeys()
	own["wants"] = n.shell.Mesh.Replicas().Dropped
	for _, counts := range []map[string]uint64{own, n.present.state.Limits()} {
		for name, count := range counts {
			if count > 0 {
				limits[name] = count
			}
		}
	}
}
