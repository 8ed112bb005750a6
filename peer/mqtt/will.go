package mqtt

import (
	"context"
	"errors"
	"slices"
	"time"

	"hearsay/peer/mqtt/internal/packet"
	"hearsay/peer/node"
)

const (
	// maxWill bounds a will with its topic and properties, so that it fits a token. A client with a larger one is refused.
	maxWill = node.MaxTokenData - 96
	// maxDelayedWills bounds those that wait for their delay, since each holds a token. A further one is published at once.
	maxDelayedWills = 400
)

// will is a connection's. Its content is in the claim.
type will struct {
	lock      chan struct{} // is held while the client or its will publishes
	published bool
}

// takeWill checks the will of CONNECT, which may be nil.
func (c *client) takeWill(p *packet.Packet) error {
	if p == nil {
		return nil
	}
	if r := c.checkTopic(p.Topic); r != nil {
		return r
	}
	if err := checkProperties(p); err != nil {
		return err
	}
	c.claim.Delay = time.Duration(p.Properties.Number(packet.WillDelay, 0)) * time.Second
	c.claim.Retained = p.Retain
	p.Properties = slices.DeleteFunc(p.Properties, func(p packet.Property) bool { return p.ID == packet.WillDelay })
	p.ID = 1
	encoded := packet.Append(nil, p, packet.V5)
	if len(encoded) > maxWill {
		return refuse(causeTooLarge, packet.TooLarge, "the will has %d bytes with its topic, the limit is %d", len(encoded), maxWill)
	}
	post := postOf(p)
	if err := post.Check(); err != nil {
		return err
	}
	c.claim.Will = string(encoded)
	return nil
}

// willDelay ends with the session at the latest (section 3.1.3.2.2).
func (c *client) willDelay() time.Duration {
	return min(c.claim.Delay, time.Duration(c.session.expiry.Load())*time.Second)
}

// awaitWillDelay gives the client time to return. Its token stays meanwhile, in case this peer dies.
func (c *client) awaitWillDelay() {
	s := c.server
	if c.claim.Will == "" || c.willDelay() == 0 || !c.accepted.Load() || !s.countDelayed(1) {
		return
	}
	defer s.countDelayed(-1)
	timer := time.NewTimer(c.willDelay())
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-c.superseded.Done():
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
		s.refused(refuse(causeQuota, 0, "%d wills wait for their delay, so a further one is published at once: spread the clients over more peers", maxDelayedWills))
	}
	return ok
}

// publishWill publishes the client's will once, if it is due.
func (c *client) publishWill() {
	if !c.accepted.Load() || c.claim.Will == "" {
		return
	}
	c.will.lock <- struct{}{}
	defer func() { <-c.will.lock }()
	if c.will.published || c.superseded.Err() != nil {
		return
	}
	c.will.published = true
	c.server.publishWill(c.claim.Will, c.id, c.checkTopic)
}

// publishWill publishes an encoded will, unless check refuses its topic.
func (s *Server) publishWill(encoded, client string, check func(topic string) *refusal) {
	var p packet.Packet
	err := packet.Decode(&p, []byte(encoded), packet.V5)
	if r := check(p.Topic); err == nil && r != nil {
		err = r
	}
	if err == nil {
		err = s.sendWill(&p)
	}
	if err != nil {
		r := refusalOf(err)
		s.refused(refuse(r.cause, 0, "a will was not published: %s", r.text), "client", client)
	}
}

// sendWill has a retained will only replace the value that this peer knows. So it loses to an "online" that is still on its way.
func (s *Server) sendWill(p *packet.Packet) error {
	ctx, cancel := context.WithTimeout(context.Background(), finishWithin)
	defer cancel()
	post := postOf(p)
	if post.Keep {
		if old, _ := s.value(ctx, post.Topic); old != nil { // without the values, the clock decides
			post.Replaces = old.ID()
		}
	}
	_, err := s.post(inTraceOf(ctx, p), post)
	if errors.Is(err, node.ErrReplaced) {
		return nil // that has just come
	}
	if err == nil {
		s.counts.wills.Add(1)
	}
	return err
}
