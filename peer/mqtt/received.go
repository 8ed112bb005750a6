package mqtt

import (
	"context"
	"maps"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/internal/core/wire"
	"hearsay/peer/mqtt/internal/gate"
	"hearsay/peer/node"
)

// secureWithin is how long a closing connection waits until its QoS 2 messages are on disk or replicated.
// It is shorter than handOverWithin, so that the session is saved while the client's next peer still waits for it.
const secureWithin = 750 * time.Millisecond

// unreleased is a QoS 2 message that has been published, and whose PUBREL has not arrived.
type unreleased struct {
	sum       uint32
	unsafe    gate.Sent // the message's receipts; zero once the message is on disk or replicated as required
	inherited bool      // An earlier connection received the message.
}

// repeats reports whether p retransmits a QoS 2 message that is already published.
// It returns the receipts of the original, so that the new PUBREC also waits until the original is stored.
func (k *acknowledger) repeats(p *packet.Packet) (gate.Sent, bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	u, held := k.unreleased[p.ID]
	earlier := sessions.Received{Sum: u.sum}
	if u.inherited && !earlier.Repeats(p.Dup, sessions.Checksum(p.Topic, p.Payload)) {
		delete(k.unreleased, p.ID)
		return gate.Sent{}, false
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

// settle records whether the QoS 2 message with the packet ID id was stored durably (safe). Call it before sending PUBREC.
// If the message is not safe, settle forgets the packet ID: a PUBREC with an error gets no PUBREL, and the client may reuse the ID.
func (k *acknowledger) settle(id uint16, message node.Receipt, safe bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	switch u, held := k.unreleased[id]; {
	case !held || u.unsafe.Head != message:
	case safe:
		u.unsafe = gate.Sent{}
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

// secureReceived waits up to secureWithin until the QoS 2 messages that await PUBREL are on disk or replicated.
// After that, the client's next peer can acknowledge a retransmission without publishing the message again.
func (k *acknowledger) secureReceived() {
	k.mu.Lock()
	held := maps.Clone(k.unreleased)
	k.mu.Unlock()
	var receipts []node.Receipt
	for _, u := range held {
		receipts = u.unsafe.AppendTo(receipts)
	}
	// Use cancellation instead of a deadline. Await would count an expired deadline as a replication failure, and warn of it.
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	defer time.AfterFunc(secureWithin, cancel).Stop()
	if k.client.server.gate.Node.Await(ctx, receipts...) != nil {
		return
	}
	for id, u := range held {
		k.settle(id, u.unsafe.Head, true)
	}
}

func (k *acknowledger) savedReceived() (list []sessions.Received) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for id, u := range k.unreleased {
		saved := sessions.Received{ID: id, Sum: u.sum}
		for _, r := range u.unsafe.AppendTo(nil) {
			saved.Unsafe = append(saved.Unsafe, r.ID())
		}
		list = append(list, saved)
	}
	return list
}

// inherit restores the QoS 2 messages for which the previous connection still awaited PUBREL.
// It skips a message that another peer published and that was not stored durably yet, because only that peer can wait for that.
// When the client retransmits such a message, it is published again.
func (k *acknowledger) inherit(list []sessions.Received, self wire.ID) {
	for _, saved := range list {
		u := unreleased{sum: saved.Sum, inherited: true}
		for _, id := range saved.Unsafe {
			origin, seq, _ := wire.ParseMessageID(id) // With an invalid ID, the message counts as published by another peer.
			u.unsafe = gate.Sent{Head: node.Receipt{Origin: origin, Seq: seq}, Parts: u.unsafe.AppendTo(nil)}
		}
		if len(saved.Unsafe) == 0 || u.unsafe.Head.Origin.ID() == self {
			k.hold(saved.ID, u)
		}
	}
}
