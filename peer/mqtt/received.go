package mqtt

import (
	"context"
	"maps"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/internal/core/wire"
	"hearsay/peer/node"
)

// secureWithin is how long a connection that ends waits for the copies of its messages of QoS 2: less than handOverWithin.
const secureWithin = 750 * time.Millisecond

// unreleased is a message of QoS 2 that was published, and whose PUBREL has not come.
type unreleased struct {
	sum       uint32
	unsafe    sent // zero once it has its copies
	inherited bool // from an earlier connection
}

// repeats reports whether a message of QoS 2 was published before. Its PUBREC then waits for the same copies as the first did.
func (k *acknowledger) repeats(p *packet.Packet) (sent, bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	u, held := k.unreleased[p.ID]
	earlier := sessions.Received{Sum: u.sum}
	if u.inherited && !earlier.Repeats(p.Dup, sessions.Checksum(p.Topic, p.Payload)) {
		delete(k.unreleased, p.ID)
		return sent{}, false
	}
	return u.unsafe, held
}

func (k *acknowledger) hold(id uint16, u unreleased) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.unreleased == nil {
		k.unreleased = map[uint16]unreleased{}
	}
	k.unreleased[id] = u
}

// settle comes before a PUBREC. One that refuses gets no PUBREL, and the client may use its ID again.
func (k *acknowledger) settle(id uint16, message node.Receipt, safe bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	switch u, held := k.unreleased[id]; {
	case !held || u.unsafe.head != message:
	case safe:
		u.unsafe = sent{}
		k.unreleased[id] = u
	default:
		delete(k.unreleased, id)
	}
}

// release takes a PUBREL, and reports whether its ID was held.
func (k *acknowledger) release(id uint16) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	_, held := k.unreleased[id]
	delete(k.unreleased, id)
	return held
}

// secureReceived waits a moment for copies that are on their way, so that any peer may acknowledge a repeat.
func (k *acknowledger) secureReceived() {
	k.mu.Lock()
	held := maps.Clone(k.unreleased)
	k.mu.Unlock()
	var receipts []node.Receipt
	for _, u := range held {
		receipts = u.unsafe.appendTo(receipts)
	}
	ctx, cancel := context.WithCancel(context.Background()) // a deadline would count as a shortfall
	defer cancel()
	defer time.AfterFunc(secureWithin, cancel).Stop()
	if k.client.server.node.Await(ctx, receipts...) != nil {
		return
	}
	for id, u := range held {
		k.settle(id, u.unsafe.head, true)
	}
}

func (k *acknowledger) savedReceived() (list []sessions.Received) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for id, u := range k.unreleased {
		saved := sessions.Received{ID: id, Sum: u.sum}
		for _, r := range u.unsafe.appendTo(nil) {
			saved.Unsafe = append(saved.Unsafe, r.ID())
		}
		list = append(list, saved)
	}
	return list
}

// inherit takes those of the previous connection. Only its publisher can wait for a message's copies, so another peer publishes
// the repeat of an unsafe one.
func (k *acknowledger) inherit(list []sessions.Received, self wire.ID) {
	for _, saved := range list {
		u := unreleased{sum: saved.Sum, inherited: true}
		for _, id := range saved.Unsafe {
			origin, seq, _ := wire.ParseMessageID(id) // a bad one is not this peer's
			u.unsafe = sent{node.Receipt{Origin: origin, Seq: seq}, u.unsafe.appendTo(nil)}
		}
		if len(saved.Unsafe) == 0 || u.unsafe.head.Origin.ID() == self {
			k.hold(saved.ID, u)
		}
	}
}
