package sim

import (
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/send/outbox"
)

// This file simulates and checks senders that retry with deduplication ids, and that wait until a message is replicated
// to a given number of peers.

// orderTopic is the topic that Host.Consume reads.
const orderTopic = "orders"

// order is a message with a key (a sender's id). Its sender survives restarts of the peer, and sends the message again
// after each one.
type order struct {
	post      outbox.Post
	id        outbox.ID // The message ID in the last receipt.
	run       uint32    // The run that assigned id.
	at        time.Duration
	published bool // The message was published under id, so other peers may have it.
	batched   bool // The message is retried as part of its batch.
}

// Order sends a short text, which must be unique. If keyed is true, the text is also the message's id, and the message
// is retried immediately and after each restart of the peer. Each attempt waits for the given number of copies. A
// message that the peer refuses counts as never accepted.
func (h *Host) Order(text []byte, keyed bool, copies int) {
	o := &order{post: outbox.Post{Topic: orderTopic, Text: text, Copies: copies}}
	if keyed {
		o.post.Key = string(text)
		h.publisher.orders = append(h.publisher.orders, o)
		h.publisher.place(o)
	}
	h.publisher.place(o)
}

func (pub *hostPublisher) retryOrders() {
	if pub.host.disk == nil { // Without a disk, the peer forgets its ids when a run ends.
		pub.orders = nil
		pub.batches = nil
	}
	for _, o := range pub.orders {
		if !o.batched {
			pub.place(o)
		}
	}
	for _, b := range pub.batches {
		b.retry()
	}
}

func (pub *hostPublisher) notePublished(key string) {
	for _, o := range pub.orders {
		o.published = o.published || o.post.Key == key
	}
}

// place sends an order, and waits for its copies.
func (pub *hostPublisher) place(o *order) {
	h := pub.host
	r, err := pub.offer(o, true)
	if err != nil {
		return
	}
	began := h.w.Now()
	pub.await(r, func(err error) {
		if err == nil {
			h.judge.waits.judgeCopies(o)
		}
		h.judge.waits.judgeWait(o, began, err)
	})
}

// offer submits an order, and checks that a retry does not publish a duplicate.
func (pub *hostPublisher) offer(o *order, turn bool) (outbox.Receipt, error) {
	h := pub.host
	w := h.w
	before := *o
	o.published = false
	r, err := pub.submit(o.post, turn)
	if err != nil || r.ID == o.id {
		o.published = o.published || before.published
	}
	if err != nil {
		return r, err
	}
	known := before.run == h.run || before.published && w.Armed.Note("doubled", !idForgotten.grants(!h.judge.disk.mustStillHave(before.at)))
	if r.ID != o.id {
		if known {
			w.judge.violateAt(h, nil, 0, "doubled", fmt.Sprintf("%s published a second message for the idempotency key %q", h.Name, o.post.Key))
		}
		o.id = r.ID
		o.run = h.run
		o.at = w.Now()
	}
	return r, nil
}

// copiesLimit is slightly less than how long a sender waits for replication that is slow but making progress.
const copiesLimit = 55 * time.Second

// judgeWait checks that low bandwidth alone does not fail a wait for copies, if the peer has enough neighbors to store
// them.
func (j *hostWaitJudge) judgeWait(o *order, began time.Duration, err error) {
	h := j.host
	w := h.w
	if !w.narrowed {
		return
	}
	able := 1
	for _, l := range h.links {
		if far := h.judge.neighbor(l); far != nil && l.since < began-settled && (far.disk != nil || h.disk == nil) && !far.options.Older {
			able++
		}
	}
	onlyNarrow := !w.groups && !w.ruled && w.judge.calm.paused == 0 && w.judge.calm.slow == 0 && w.judge.lastFault <= began && w.cfg.Loss == 0
	armed := onlyNarrow && able >= o.post.Copies && !w.judge.disks.spoiled() && w.Now()-began < copiesLimit
	if w.Armed.Note("impatient", armed) && err != nil {
		w.judge.violateAt(h, nil, 0, "impatient", fmt.Sprintf("%s stopped waiting for the replication of %.12q after only %v: %v", h.Name, o.post.Text, w.Now()-began, err))
	}
}

// judgeCopies is called when a sender is told that its message has the requested number of copies. It counts the disks
// on which the message would survive a power cut now. If the publisher has no disk, copies in memory count too. A
// diskless peer counts if it has had the message, or may have had it before a restart.
func (j *hostWaitJudge) judgeCopies(o *order) {
	h := j.host
	w := h.w
	have := 0
	sound := true
	for _, x := range w.hosts {
		switch {
		case h.disk == nil && (x == h || x.disk == nil && x.run > 0 && (x.judge.hasHad(o.id) || x.run > 1 && x.judge.begun() > o.at)):
			have++
		case x.disk != nil && x.disk.hasSynced(o.post.Text):
			have++
		case x.disk != nil && (diskFails.grants(x.disk.damaged) || x.judge.keepsLess() && retentionEnds.grants(x.judge.disk.cramped() || w.Now()-o.at > x.judge.window())):
			sound = false
		}
	}
	if w.Armed.Note("copies", sound && !w.judge.disks.cramped() && w.Now()-o.at < w.judge.window()) && have < o.post.Copies {
		w.judge.violateAt(h, nil, 0, "copies", fmt.Sprintf("%s acknowledges %d copies of %.12q, and there are %d", h.Name, o.post.Copies, o.post.Text, have))
	}
}

// hasHad reports whether the peer's latest run has delivered or retains the message.
func (j *hostJudge) hasHad(id outbox.ID) bool {
	h := j.host
	k, published := h.w.Ledger.byName[id.Origin]
	if !published {
		return false
	}
	return k < len(j.heard) && j.heard[k].has(id.Seq) || h.mesh != nil && slices.Contains(j.kept(h.w.Ledger.Speakers[k]), id.Seq)
}

// mustStillHave reports whether the host's disk must still have a message that it synced at the given time.
func (j *hostDiskJudge) mustStillHave(at time.Duration) bool {
	h := j.host
	return !h.disk.damaged && !h.disk.failed && !j.misdated && !j.cramped() && h.w.Now()-at < h.judge.window()
}
