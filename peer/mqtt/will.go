package mqtt

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"hearsay/internal/core/mqtt/dating"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/internal/core/mqtt/wills"
	"hearsay/internal/core/send/outbox"
	"hearsay/peer/node"
)

const (
	// maxWill limits the size of a will with its topic and properties, because every peer stores the will. A client with a larger will
	// is refused. A larger birth message is published, but is not stored in the will's record.
	maxWill = 4000
	// maxDelayedWills limits the wills that wait for their Will Delay, because each one holds a presence token. A further will is
	// published immediately.
	maxDelayedWills = 400
)

// will manages the Will Message of one connection, and the record that tells other peers about it.
type will struct {
	client *client

	superseded context.Context // ends with context.Canceled if the will is cancelled, or with another cause if it is due now
	supersede  context.CancelCauseFunc

	record  *wills.Record             // nil if the client has no will
	unsaved atomic.Bool               // The record in the table is out of date.
	dueAt   atomic.Pointer[time.Time] // nil until the Will Delay starts

	lock  chan struct{} // held while the client's message or will is published; guards the fields below
	slot  string        // the topic of the will's record; empty until open assigns one
	ended bool
	last  [outbox.Lanes]node.Receipt // the client's last message in each lane
}

func (w *will) init(c *client) {
	w.client = c
	w.superseded, w.supersede = context.WithCancelCause(context.Background())
	w.lock = make(chan struct{}, 1)
}

// accept validates the will from CONNECT, and keeps it. p is nil if there is no will. A will that the client may not publish is
// dropped, as in Mosquitto.
func (w *will) accept(p *packet.Packet) error {
	if p == nil {
		return nil
	}
	if err := checkProperties(p); err != nil {
		return err
	}
	if r := w.client.checkTopic(p.Topic); r != nil && r.cause != causeForbidden {
		return r
	}
	delay := time.Duration(p.Properties.Number(packet.WillDelay, 0)) * time.Second
	p.Properties = slices.DeleteFunc(p.Properties, func(p packet.Property) bool { return p.ID == packet.WillDelay })
	if size := len(packet.Append(nil, p, packet.V5)); size > maxWill {
		return refuse(causeTooLarge, packet.TooLarge, "the will has %d bytes with its topic, the limit is %d", size, maxWill)
	}
	post := w.client.postOf(p)
	if err := post.Check(); err != nil {
		return err
	}
	if w.allowed(p.Topic) {
		w.record = &wills.Record{Will: recorded(&post), Delay: delay}
		w.record.Delay = w.delay()
	}
	return nil
}

func (w *will) allowed(topic string) bool {
	r := w.client.checkTopic(topic)
	if r != nil {
		w.client.refused(refuse(r.cause, 0, "a will is dropped: %s", r.text))
	}
	return r == nil
}

func recorded(p *node.Post) wills.Message {
	return wills.Message{Topic: p.Topic, Headers: p.Headers, Text: bytes.Clone(p.Text), Keep: p.Keep, Transient: p.Transient, TTL: p.TTL}
}

// open assigns a topic for the will's record, and writes the record.
func (w *will) open() {
	c := w.client
	s := c.server
	r := w.record
	if r == nil {
		return
	}
	r.Connection = c.connection
	s.onLoop(func(now time.Time) { r.Version = s.nextVersion(now, r.Will.Topic) })
	s.mu.Lock()
	w.slot = fmt.Sprintf("%s%s/%d", wills.Topics, s.node.ID(), len(s.willSlots))
	if last := len(s.freeSlots) - 1; last >= 0 {
		w.slot = s.freeSlots[last]
		s.freeSlots = s.freeSlots[:last]
	}
	s.willSlots[w.slot] = c
	s.mu.Unlock()
	w.save(urgently)
}

