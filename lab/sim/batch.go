package sim

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/internal/core/send/outbox"
)

// A sender that waits for the copies of several messages at once, as SendAll and imports do in package node.

const (
	// batchTextBytes is the size of a message. It has room for what makes its text unique.
	batchTextBytes = 48
	// batchTopics is how many topics the values of all batches share, so that they replace each other.
	batchTopics = 3
	// maxDelays is how often a message is put off: enough for several syncs, or for a table to load. Then it is left out.
	maxDelays = 50
	// tableRetry is how soon a value is offered again to a peer that waits for those of the mesh.
	tableRetry = 100 * time.Millisecond
)

// batch is a sender that outlives the peer.
type batch struct {
	host   *Host
	number int // among the host's batches
	rng    *rand.Rand
	over   func() bool
	copies int      // the most that a message asks for
	bulk   bool     // it is an import, so each message has an id
	drawn  int      // messages so far
	keyed  []*order // those with an id
}

// attempt is the messages of a batch that one run of the peer gets, and answers at once.
type attempt struct {
	*batch
	unsent   []*order
	every    time.Duration
	delays   int // of the first unsent message
	accepted []*order
	receipts []outbox.Receipt // one for each accepted message
}

// Batch sends so many messages, and then waits for all at once. They are a random mix of events and values, with and without ids.
// One asks for so many copies, and the others for at most as many. With a pause of 0 the peer gets no turn between them.
//
// After each start of a peer with a disk, those with ids are sent again among new ones. So one wait covers several runs of the peer.
// Nothing is sent once over is true. The judge of values must be off, since it knows none that only a disk had.
func (h *Host) Batch(count int, every time.Duration, copies int, over func() bool) {
	if !h.running() || h.stopping {
		return
	}
	b := &batch{host: h, number: len(h.publisher.batches), over: over, copies: copies}
	b.rng = rand.New(rand.NewPCG(h.w.cfg.Seed+uint64(h.w.now), 0x6261746368<<24|uint64(h.Number)<<8+uint64(b.number)))
	b.bulk = b.rng.IntN(3) == 0
	h.publisher.batches = append(h.publisher.batches, b)
	a := &attempt{batch: b, every: every}
	most := b.rng.IntN(count)
	for i := range count {
		a.unsent = append(a.unsent, b.draw(i == most))
	}
	a.send()
}

// draw makes a new message. With most, it asks for all the copies of the batch.
func (b *batch) draw(most bool) *order {
	h := b.host
	b.drawn++
	text := Text(batchTextBytes, "b%d.%d.%d.%d;", h.Number, h.run, b.number, b.drawn)
	o := &order{post: outbox.Post{Topic: orderTopic, Text: text, Copies: b.copies, Bulk: b.bulk}, batched: true}
	if !most {
		o.post.Copies = b.rng.IntN(b.copies + 1)
	}
	if o.post.Copies == 0 {
		o.post.Copies = outbox.Unsynced
	}
	// Beside an older peer, values are published again for ever, so the mesh would never come to rest.
	anyOlder := slices.ContainsFunc(h.w.hosts, func(x *Host) bool { return x.options.Older })
	if b.rng.IntN(4) == 0 && !anyOlder {
		o.post.Topic = fmt.Sprint("stock/", b.rng.IntN(batchTopics))
		o.post.Keep = true
	}
	if b.bulk || b.rng.IntN(2) == 0 {
		o.post.Key = string(text)
		b.keyed = append(b.keyed, o)
		h.publisher.orders = append(h.publisher.orders, o)
	}
	return o
}

// retry sends the messages with ids again, with up to two new ones at any place.
func (b *batch) retry() {
	a := &attempt{batch: b, unsent: slices.Clone(b.keyed)}
	for range b.rng.IntN(3) {
		at := b.rng.IntN(len(a.unsent) + 1)
		a.unsent = slices.Insert(a.unsent, at, b.draw(false))
	}
	a.send()
}

// send has the peer accept what is due, and waits for the copies after the last message. What the peer refuses is left out.
func (a *attempt) send() {
	h := a.host
	if !h.running() || h.stopping || a.over() {
		return
	}
	var pause time.Duration
	for len(a.unsent) > 0 && pause == 0 {
		pause = a.offerNext()
	}
	h.publisher.publishQueued()
	h.perform()
	switch {
	case len(a.unsent) > 0:
		h.after(pause, a.send)
	case h.running():
		h.publisher.awaitAll(a.receipts, a.judge)
	}
}

// offerNext offers the first unsent message, and returns the pause before the next offer.
func (a *attempt) offerNext() time.Duration {
	o := a.unsent[0]
	r, err := a.host.publisher.offer(o, false)
	switch {
	case a.delays == maxDelays:
	case errors.Is(err, outbox.ErrBusy):
		a.delays++
		return outbox.RetryEvery
	case errors.Is(err, ErrValuesUnknown):
		a.delays++
		return tableRetry
	}
	a.delays = 0
	a.unsent = a.unsent[1:]
	if err == nil {
		a.accepted = append(a.accepted, o)
		a.receipts = append(a.receipts, r)
	}
	return a.every
}

// judge demands that an acknowledgement gives each message the copies that it has asked for.
func (a *attempt) judge(err error) {
	if err != nil {
		return
	}
	h := a.host
	for i, o := range a.accepted {
		// A line that an earlier import has published needs no copies once it has left its publisher's log.
		mayBeGone := a.receipts[i].Repeated && h.disk != nil && !h.judge.disk.mustStillHave(o.at)
		if o.post.Copies != outbox.Unsynced && !mayBeGone {
			h.judge.waits.judgeCopies(o)
		}
	}
}
