package mqtt

import (
	"context"
	"time"

	"hearsay/internal/core/mqtt/sessions"
	"hearsay/peer/mqtt/internal/gate"
	"hearsay/peer/mqtt/internal/refusal"
	"hearsay/peer/mqtt/internal/wait"
)

// An abandoned connection checks and records the packet IDs of QoS 2 messages as any other does.
// But it must not write the session's record, because the client may be using the session at
// another peer. So it stores them in a record of their own, which the next connection takes over.

const (
	// earlierWithin is how long an abandoned connection waits for the end of the client's accepted
	// connection, which may still have the original of a message in its socket.
	earlierWithin = 500 * time.Millisecond
	// sessionlessLife limits how long packet IDs are stored for a client that has no session.
	sessionlessLife = 24 * time.Hour
)

func (s *session) receivedTopic() string { return sessions.ReceivedTopics + s.client.hash }

// storedReceived returns the record that abandoned connections have left, if there is one. It must
// run on the node's loop.
func (s *session) storedReceived() (list []storedSession) {
	if v := s.client.server.gate.Table.Get(s.receivedTopic()); v != nil && !v.Deleted() {
		list = append(list, storedSession{v.Topic, v.Stamp, v.Text, v.Published, v.TTL})
	}
	return list
}

// inheritReceived restores the packet IDs in left, which is the result of storedReceived. stored has
// the records of the session.
func (s *session) inheritReceived(stored, left []storedSession) {
	for _, k := range left {
		r, err := sessions.Decode(k.text)
		if err == nil && !isOutdated(r, k.written, stored) {
			s.client.acks.inherit(r.Received, s.client.connection.Peer)
		}
	}
}

// isOutdated reports whether a later connection has used the session since an abandoned one wrote
// the record r. The client has then repeated its messages there, and may be reusing their IDs.
func isOutdated(r *sessions.Record, written time.Duration, stored []storedSession) bool {
	for _, k := range stored {
		if session, err := sessions.Decode(k.text); err == nil && session.Since > r.Since && k.written > written {
			return true
		}
	}
	return false
}

// recallReceived gives an abandoned connection the packet IDs of the client's other connections.
func (c *client) recallReceived() {
	s := c.server
	s.arrivals.awaitTurn(c)
	s.mu.Lock()
	accepted := s.clients[c.connection.Name]
	s.mu.Unlock()
	if accepted != nil && accepted.began.Before(c.began) {
		for end := time.Now().Add(earlierWithin); !accepted.input.ended.Load() && time.Now().Before(end); {
			if !wait.Sleep(c.ctx, handOverPoll) {
				return
			}
		}
	}
	stored, left := c.session.storedWithReceived()
	var records []*sessions.Record
	for _, k := range stored {
		if r, err := sessions.Decode(k.text); err == nil {
			records = append(records, r)
		}
	}
	if r := sessions.Merge(records, c.writer.Since); r != nil {
		c.acks.inherit(r.Received, c.connection.Peer)
	}
	if accepted != nil {
		c.acks.inherit(accepted.acks.savedReceived(), c.connection.Peer)
	}
	c.session.inheritReceived(stored, left)
}

// saveReceived stores the packet IDs that await PUBREL at the end of an abandoned connection.
func (c *client) saveReceived() {
	g := c.server.gate
	if c.session.persistent {
		c.acks.secureReceived()
	}
	r := sessions.Record{ClientID: c.id, Since: c.writer.Since, Received: c.acks.savedReceived()}
	ctx, cancel := context.WithTimeout(context.Background(), gate.FinishWithin)
	defer cancel()
	stored, left := c.session.storedWithReceived()
	life := time.Duration(c.session.expiry.Load()) * time.Second
	if len(r.Received) == 0 || life == 0 {
		for _, k := range left {
			g.DeleteValue(ctx, k.topic, k.stamp)
		}
		return
	}
	w := g.RecordOf(c.session.receivedTopic(), r.Encode())
	w.TTL = life
	if len(stored) == 0 {
		w.TTL = min(life, sessionlessLife)
	}
	release, err := c.session.reserve()
	if err == nil {
		defer release()
		_, err = g.Post(ctx, w)
	}
	if err != nil {
		c.refused(refusal.New(refusal.Of(err).Cause, 0, "the packet IDs of an abandoned connection are not saved, so its QoS 2 messages may arrive twice: %v", err))
	}
}
