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

// secureWithin is how long a closing connection waits for the copies of its QoS 2 messages. It is shorter than handOverWithin.
const secureWithin = 750 * time.Millisecond

// unreleased is a QoS 2 message that has been published, and whose PUBREL has not arrived.
type unreleased struct {
	sum       uint32
	unsafe    sent // the message's receipts; zero once it has enough copies
	inherited bool // An earlier connection received the message.
}

// repeats reports whether p retransmits a QoS 2 message that is already published. It returns the receipts of the original, so that
// the new PUBREC waits for the same copies.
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

// settle records whether a QoS 2 message has got enough copies. Call it before sending PUBREC. If the message is not safe, its packet
// ID is forgotten: a PUBREC with an error gets no PUBREL, and the client may reuse the ID.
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

// release forgets a packet ID after its PUBREL, and reports whether the ID was known.
func (k *acknowledger) release(id uint16) bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	_, held := k.unreleased[id]
	delete(k.unreleased, id)
	return held
}

// secureReceived waits up to secureWithin for the copies of the unreleased QoS 2 messages. Once a message has its copies, any peer can
// acknowledge a retransmission without publishing it again.
func (k *acknowledger) secureReceived() {
	k.mu.Lock()
	held := maps.Clone(k.unreleased)
	k.mu.Unlock()
	var receipts []node.Receipt
	for _, u := range held {
		receipts = u.unsafe.appendTo(receipts)
	}
	ctx, cancel := context.WithCancel(context.Background()) // Await would count an expired deadline as a lack of copies, so cancel instead.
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

// inherit restores the unreleased QoS 2 messages of the previous connection. Only the peer that published a message can wait for its
// copies. So a message of another peer that still lacks copies is forgotten, and its retransmission is published again.
func (k *acknowledger) inherit(list []sessions.Received, self wire.ID) {
	for _, saved := range list {
		u := unreleased{sum: saved.Sum, inherited: true}
		for _, id := range saved.Unsafe {
			origin, seq, _ := wire.ParseMessageID(id) // An invalid ID counts as another peer's.
			u.unsafe = sent{node.Receipt{Origin: origin, Seq: seq}, u.unsafe.appendTo(nil)}
		}
		if len(saved.Unsafe) == 0 || u.unsafe.head.Origin.ID() == self {
			k.hold(saved.ID, u)
		}
	}
}
