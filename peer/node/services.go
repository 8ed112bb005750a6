package node

import (
	"sync/atomic"
	"time"

	"hearsay/internal/presence"
	"hearsay/peer/internal/sending"
	"hearsay/peer/node/internal/diagnosis"
	"hearsay/peer/node/internal/shell"
)

// services is the part of a node that is built on transient messages: requests, the list of members, and presence. The loop owns its
// state, except for the counts of requests.
type services struct {
	shell    *shell.Shell
	sender   *sending.Sender
	reading  *reading // gets the answers to requests
	monitor  *diagnosis.Monitor
	sendOnly bool                          // Config.SendOnly
	describe func(now time.Time) whoAnswer // returns this peer's answer to a call of Members

	asks      asks
	present   present
	transient transient
}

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
func (v *services) onTransient(m *Message) {
	if m.Origin.ID() == v.shell.ID {
		return
	}
	switch m.Topic {
	case whoTopic:
		v.answerWho(v.shell.Now(), m)
	case presence.Topic:
		now := v.shell.Now()
		v.present.state.Receive(now, m.Origin, m.Name, m.Text, timeLeft(m, v.shell.Clock))
		v.tendPresence(now)
	}
}

// addLimits adds how often requests and presence have met their limits.
func (v *services) addLimits(limits map[string]uint64) {
	addCounts(limits, map[string]uint64{"asks": v.asks.refused.Load(), "members": v.asks.whoDeclined, "presence-watch": v.present.overruns})
	addCounts(limits, v.present.state.Limits())
}
