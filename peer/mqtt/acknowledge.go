package mqtt

import (
	"cmp"
	"errors"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/send/outbox"
	"hearsay/peer/node"
)

// maxUnsynced bounds the acknowledgements that wait for their copies. At the limit the server stops reading from that client.
// While no disk works it reads on, and leaves the further ones unanswered.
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
	for in.syncing && len(in.unsynced) >= maxUnsynced && !in.diskFails {
		in.synced.Wait()
	}
	if len(in.unsynced) >= maxUnsynced {
		in.unanswered = true
		return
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
			receipts = batch[i].receipt.appendTo(receipts)
		}
		shortfall, final := c.awaitCopies(receipts)
		if final {
			for i := range batch {
				c.inbound.settle(batch[i].id, batch[i].receipt.head, false) // so that a repeat is published
			}
			c.end(shortfall)
		}
		for i := 0; i < len(batch) && c.ctx.Err() == nil; i++ {
			a := &batch[i]
			if head := &a.receipt.head; head.Seq > 0 && !head.Transient {
				a.refusal = cmp.Or(shortfall, a.refusal)
			}
			if a.kind == packet.Pubrec && a.receipt.head.Seq > 0 {
				c.inbound.settle(a.id, a.receipt.head, a.refusal == nil)
			}
			c.answer(&packet.Packet{Type: a.kind, ID: a.id}, a.refusal)
		}
		c.out.flush(writeSize)
	}
}

// awaitCopies returns what an MQTT 5 client is told if there are too few. An older client cannot be told, so it waits as long as
// more can come. After a final refusal, only a new connection has it send the messages again.
func (c *client) awaitCopies(receipts []node.Receipt) (_ *refusal, final bool) {
	for c.ctx.Err() == nil {
		err := c.server.node.Await(c.ctx, receipts...)
		short, isShort := errors.AsType[*node.CopiesError](err)
		unsaved := errors.Is(err, node.ErrNotSaved)
		diskFails := unsaved && !errors.Is(err, outbox.ErrEvicted) && c.version != packet.V5
		unanswered := c.inbound.noteDisk(diskFails)
		switch {
		case err == nil && unanswered:
			return errUnanswered, true
		case err == nil || c.ctx.Err() != nil:
			return nil, false
		case (isShort || unsaved) && c.version == packet.V5:
			r := refusalOf(err)
			c.refused(r)
			return r, false
		case diskFails:
			c.refused(refuse(causeUnavailable, 0, "messages are delivered, and their acknowledgements wait for a disk: %v", err))
			sleep(c.ctx, tick)
		case !isShort || short.Gone || c.inbound.full(): // a client that is not read could die unnoticed
			return refusalOf(err), true
		}
	}
	return nil, false
}

// noteDisk reports whether messages were left unanswered.
func (in *inbound) noteDisk(fails bool) (unanswered bool) {
	in.mu.Lock()
	defer in.mu.Unlock()
	in.diskFails = fails
	in.synced.Broadcast()
	return in.unanswered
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
