package node

import (
	"math"
	"time"

	"hearsay/internal/outbox"
	"hearsay/peer/internal/loop"
	"hearsay/peer/journal"
	"hearsay/peer/plumtree"
	"hearsay/peer/wire"
)

// ownTopics is how the topics of the peers' own transient messages begin.
const ownTopics = outbox.OwnTopics

// TransientStatus counts transient messages since the start. They count nowhere in MessageStatus.
type TransientStatus struct {
	Published     uint64 `json:"published"`      // Messages of this peer
	Delivered     uint64 `json:"delivered"`      // Messages of others
	Duplicates    uint64 `json:"duplicates"`     // Copies received beyond the first
	Relayed       uint64 `json:"relayed"`        // Copies sent
	Lost          uint64 `json:"lost"`           // Messages that were known to exist, and were gone before they came
	Missed        uint64 `json:"missed"`         // Messages that readers on this machine did not get
	Retained      uint64 `json:"retained"`       // Messages of the last half minute, kept for neighbors that were cut off
	RetainedBytes int64  `json:"retained_bytes"` // Their size
}

func transientStatus(t *plumtree.Stats) TransientStatus {
	return TransientStatus{
		Published: t.Published, Delivered: t.Delivered, Duplicates: t.Duplicates, Relayed: t.Relayed, Lost: t.Lost,
		Retained: t.Retained, RetainedBytes: int64(t.RetainedBytes),
	}
}

// ownMessages reads the peers' own messages from the lane of transient ones.
type ownMessages struct {
	reader *journal.Reader // nil until the lane opens
	read   []Message       // the buffer for what it reads
}

// TimeLeft is how long a message that this node has delivered has until its time to live ends: 0 or less if that is over. It
// counts by age, and no wall clock matters. For a message without a time to live it is the longest Duration.
func (n *Node) TimeLeft(m *Message) time.Duration { return timeLeft(m, n.shell.Clock) }

func timeLeft(m *Message, clock *loop.Clock) time.Duration {
	if m.TTL == 0 {
		return math.MaxInt64
	}
	return m.TimeLeft(clock.Now())
}

// tendTransient runs after each turn. It hands the peers' own messages to onTransient.
func (v *services) tendTransient() {
	t := &v.own
	lane := v.shell.Mesh.Log().Lane()
	if lane == nil {
		return
	}
	if t.reader == nil {
		reader := lane.Delivered(true)
		own, _ := wire.ParseFilter(ownTopics + "#") // it is one
		lane.Select(&reader, []wire.Filter{own}, false)
		t.reader = &reader
	}
	t.read = lane.Read(t.reader, t.read[:0], math.MaxInt)
	for i := range t.read {
		v.onTransient(&t.read[i])
	}
	clear(t.read)
}
