package sim

import (
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/send/outbox"
)

// The judge of senders that use ids, and wait for copies.

// orderTopic is what consumers read.
const orderTopic = "orders"

// order is a message with a key. Its sender outlives the peer, and sends it again after each start.
type order struct {
	post      outbox.Post
	id        outbox.ID // of the last receipt
	run       uint32    // in which that was new
	at        time.Duration
	published bool // under that ID, so other peers may have it
	batched   bool // it is retried with its batch
}

// Order sends a short text that no other message has. If keyed, the text is its id too, and it is retried at once and after
// each start of the peer. Each try waits for so many copies. What the peer refuses was never accepted.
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
	if pub.host.disk == nil { // its ids have ended with the run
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

// offer is submit for an order. A retry must not make a second message.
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
			w.judge.violateAt(h, nil, 0, "doubled", fmt.Sprintf("%s makes a second message of the id %q", h.Name, o.post.Key))
		}
		o.id = r.ID
		o.run = h.run
		o.at = w.Now()
	}
	return r, nil
}

// copiesLimit is less than a sender waits for copies that make progress.
const copiesLimit = 55 * time.Second

// judgeWait demands that a narrow line alone fails no wait for copies that enough neighbors can give.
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
		w.judge.violateAt(h, nil, 0, "impatient", fmt.Sprintf("%s gives up on the copies of %.12q after %v: %v", h.Name, o.post.Text, w.Now()-began, err))
	}
}

// judgeCopies looks into the disks at an acknowledgement, as if the power failed now. Where the publisher has none, it counts
// the peers that have had the message, or may have had it in an earlier run.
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

// hasHad reports whether the last run of the peer has delivered a message, or keeps it.
func (j *hostJudge) hasHad(id outbox.ID) bool {
	h := j.host
	k, published := h.w.Ledger.byName[id.Origin]
	if !published {
		return false
	}
	return k < len(j.heard) && j.heard[k].has(id.Seq) || h.mesh != nil && slices.Contains(j.kept(h.w.Ledger.Speakers[k]), id.Seq)
}

// mustStillHave reports whether the host's disk must still have what it has synced at a time.
func (j *hostDiskJudge) mustStillHave(at time.Duration) bool {
	h := j.host
	return !h.disk.damaged && !h.disk.failed && !j.misdated && !j.cramped() && h.w.Now()-at < h.judge.window()
}
