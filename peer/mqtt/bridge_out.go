package mqtt

import (
	"context"
	"fmt"
	"math"
	"time"

	"hearsay/peer/mqtt/internal/bridging"
	"hearsay/peer/mqtt/internal/packet"
	"hearsay/peer/node"
)

// staleAfter is the age at which a transient message that has waited for a connection is dropped, as the mesh would drop it.
const staleAfter = 30 * time.Second

// departures is what a connection keeps of the way out.
type departures struct {
	began      time.Time
	maxPacket  uint32 // that the far end takes
	retains    bool   // it has retained messages
	properties packet.Properties
	untold     bridging.Loss // that the next message will show a foreign broker

	comparison comparison
	caughtUp   bool // the backlog is over, so the comparison may go
	quiet      bool // nothing of the log has been in the window since the last tick
}

// send passes messages on, and returns why it no longer can.
func (c *connection) send() error {
	s := c.bridge.gate
	offered := c.line.connack.Properties
	c.began = s.core.Now()
	c.maxPacket = offered.Number(packet.MaximumPacketSize, math.MaxUint32)
	c.retains = offered.Number(packet.RetainAvailable, 1) == 1
	c.window.Connect(int(offered.Number(packet.ReceiveMaximum, math.MaxUint16)))
	if c.retains && len(c.bridge.dialer.out) > 0 {
		s.onLoop(func(time.Time) { c.comparison = s.beginComparison() })
	}
	ticker := time.NewTicker(tick)
	defer ticker.Stop()
	for c.ctx.Err() == nil {
		c.pump()
		select {
		case batch := <-c.batches:
			c.add(batch)
		case p := <-c.answers:
			if err := c.onPuback(p); err != nil {
				return err
			}
			if err := c.takeAnswers(); err != nil {
				return err
			}
		case <-ticker.C:
			c.noteLosses()
			c.caughtUp = c.caughtUp || c.quiet
			c.quiet = !c.holdsLogged()
		case <-c.ctx.Done():
		}
	}
	return context.Cause(c.ctx)
}

func isLogged(m *node.Message) bool { return !m.Transient && !m.Current && m.Seq > 0 }

func (c *connection) holdsLogged() bool {
	for i := range c.window.Len() {
		if isLogged(&c.window.At(i).Message) {
			return true
		}
	}
	return false
}

func (c *connection) add(batch []node.Message) {
	c.noteLosses()
	for i := range batch {
		m := &batch[i]
		c.window.Add(leaving{Message: *m})
		if isLogged(m) {
			c.quiet = false
			c.caughtUp = c.caughtUp || ageOf(m, c.began) < 0
		}
	}
}

// noteLosses reports what the group has lost since the last call, and has a notice tell the far end.
func (c *connection) noteLosses() {
	missed, gaps := c.member.Lost()
	loss := bridging.Loss{Missed: missed - c.missed, Gap: gaps > c.gaps}
	c.missed = missed
	c.gaps = gaps
	if loss != (bridging.Loss{}) && len(c.bridge.dialer.out) > 0 {
		c.bridge.report.miss("to", loss, missedRemedy)
		c.window.Add(leaving{notice: loss})
	}
}

// pump sends all that the window allows.
func (c *connection) pump() {
	crosses := func(topic string) bool {
		_, routed := c.bridge.dialer.out.Map(topic)
		return routed
	}
	for c.ctx.Err() == nil {
		for l, id := c.window.Next(); l != nil && c.ctx.Err() == nil; l, id = c.window.Next() {
			c.window.Sent(c.transmit(l, id))
		}
		c.confirm()
		if !c.caughtUp || c.comparison.done() || c.window.Len() >= bridging.MaxWindow {
			break
		}
		for _, m := range c.bridge.gate.compare(&c.comparison, crosses) {
			c.window.Add(leaving{Message: m, compared: true})
		}
	}
	c.out.flush(writeSize)
}

