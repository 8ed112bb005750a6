package telemetry

import (
	"sync"

	"hearsay/peer/internal/attempt"
	"hearsay/peer/plumtree"
)

// maxPublications is how many messages of each kind may follow one before its span is made. Beyond it the span lacks the client.
const maxPublications = 4096

// publishers are the MQTT clients of this peer's last messages. The zero value is empty.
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

// Accepted names the MQTT client of a message that is about to be published, for its span.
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

// clientOf returns that of a publication, or the empty string. The publishers may be nil.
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
