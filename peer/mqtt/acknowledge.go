package mqtt

import (
	"errors"
	"maps"
	"slices"

	"hearsay/peer/mqtt/internal/packet"
	"hearsay/peer/node"
)

// maxUnsynced bounds the acknowledgements that wait for their copies. At the limit the server stops reading from that client.
const maxUnsynced = 4096

// acknowledgement is a PUBACK or PUBREC.
type acknowledgement struct {
	kind    packet.Type
	id      uint16
	refusal *refusal
	receipt sent // zero if nothing was published
}

// acknowledge answers a message once it has the node's number of copies. Answers keep their order.
func (c *client) acknowledge(a *acknowledgement) {
	if n := c.server.node; n.Copies() == node.Unsynced || n.Copies() == 1 && !n.Saves() {
		c.answer(&packet.Packet{Type: a.kind, ID: a.id}, a.refusal)
		return
	}
	in := &c.inbound
	in.mu.Lock()
	defer in.mu.Unlock()
	for in.syncing && len(in.unsynced) >= maxUnsynced {
		in.synced.Wait()
	}
	in.unsynced = append(in.unsynced, *a)
	if !in.syncing {
		in.syncing = true
		c.server.wg.Go(c.acknowledgeSynced)
	}
}

// acknowledgeSynced answers until none waits. One wait serves all that have come meanwhile.
func (c *client) acknowledgeSynced() {
	for batch := c.inbound.takeUnsynced(); len(batch) > 0; batch = c.inbound.takeUnsynced() {
		var receipts []node.Receipt
		for i := range batch {
			if r := &batch[i].receipt; r.head.Seq > 0 {
				receipts = append(append(receipts, r.parts...), r.head)
			}
		}
		shortfall := c.awaitCopies(receipts)
		for i := 0; i < len(batch) && c.ctx.Err() == nil; i++ {
			a := &batch[i]
			if head := &a.receipt.head; head.Seq > 0 && !head.Transient {
				a.refusal = shortfall
			}
			if a.kind == packet.Pubrec && a.receipt.head.Seq > 0 {
				c.inbound.settle(a.id, a.refusal == nil)
			}
			c.answer(&packet.Packet{Type: a.kind, ID: a.id}, a.refusal)
		}
		c.out.flush(writeSize)
	}
}

// awaitCopies returns what an MQTT 5 client is told if there are too few. An older client cannot be told, so it waits as long as
// more can come. Any other failure ends the connection.
func (c *client) awaitCopies(receipts []node.Receipt) *refusal {
	for c.ctx.Err() == nil {
		err := c.server.node.Await(c.ctx, receipts...)
		short, isShort := errors.AsType[*node.CopiesError](err)
		switch {
		case err == nil || c.ctx.Err() != nil:
			return nil
		case isShort && c.version == packet.V5:
			r := refusalOf(err)
			c.refused(r)
			return r
		case !isShort || short.Gone || c.inbound.full(): // a client that is not read could die unnoticed
			c.end(refusalOf(err))
			return nil
		}
	}
	return nil
}

func (in *inbound) takeUnsynced() []acknowledgement {
	in.mu.Lock()
	defer in.mu.Unlock()
	batch := in.unsynced
	in.unsynced = nil
	in.syncing = len(batch) > 0
	in.synced.Broadcast()
	return batch
}

func (in *inbound) full() bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	return len(in.unsynced) >= maxUnsynced
}

// hold notes a message of QoS 2 until its PUBREL. It is safe unless it waits for neighbors.
func (in *inbound) hold(id uint16, safe bool) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.unreleased == nil {
		in.unreleased = map[uint16]bool{}
	}
	in.unreleased[id] = in.unreleased[id] || safe
}

func (in *inbound) holds(id uint16) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	_, held := in.unreleased[id]
	return held
}

// settle comes before a PUBREC. One that refuses gets no PUBREL, and the client may use its ID again.
func (in *inbound) settle(id uint16, acknowledged bool) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if _, held := in.unreleased[id]; held && acknowledged {
		in.unreleased[id] = true
	} else {
		delete(in.unreleased, id)
	}
}

// release takes a PUBREL, and reports whether its ID was held.
func (in *inbound) release(id uint16) bool {
	in.mu.Lock()
	defer in.mu.Unlock()
	_, held := in.unreleased[id]
	delete(in.unreleased, id)
	return held
}

// safeUnreleased lists the IDs that the next connection may acknowledge without publishing. The others may lack copies.
func (in *inbound) safeUnreleased() []uint16 {
	in.mu.Lock()
	defer in.mu.Unlock()
	return slices.DeleteFunc(slices.Sorted(maps.Keys(in.unreleased)), func(id uint16) bool { return !in.unreleased[id] })
}