// transmit sends a message or passes it over, and reports whether an answer is due.
func (c *connection) transmit(l *leaving, id uint16) (awaitsAnswer bool) {
	s := c.bridge.gate
	report := &c.bridge.report
	m := &l.Message
	foreign := c.line.far == ""
	p := packet.Packet{Type: packet.Publish, QoS: 1, ID: id, Topic: noticeTopic}
	switch {
	case l.notice != bridging.Loss{} && foreign:
		c.untold.Add(l.notice)
		return false
	case l.notice != bridging.Loss{}:
		p.Properties = packet.Properties{userProperty(missedProperty, l.notice.String())}
		c.write(&p)
		return true
	case !m.Kept && (m.TTL > 0 && s.node.TimeLeft(m) <= 0 || m.Transient && ageOf(m, c.began) > staleAfter):
		return false
	case s.circles(m, c.line.route):
		report.looped.Add(1)
		return false
	}
	if why := c.pack(&p, m); why != "" {
		if c.ctx.Err() != nil { // the next connection tries again
			return true
		}
		report.refuse("the bridge", m.Topic, why)
		return false
	}
	fits, full := c.out.add(&p, packet.V5, c.maxPacket)
	if !fits {
		report.refuse("the far end", m.Topic, fmt.Sprintf("it takes no packet of more than %d bytes", c.maxPacket))
		return false
	}
	c.untold = bridging.Loss{}
	l.size = len(p.Payload)
	c.underway.CompareAndSwap(0, int64(l.size))
	if full {
		c.out.flush(writeSize)
	}
	if p.QoS == 0 {
		report.sent.Add(1)
	}
	return p.QoS > 0
}

// pack puts a message into a PUBLISH, or says why it cannot.
func (c *connection) pack(p *packet.Packet, m *node.Message) (why string) {
	s := c.bridge.gate
	p.Topic, _ = c.bridge.dialer.out.Map(m.Topic)
	if !packet.ValidText(p.Topic) {
		return "its topic has a character that MQTT forbids"
	}
	p.Retain = m.Kept && c.retains
	if m.Transient && !m.Current {
		p.QoS = 0
	}
	if m.TTL == 0 || s.node.TimeLeft(m) > 0 { // a value that has expired here deletes its predecessor there
		var whole bool
		if p.Payload, whole = s.payload(c.ctx, m, false); !whole {
			return "parts of its large payload are missing: publish it again"
		}
	}
	c.properties = s.appendCrossing(c.properties[:0], m, c.line.route)
	if c.untold != (bridging.Loss{}) {
		c.properties = append(c.properties, userProperty(missedProperty, c.untold.String()))
	}
	p.Properties = c.properties
	return ""
}

// takeAnswers handles those that have come.
func (c *connection) takeAnswers() error {
	defer c.confirm()
	for range len(c.answers) {
		if err := c.onPuback(<-c.answers); err != nil {
			return err
		}
	}
	return nil
}

func (c *connection) onPuback(p *packet.Packet) error {
	l := c.window.Awaiting(p.ID)
	report := &c.bridge.report
	switch {
	case l == nil:
		return nil
	case !p.Reason.Failed() && l.ofGroup():
		report.sent.Add(1)
	case !p.Reason.Failed():
	case c.line.far != "" || bridging.Lasts(p.Reason, l.Kept): // a peer hangs up for any other
		report.refuse("the far end", l.Topic, bridging.Explain(p.Type, p.Reason, p.Properties))
	default:
		return fmt.Errorf("%v: the far end takes no message for now: %s", c.line.target.address, bridging.Explain(p.Type, p.Reason, p.Properties))
	}
	c.window.Answered(p.ID)
	return nil
}

// confirm tells the group of the messages that are done.
func (c *connection) confirm() {
	count := 0
	for l, ok := c.window.Take(); ok; l, ok = c.window.Take() {
		if l.ofGroup() {
			count++
		}
	}
	if count > 0 {
		_ = c.member.Confirm(count) // it has given them all
	}
	var oldest leaving
	if c.window.Len() > 0 {
		oldest = *c.window.At(0)
	}
	c.underway.Store(int64(oldest.size))
	var waitsSince time.Time
	if isLogged(&oldest.Message) {
		waitsSince = time.Now().Add(-ageOf(&oldest.Message, c.bridge.gate.core.Now()))
	}
	c.bridge.report.waits(waitsSince)
}
