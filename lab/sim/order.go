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
		h.orders = append(h.orders, o)
		h.place(o)
	}
	h.place(o)
}

func (h *Host) retryOrders() {
	if h.disk == nil { // its ids have ended with the run
		h.orders = nil
		h.batches = nil
	}
	for _, o := range h.orders {
		if !o.batched {
			h.place(o)
		}
	}
	for _, b := range h.batches {
		b.retry()
	}
}

func (h *Host) notePublished(key string) {
	for _, o := range h.orders {
		o.published = o.published || o.post.Key == key
	}
}

// place sends an order, and waits for its copies.
func (h *Host) place(o *order) {
	r, err := h.offer(o, true)
	if err != nil {
		return
	}
	began := h.w.Now()
	h.await(r, func(err error) {
		if err == nil {
			h.judgeCopies(o)
		}
		h.judgeWait(o, began, err)
	})
}

// offer is submit for an order. A retry must not make a second message.
func (h *Host) offer(o *order, turn bool) (outbox.Receipt, error) {
	w := h.w
	before := *o
	o.published = false
	r, err := h.submit(o.post, turn)
	if err != nil || r.ID == o.id {
		o.published = o.published || before.published
	}
	if err != nil {
		return r, err
	}
	known := before.run == h.run || before.published && w.Armed.Note("doubled", !idForgotten.grants(!h.mustStillHave(before.at)))
	if r.ID != o.id {
		if known {
			w.violateAt(h, nil, 0, "doubled", fmt.Sprintf("%s makes a second message of the id %q", h.Name, o.post.Key))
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
func (h *Host) judgeWait(o *order, began time.Duration, err error) {
	w := h.w
	if !w.narrowed {
		return
	}
	able := 1
	for _, l := range h.links {
		if far := h.neighbor(l); far != nil && l.since < began-settled && (far.disk != nil || h.disk == nil) && !far.options.Older {
			able++
		}
	}
	onlyNarrow := !w.groups && !w.ruled && w.calm.paused == 0 && w.calm.slow == 0 && w.lastFault <= began && w.cfg.Loss == 0
	armed := onlyNarrow && able >= o.post.Copies && !w.spoiled() && w.Now()-began < copiesLimit
	if w.Armed.Note("impatient", armed) && err != nil {
		w.violateAt(h, nil, 0, "impatient", fmt.Sprintf("%s gives up on the copies of %.12q after %v: %v", h.Name, o.post.Text, w.Now()-began, err))
	}
}

// judgeCopies looks into the disks at an acknowledgement, as if the power failed now. Where the publisher has none, it counts
// the peers that have had the message, or may have had it in an earlier run.
func (h *Host) judgeCopies(o *order) {
	w := h.w
	have := 0
	sound := true
	for _, x := range w.hosts {
		switch {
		case h.disk == nil && (x == h || x.disk == nil && x.run > 0 && (x.hasHad(o.id) || x.run > 1 && x.begun() > o.at)):
			have++
		case x.disk != nil && x.disk.hasSynced(o.post.Text):
			have++
		case x.disk != nil && (diskFails.grants(x.disk.damaged) || x.keepsLess() && retentionEnds.grants(x.cramped() || w.Now()-o.at > x.window())):
			sound = false
		}
	}
	if w.Armed.Note("copies", sound && !w.cramped() && w.Now()-o.at < w.window()) && have < o.post.Copies {
		w.violateAt(h, nil, 0, "copies", fmt.Sprintf("%s acknowledges %d copies of %.12q, and there are %d", h.Name, o.post.Copies, o.post.Text, have))
	}
}

// hasHad reports whether the last run of the peer has delivered a message, or keeps it.
func (h *Host) hasHad(id outbox.ID) bool {
	k, published := h.w.Ledger.byName[id.Origin]
	if !published {
		return false
	}
	return k < len(h.heard) && h.heard[k].has(id.Seq) || h.mesh != nil && slices.Contains(h.kept(h.w.Ledger.Speakers[k]), id.Seq)
}

// mustStillHave reports whether the host's disk must still have what it has synced at a time.
func (h *Host) mustStillHave(at time.Duration) bool {
	return !h.disk.damaged && !h.disk.failed && !h.misdated && !h.cramped() && h.w.Now()-at < h.window()
}
