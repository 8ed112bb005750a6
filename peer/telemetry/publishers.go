package telemetry

import (
	"sync"

	"hearsay/internal/core/plumtree"
	"hearsay/peer/internal/diag/attempt"
)

// maxPublications is for how many recent messages the peer remembers which MQTT client published
// them. Transient and other messages each have this many entries. If an entry is overwritten before
// its message's span is built, that span has no client ID.
const maxPublications = 4096

// publishers records which MQTT client published each of this peer's recent messages, for that message's span. The zero value
// is ready to use.
type publishers struct {
	mu    sync.Mutex
	slots []attempt.Publication
}

func slotOf(seq uint64, transient bool) uint64 {
	if transient {
		return maxPublications + seq%maxPublications
	}
	return seq % maxPublications
}

// Accepted records which MQTT client sent a message that is about to be published. The client ID is added to the message's
// span.
func (t *Telemetry) Accepted(m attempt.Publication) {
	if t == nil || !t.traces {
		return
	}
	p := &t.publishers
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.slots == nil {
		p.slots = make([]attempt.Publication, 2*maxPublications)
	}
	p.slots[slotOf(m.Seq, m.Transient)] = m
}

// clientOf returns the ID of the MQTT client that published the message of e, or "" if none is known. p may be nil.
func (p *publishers) clientOf(e *plumtree.Event) string {
	if p == nil {
		return ""
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if i := slotOf(e.Seq, e.Transient); p.slots != nil && p.slots[i].Seq == e.Seq && p.slots[i].Origin == e.Origin {
		return p.slots[i].ClientID
	}
	return ""
}
