package judge

import (
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/send/outbox"
)

// This file checks senders that retry with deduplication ids, and that wait until a message is replicated to a given
// number of peers.

// Order is the judge's record of a message that its sender may send several times, also after a restart of the peer.
type Order struct {
	host      *Host
	post      outbox.Post
	id        outbox.ID // The message ID in the last receipt.
	run       uint32    // The run that assigned id.
	at        time.Duration
	published bool // The message was published under id, so other peers may have it.
}

// NewOrder records a message that a program at the host will send.
func (h *Host) NewOrder(post outbox.Post) *Order { return &Order{host: h, post: post} }

// NotePublished records that the peer has published a message with the order's key.
func (o *Order) NotePublished() { o.published = true }

// Offer is one attempt to submit an order to the peer.
type Offer struct {
	order  *Order
	before Order
}

// NoteOffer records that the order is about to be submitted.
func (o *Order) NoteOffer() Offer {
	offer := Offer{order: o, before: *o}
	o.published = false
	return offer
}

// NoteReceipt records the peer's answer to an offer, and checks that a retry does not publish a duplicate.
func (f Offer) NoteReceipt(id outbox.ID, err error) {
	o, before := f.order, &f.before
	h := o.host
	w := h.w
	if err != nil || id == o.id {
		o.published = o.published || before.published
	}
	if err != nil {
		return
	}
	known := before.run == h.run || before.published && w.armed.Note("doubled", !idForgotten.grants(!h.disk.mustStillHave(before.at)))
	if id != o.id {
		if known {
			w.violateAt(h, nil, 0, "doubled", fmt.Sprintf("%s published a second message for the idempotency key %q", h.Name, o.post.Key))
		}
		o.id = id
		o.run = h.run
		o.at = w.now
	}
}

// NoteAnswer checks the result of a wait for the order's copies, which began at the given time.
func (o *Order) NoteAnswer(began time.Duration, err error) {
	if err == nil {
		o.host.waits.judgeCopies(o)
	}
	o.host.waits.judgeWait(o, began, err)
}

// NoteBatchAcknowledged checks that the order has the copies that it requested, once its batch is acknowledged. The
// argument repeated says whether the peer took the order for a retry.
func (o *Order) NoteBatchAcknowledged(repeated bool) {
	h := o.host
	// A retry is deduplicated against the original message. If the publisher's log may have dropped the original by
	// now, no copies are required.
	mayBeGone := repeated && h.folder != nil && !h.disk.mustStillHave(o.at)
	if o.post.Copies != outbox.Unsynced && !mayBeGone {
		h.waits.judgeCopies(o)
	}
}

// copiesLimit is slightly less than how long a sender waits for replication that is slow but making progress.
const copiesLimit = 55 * time.Second

// judgeWait checks that low bandwidth alone does not fail a wait for copies, if the peer has enough neighbors to store
// them.
func (j *hostWaitJudge) judgeWait(o *Order, began time.Duration, err error) {
	h := j.host
	w := h.w
	if !w.network.Narrowed {
		return
	}
	able := 1
	for _, l := range h.links {
		if far := h.neighbor(l); far != nil && l.since < began-settled && (far.folder != nil || h.folder == nil) {
			able++
		}
	}
	onlyNarrow := !w.network.Partitioned && !w.network.Spoiled && w.calm.paused == 0 && w.calm.slow == 0 && w.lastFault <= began && w.cfg.Loss == 0
	armed := onlyNarrow && able >= o.post.Copies && !w.disks.spoiled() && w.now-began < copiesLimit
	if w.armed.Note("impatient", armed) && err != nil {
		w.violateAt(h, nil, 0, "impatient", fmt.Sprintf("%s stopped waiting for the replication of %.12q after only %v: %v", h.Name, o.post.Text, w.now-began, err))
	}
}

// judgeCopies is called when a sender is told that its message has the requested number of copies. It counts the disks
// on which the message would survive a power cut now. If the publisher has no disk, copies in memory count too. A
// diskless peer counts if it has had the message, or may have had it before a restart.
func (j *hostWaitJudge) judgeCopies(o *Order) {
	h := j.host
	w := h.w
	have := 0
	sound := true
	for _, x := range w.hosts {
		switch {
		case h.folder == nil && (x == h || x.folder == nil && x.run > 0 && (x.hasHad(o.id) || x.run > 1 && x.begun() > o.at)):
			have++
		case x.folder != nil && x.folder.HasSynced(o.post.Text):
			have++
		case x.folder != nil && (diskFails.grants(x.folder.Faults().Damaged) || x.keepsLess() && retentionEnds.grants(x.disk.cramped() || w.now-o.at > x.window())):
			sound = false
		}
	}
	if w.armed.Note("copies", sound && !w.disks.cramped() && w.now-o.at < w.window()) && have < o.post.Copies {
		w.violateAt(h, nil, 0, "copies", fmt.Sprintf("%s acknowledges %d copies of %.12q, and there are %d", h.Name, o.post.Copies, o.post.Text, have))
	}
}

// hasHad reports whether the peer's latest run has delivered or retains the message.
func (h *Host) hasHad(id outbox.ID) bool {
	k, published := h.w.Ledger.byName[id.Origin]
	if !published {
		return false
	}
	return k < len(h.heard) && h.heard[k].has(id.Seq) || h.peer != nil && slices.Contains(h.kept(h.w.Ledger.Speakers[k]), id.Seq)
}

// mustStillHave reports whether the host's disk must still have a message that it synced at the given time.
func (j *hostDiskJudge) mustStillHave(at time.Duration) bool {
	h := j.host
	return !h.folder.Faults().Damaged && !h.folder.Faults().Failed && !j.misdated && !j.cramped() && h.w.now-at < h.window()
}