// save writes the will's record. The caller must hold w.lock, except while it handles CONNECT.
func (w *will) save(headers []node.Header) {
	s := w.client.server
	if err := w.write(s.ctx, *w.record, headers); err != nil && s.ctx.Err() == nil {
		w.unsaved.Store(true)
		w.client.refused(refuse(refusalOf(err).cause, 0, "a will is not recorded, and would be lost with this peer: %v", err))
	}
}

func (w *will) write(ctx context.Context, r wills.Record, headers []node.Header) error {
	s := w.client.server
	r.Age = s.core.Now().Sub(w.client.opened)
	text, _ := json.Marshal(r) // Numbers and strings always marshal.
	post := s.recordOf(w.slot, text)
	post.Headers = headers
	_, err := s.post(ctx, post)
	return err
}

// refresh brings the record up to date, or drops a will that the ACL no longer allows.
func (w *will) refresh() {
	if w.record == nil || !w.unsaved.Load() || !tryAcquire(w.lock) {
		return
	}
	defer func() { <-w.lock }()
	w.unsaved.Store(false)
	switch {
	case w.ended:
	case w.allowed(w.record.Will.Topic):
		w.save(nil)
	default:
		w.close(w.client.server.ctx)
	}
}

// noteBirth handles a birth message, which is a message of the client on its will's topic. It stores the message in the will's record,
// and marks it with a header. That is unnecessary if both the message and the will are retained, because the table then has the
// message. The caller must hold w.lock.
func (w *will) noteBirth(post *node.Post) {
	before := w.record.Birth
	if post.Keep && w.record.Will.Keep || len(post.Text) > maxWill || post.Check() != nil {
		w.record.Birth = nil
		w.unsaved.CompareAndSwap(false, before != nil)
		return
	}
	w.record.Birth = new(recorded(post))
	w.unsaved.CompareAndSwap(false, before == nil || !bytes.Equal(before.Text, post.Text))
	addHeader(post, wills.MarkHeader, wills.Mark{Kind: wills.Birth, Source: w.record.Source()}.String())
}

// delay returns the Will Delay Interval, limited to the Session Expiry Interval (section 3.1.3.2.2).
func (w *will) delay() time.Duration {
	if w.record == nil {
		return 0
	}
	return min(w.record.Delay, time.Duration(w.client.session.expiry.Load())*time.Second)
}

// awaitDelay waits for the Will Delay, which gives the client time to reconnect. The client's presence token is held during the wait,
// so that no other peer shows the will.
func (w *will) awaitDelay() {
	s := w.client.server
	if w.delay() == 0 || !w.client.accepted.Load() || s.ctx.Err() != nil || !s.countDelayed(1) {
		return
	}
	defer s.countDelayed(-1)
	w.dueAt.Store(new(time.Now().Add(w.delay())))
	timer := time.NewTimer(w.delay())
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-w.superseded.Done():
	case <-s.ctx.Done():
	}
}

func (s *Server) countDelayed(change int) (ok bool) {
	s.mu.Lock()
	if ok = s.delayedWills+change <= maxDelayedWills; ok {
		s.delayedWills += change
	}
	s.mu.Unlock()
	if !ok {
		s.refused(refuse(causeQuota, 0, "%d wills wait for their delay, so the next one is published immediately: spread the clients over more peers", maxDelayedWills))
	}
	return ok
}

// publish publishes the will unless it was cancelled, and deletes its record. Later calls do nothing. If the server stops before the
// Will Delay is over, publish keeps the record instead; see handOver.
func (w *will) publish() {
	c := w.client
	if !c.accepted.Load() || w.record == nil {
		return
	}
	w.lock <- struct{}{}
	defer func() { <-w.lock }()
	if w.ended {
		return
	}
	s := c.server
	ctx, cancel := context.WithTimeout(context.Background(), finishWithin)
	defer cancel()
	cancelled := errors.Is(context.Cause(w.superseded), context.Canceled)
	if !cancelled && w.allowed(w.record.Will.Topic) {
		if w.handOver(ctx) {
			w.ended = true
			return
		}
		s.onLoop(func(time.Time) {}) // Wait for one turn of the loop, so that the client's messages are sent before the will.
		s.sendWill(ctx, w.record, c.writer.Began, c.id, w.last)
	}
	w.close(ctx)
}

