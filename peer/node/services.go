package node

import (
	"sync/atomic"
	"time"

	"hearsay/internal/group"
	"hearsay/internal/presence"
	"hearsay/peer/internal/roll"
	"hearsay/peer/internal/sending"
	"hearsay/peer/node/internal/diagnosis"
	"hearsay/peer/node/internal/shell"
)

// services is the part of a node that is built on transient messages: requests, the list of members, presence, and consumer
// groups. The loop owns its state, except for the counts of requests.
type services struct {
	shell      *shell.Shell
	sender     *sending.Sender
	reading    *reading // gets the answers to requests
	monitor    *diagnosis.Monitor
	roster     *roll.Roster               // counts a limit
	sendOnly   bool                       // Config.SendOnly
	traceState *traceState                // gives requests their tracestate and baggage
	describe   func(now time.Time) Member // returns this peer's answer to a call of Members

	asks     asks
	presence presenceState
	own      ownMessages
	groups   *group.Peer
}

// asks counts requests: those of this node's callers, and the calls of Members that it answers.
type asks struct {
	open    atomic.Int64  // calls of Ask whose answers are awaited
	refused atomic.Uint64 // calls of Ask that were refused at MaxAsks

	// The loop owns these.
	whoSince    time.Time // when the present second of calls of Members began
	whoCount    int       // calls of Members in that second
	whoDeclined uint64    // calls of Members that this peer has not answered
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
		v.presence.state.Receive(now, m.Origin, m.Name, m.Text, timeLeft(m, v.shell.Clock))
		v.tendPresence(now)
	}
}

// addLimits adds how often requests and presence have met their limits.
func (v *services) addLimits(limits map[string]uint64) {
	addCounts(limits, map[string]uint64{"asks": v.asks.refused.Load(), "members": v.asks.whoDeclined, "presence-watch": v.presence.overruns})
	addCounts(limits, v.roster.Limits())
	addCounts(limits, v.presence.state.Limits())
	addCounts(limits, v.groups.Limits())
}
