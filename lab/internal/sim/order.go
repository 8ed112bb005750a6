package sim

import (
	"hearsay/internal/core/send/outbox"
	"hearsay/lab/internal/sim/internal/judge"
)

// This file simulates senders that retry with deduplication ids, and that wait until a message is replicated
// to a given number of peers.

// orderTopic is the topic that Host.Consume reads.
const orderTopic = "orders"

// order is a message with a key (a sender's id). Its sender survives restarts of the peer, and sends the message again
// after each one.
type order struct {
	post    outbox.Post
	batched bool // The message is retried as part of its batch.
	judge   *judge.Order
}

// Order sends a short text, which must be unique. If keyed is true, the text is also the message's id, and the message
// is retried immediately and after each restart of the peer. Each attempt waits for the given number of copies. A
// message that the peer refuses counts as never accepted.
func (h *Host) Order(text []byte, keyed bool, copies int) {
	o := &order{post: outbox.Post{Topic: orderTopic, Text: text, Copies: copies}}
	if keyed {
		o.post.Key = string(text)
	}
	o.judge = h.judge.NewOrder(o.post)
	if keyed {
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
		if o.post.Key == key {
			o.judge.NotePublished()
		}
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
	pub.await(r, func(err error) { o.judge.NoteAnswer(began, err) })
}

// offer submits an order.
func (pub *hostPublisher) offer(o *order, turn bool) (outbox.Receipt, error) {
	offer := o.judge.NoteOffer()
	r, err := pub.submit(o.post, turn)
	offer.NoteReceipt(r.ID, err)
	return r, err
}