// handOver leaves a delayed will to the other peers and to this peer's next run, as a crash would (section 3.1.2.5). It returns true
// only if the server is stopping, some delay remains, and the record has been updated with that delay. The caller must hold w.lock.
func (w *will) handOver(ctx context.Context) bool {
	r := *w.record
	r.Delay = w.delay()
	if dueAt := w.dueAt.Load(); dueAt != nil {
		r.Delay = time.Until(*dueAt)
	}
	waits := w.client.server.ctx.Err() != nil && w.superseded.Err() == nil && r.Delay > 0
	return waits && w.write(ctx, r, nil) == nil
}

// close deletes the will's record, and frees its topic for another will. The caller must hold w.lock.
func (w *will) close(ctx context.Context) {
	s := w.client.server
	w.ended = true
	_, _ = s.post(ctx, s.recordOf(w.slot, nil)) // After an error, the next will that uses this slot replaces the record.
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.willSlots, w.slot)
	s.freeSlots = append(s.freeSlots, w.slot)
}

// sendWill publishes a will, ordered after the last messages of its client. It returns false if it failed and a retry may succeed.
func (s *Server) sendWill(ctx context.Context, r *wills.Record, began time.Duration, client string, last [outbox.Lanes]node.Receipt) (done bool) {
	m := &r.Will
	w := write{client: client, parent: parentIn(m.Headers)}
	w.Post = node.Post{Topic: m.Topic, Headers: m.Headers, Text: m.Text, Keep: m.Keep, Transient: m.Transient, TTL: m.TTL}
	invalid := s.core.Sender.Prepare((*outbox.Post)(&w.Post)) // Prepare decides which lane the will uses.
	addHeader(&w.Post, wills.MarkHeader, r.WillMark().String())
	if before := last[laneOf(!w.Transient)]; before.Seq > 0 {
		addHeader(&w.Post, headerAfter, before.ID())
	}
	writer := dating.Writer{Client: r.Client(), Since: r.Since, Count: dating.Last, Began: began}
	receipt, err := s.publish(ctx, w, retention{writer: writer, reserve: true, will: r})
	if errors.Is(err, errTakenOver) {
		return true
	}
	if err != nil {
		why := refusalOf(err)
		s.refused(refuse(why.cause, 0, "a will: %s", why.text), "client", client)
	}
	if receipt.head.Seq > 0 {
		s.counts.wills.Add(1)
	}
	return receipt.head.Seq > 0 || invalid != nil
}

func laneOf(transient bool) outbox.Lane {
	if transient {
		return outbox.Transient
	}
	return outbox.Events
}

// tendWills publishes or deletes the wills that the board selects. These wills belong to connections of other peers, or of this peer's
// earlier runs.
func (s *Server) tendWills() {
	var actions []wills.Action
	s.onLoop(func(now time.Time) {
		s.followRecords(now)
		s.mu.Lock()
		defer s.mu.Unlock()
		if !s.rosterLoaded {
			return
		}
		var changed bool
		if actions, changed = s.records.board.Advance(now, s.roster); changed {
			s.core.FillAll()
		}
	})
	for i := range actions {
		a := &actions[i]
		// If the token has a hash instead of the ID, the client stays unnamed.
		client, _ := url.PathUnescape(strings.TrimPrefix(a.Name, sessions.Tokens))
		switch {
		case a.Publish && !s.sendWill(s.ctx, &a.Record, a.Began, client, [outbox.Lanes]node.Receipt{}):
		case strings.HasPrefix(a.Key, wills.Topics):
			s.deleteValue(s.ctx, a.Key, a.Stamp)
		default:
			s.onLoop(func(now time.Time) { s.records.board.Remove(now, a.Key) })
		}
	}
}
