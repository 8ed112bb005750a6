package telemetry

import (
	"sync"

	"hearsay/internal/core/plumtree"
	"hearsay/internal/tracelabel"
	"hearsay/peer/internal/diag/attempt"
)

// maxPublications is for how many recent messages the peer remembers which MQTT client published
// them. Transient and other messages each have this many entries. If an entry is overwritten before
// its message's span is built, that span has no client ID.
const maxPublications = 4096

// publishers records who published each of this peer's recent messages, for that message's span. The zero value
// is ready to use.
type publishers struct {
	mu    sync.Mutex
	slots []publisher
}

// publisher says who has sent one message: an MQTT client, or a sender whose traces get a title.
type publisher struct {
	attempt.Publication
	sender tracelabel.Sender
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
	if t != nil && t.traces {
		t.publishers.put(publisher{Publication: m})
	}
}

func (p *publishers) label(m tracelabel.Message) {
	p.put(publisher{attempt.Publication{Origin: m.Origin, Seq: m.Seq, Transient: m.Transient}, m.Sender})
}

func (p *publishers) put(m publisher) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.slots == nil {
		p.slots = make([]publisher, 2*maxPublications)
	}
	p.slots[slotOf(m.Seq, m.Transient)] = m
}

// of returns who published the message of e, or zero if that is not known. p may be nil.
func (p *publishers) of(e *plumtree.Event) publisher {
	if p == nil {
		return publisher{}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if i := slotOf(e.Seq, e.Transient); p.slots != nil && p.slots[i].Seq == e.Seq && p.slots[i].Origin == e.Origin {
		return p.slots[i]
	}
	return publisher{}
}
