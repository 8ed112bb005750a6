package mqtt

import (
	"cmp"
	"errors"
	"sync"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/send/outbox"
	"hearsay/peer/node"
)

// maxUnsynced limits the PUBACKs and PUBRECs that wait until their messages are on disk or replicated.
// At the limit, the server normally stops reading from the client.
// If the wait is for a failed disk, the server keeps reading instead, and drops the further acknowledgements.
const maxUnsynced = 4096

// acknowledgement is a PUBACK or PUBREC.
type acknowledgement struct {
	kind    packet.Type
	id      uint16
	refusal *refusal
	receipt sent // zero if nothing was published
}

// acknowledger sends PUBACK and PUBREC for a client's messages, and remembers its QoS 2 messages until PUBREL.
type acknowledger struct {
	client *client

	mu       sync.Mutex
	synced   sync.Cond
	unsynced []acknowledgement // These wait until their messages are on disk or replicated.
	syncing  bool              // A goroutine is running acknowledgeSynced.

	diskFails  bool // The acknowledgements wait for a disk that works.
	unanswered bool // Some acknowledgements were dropped while no disk worked.

	unreleased map[uint16]unreleased // by packet ID
}

func (k *acknowledger) init(c *client) {
	k.client = c
	k.synced.L = &k.mu
}

// acknowledge sends a PUBACK or PUBREC once its message is stored as durably as node.Config.Copies requires.
// Acknowledgements are sent in the order of their messages.
func (k *acknowledger) acknowledge(a *acknowledgement) {
	c := k.client
	if n := c.server.node; n.Copies() == node.Unsynced || n.Copies() == 1 && !n.Saves() {
		c.answer(&packet.Packet{Type: a.kind, ID: a.id}, a.refusal)
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	for k.syncing && len(k.unsynced) >= maxUnsynced && !k.diskFails {
		k.synced.Wait()
	}
	if len(k.unsynced) >= maxUnsynced {
		k.unanswered = true
		return
	}
	k.unsynced = append(k.unsynced, *a)
	if !k.syncing {
		k.syncing = true
		c.server.wg.Go(k.acknowledgeSynced)
	}
}

// acknowledgeSynced sends the queued acknowledgements until the queue is empty. It waits for the copies of a whole batch at a time.
func (k *acknowledger) acknowledgeSynced() {
	c := k.client
	for batch := k.takeUnsynced(); len(batch) > 0; batch = k.takeUnsynced() {
		var receipts []node.Receipt
		for i := range batch {
			receipts = batch[i].receipt.appendTo(receipts)
		}
		shortfall, final := k.awaitCopies(receipts)
		if final {
			for i := range batch {
				k.settle(batch[i].id, batch[i].receipt.head, false) // Forget the packet ID, so that a retransmission is published.
			}
			c.end(shortfall)
		}
		for i := 0; i < len(batch) && c.ctx.Err() == nil; i++ {
			a := &batch[i]
			if head := &a.receipt.head; head.Seq > 0 && !head.Transient {
				a.refusal = cmp.Or(shortfall, a.refusal)
			}
			if a.kind == packet.Pubrec && a.receipt.head.Seq > 0 {
				k.settle(a.id, a.receipt.head, a.refusal == nil)
			}
			c.answer(&packet.Packet{Type: a.kind, ID: a.id}, a.refusal)
		}
		c.out.flush(writeSize)
	}
}

// awaitCopies waits until the messages are on disk or replicated, as the node requires.
// If that fails, an MQTT 5 client gets the returned refusal as a reason code.
// Earlier MQTT versions have no reason codes, so for them awaitCopies keeps waiting while success is still possible.
// If final is true, the caller must end the connection, because a client retransmits only after it reconnects.
func (k *acknowledger) awaitCopies(receipts []node.Receipt) (_ *refusal, final bool) {
	c := k.client
	for c.ctx.Err() == nil {
		err := c.server.node.Await(c.ctx, receipts...)
		short, isShort := errors.AsType[*node.CopiesError](err)
		unsaved := errors.Is(err, node.ErrNotSaved)
		diskFails := unsaved && !errors.Is(err, outbox.ErrEvicted) && c.version != packet.V5
		unanswered := k.noteDisk(diskFails)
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
		case !isShort || short.Gone || k.full(): // With a full queue the server stops reading, and would not notice a dead client.
			return refusalOf(err), true
		}
	}
	return nil, false
}

// noteDisk records whether the disk is failing. It reports whether any acknowledgements have been dropped.
func (k *acknowledger) noteDisk(fails bool) (unanswered bool) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.diskFails = fails
	k.synced.Broadcast()
	return k.unanswered
}

func (k *acknowledger) takeUnsynced() []acknowledgement {
	k.mu.Lock()
	defer k.mu.Unlock()
	batch := k.unsynced
	k.unsynced = nil
	k.syncing = len(batch) > 0
	k.synced.Broadcast()
	return batch
}

func (k *acknowledger) full() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return len(k.unsynced) >= maxUnsynced
}
