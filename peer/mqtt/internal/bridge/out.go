package bridge

import (
	"context"
	"fmt"
	"time"

	"hearsay/internal/core/mqtt/bridging"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/read/group"
	"hearsay/peer/mqtt/internal/convert"
	"hearsay/peer/mqtt/internal/gate"
	"hearsay/peer/mqtt/internal/transport"
	"hearsay/peer/mqtt/internal/wait"
	"hearsay/peer/node"
)

// staleAfter is the age at which the bridge drops a transient message that has waited for a connection. The mesh would drop such a
// message too.
const staleAfter = 30 * time.Second

// unblockedAfter is how long a connection must last before the bridge clears its warning that incoming messages cannot be stored.
// Normally the next stored message clears the warning, but none may arrive. The time is longer than any wait for replication.
const unblockedAfter = 2 * time.Minute

// departures is the state that one bridge connection needs to send messages.
type departures struct {
	began time.Time

	// heldUntil is when the connection began, or when a send last failed.
	// A transient message is dropped if it was already older than staleAfter at this time.
	heldUntil time.Time

	maxPacket  uint32 // the far end's Maximum Packet Size
	properties packet.Properties
	probeSize  int // the payload size of the last message if it was retried alone after a failure, or else 0

	// A resync waits until the group has delivered the messages that were in the log at backlogEnd.
	// A message that was published later proves that, and so does a whole tick without a message.
	backlogEnd time.Time
	caughtUp   bool // The group has delivered that backlog.
	quiet      bool // No message from the log has waited in the group or the send window since the last tick.

	late gate.Comparison // the latest resync of compareLate
}

// send forwards messages to the far end until the connection ends, and returns the reason.
func (c *bridgeConnection) send() error {
	c.began = c.bridge.gate.Core.Now()
	c.heldUntil = c.began
	c.awaitBacklog(c.began)
	c.window.Connect(c.far)
	c.beginComparison()
	ticker := time.NewTicker(wait.Tick)
	defer ticker.Stop()
	for c.ctx.Err() == nil {
		// Read the clock before pump.
		// If the window's retry pause ends while pump runs, Deadline must still report it, or the loop would not wake up for it.
		now := time.Now()
		c.subscribe(now)
		c.pump(c.subscription.requests.HoldsOutgoing(now))
		var pauseEnds <-chan time.Time
		if deadline := c.window.Deadline(now); !deadline.IsZero() {
			pauseEnds = time.After(time.Until(deadline))
		}
		select {
		case batch := <-c.batches:
			c.add(batch)
		case a := <-c.answers:
			c.onAnswer(a)
			c.drainAnswers()
		case <-ticker.C:
			c.onTick()
		case <-pauseEnds:
		case <-c.ctx.Done():
		}
	}
	return context.Cause(c.ctx)
}

func (c *bridgeConnection) beginComparison() {
	s := c.bridge.gate
	var next gate.Comparison
	if c.far.Retains && len(c.bridge.dialer.out) > 0 {
		s.OnLoop(func(time.Time) { next = s.BeginComparison() })
	}
	if c.resumesComparison {
		next.After = c.comparison.After
	}
	c.comparison = next
	c.resumesComparison = false
}

func (c *bridgeConnection) awaitBacklog(end time.Time) {
	c.backlogEnd = end
	c.caughtUp = false
}

// unfinishedComparison returns the resync that has retained messages left to send, or nil.
func (c *bridgeConnection) unfinishedComparison() *gate.Comparison {
	switch {
	case !c.comparison.Done():
		return &c.comparison
	case !c.late.Done():
		return &c.late
	}
	return nil
}

func (c *bridgeConnection) onTick() {
	report := &c.bridge.report
	c.noteLosses()
	c.caughtUp = c.caughtUp || c.quiet
	c.quiet = !c.holdsLogged() && !c.groupDelaysMessages()
	c.compareLate()
	c.unsaved.failed = false
	if c.bridge.gate.Core.Now().Sub(c.began) > unblockedAfter {
		report.obstacles.clear(unstored)
	}
	report.noteObstacle()
}

// valueTopic returns the topic of a retained message, and "" for any other message.
func valueTopic(m *node.Message) string {
	if m.Kept {
		return m.Topic
	}
	return ""
}

func (c *bridgeConnection) holdsLogged() bool {
	for i := range c.window.Len() {
		if convert.IsLogged(&c.window.At(i).Message) {
			return true
		}
	}
	return false
}

func (c *bridgeConnection) groupDelaysMessages() (delays bool) {
	s := c.bridge.gate
	s.OnLoop(func(time.Time) {
		s.Core.WithMember(c.member, func(m *group.Member) { delays = m.DelaysMessages() })
	})
	return delays
}

func (c *bridgeConnection) add(batch []node.Message) {
	c.noteLosses()
	for i := range batch {
		m := &batch[i]
		c.window.Add(outgoing{Message: *m}, valueTopic(m))
		if convert.IsLogged(m) {
			c.quiet = false
			c.caughtUp = c.caughtUp || convert.AgeOf(m, c.backlogEnd) < 0
		}
	}
}

// noteLosses reports the messages that were dropped from the log before the bridge could read them, since the last call.
// It also queues a notice that tells the remote site about the loss.
func (c *bridgeConnection) noteLosses() {
	missed, gaps := c.member.Lost()
	loss := bridging.Loss{Missed: missed - c.missed, Gap: gaps > c.gaps}
	c.missed = missed
	c.gaps = gaps
	if loss != (bridging.Loss{}) && len(c.bridge.dialer.out) > 0 {
		c.bridge.report.miss("to", loss, gate.MissedRemedy)
		c.window.Add(outgoing{notice: loss}, "")
	}
}

// pump sends as many messages as the send window allows, or none if they are on hold.
func (c *bridgeConnection) pump(onHold bool) {
	crosses := func(topic string) bool {
		_, routed := c.bridge.dialer.out.Map(topic)
		return routed
	}
	for c.ctx.Err() == nil {
		if !onHold {
			c.transmitAll()
		}
		// Remove the finished messages from the window. If there were any, later messages may now be sent, so loop again.
		held := c.window.Len()
		c.confirm()
		if c.window.Len() < held {
			continue
		}
		comparison := c.unfinishedComparison()
		if !c.caughtUp || comparison == nil || c.compared >= bridging.MaxWindow {
			break
		}
		for _, m := range c.bridge.gate.Compare(comparison, crosses) {
			c.window.Add(outgoing{Message: m, compared: true}, m.Topic)
			c.compared++
		}
	}
	c.out.Flush(transport.WriteSize)
}

func (c *bridgeConnection) transmitAll() {
	for c.ctx.Err() == nil {
		l, id := c.window.Next(time.Now())
		if l == nil {
			return
		}
		switch fate := c.transmit(l, id); {
		case fate == bridging.Pending:
			c.window.Sent(time.Now())
		case fate == bridging.Refused && c.ctx.Err() != nil:
			// The connection ended while transmit was collecting the parts of a large payload.
			// Leave the message pending for the next connection.
		default:
			c.window.Settle(fate)
		}
	}
}

// transmit sends a message to the far end, unless the message must be skipped or cannot be sent. It returns Pending if a PUBACK is
// expected.
func (c *bridgeConnection) transmit(l *outgoing, id uint16) bridging.Fate {
	s := c.bridge.gate
	report := &c.bridge.report
	m := &l.Message
	p := packet.Packet{Type: packet.Publish, QoS: 1, ID: id, Topic: convert.NoticeTopic}
	switch {
	case l.notice != bridging.Loss{} && !c.far.Hearsay:
		c.unreported.Add(l.notice)
		return bridging.Skipped
	case l.notice != bridging.Loss{}:
		p.Properties = packet.Properties{convert.UserProperty(convert.MissedProperty, l.notice.String())}
		c.write(&p)
		return bridging.Pending
	case !m.Kept && (m.TTL > 0 && s.Node.TimeLeft(m) <= 0 || m.Transient && convert.AgeOf(m, c.heldUntil) > staleAfter):
		return bridging.Skipped
	case c.leftToComparison(l):
		return bridging.Skipped
	case s.WouldLoop(m, c.line.Route):
		report.Looped.Add(1)
		return bridging.Skipped
	}
	// l.told is the count of lost messages that the previous attempt to send l carried.
	// That attempt may not have arrived, so report the count again.
	c.unreported.Add(l.told)
	l.told = bridging.Loss{}
	why := c.pack(&p, m)
	l.unfit = why != ""
	if l.unfit {
		l.failure = why
		return bridging.Refused
	}
	fits, full := c.out.Add(&p, packet.V5, c.maxPacket)
	if !fits {
		l.failure = fmt.Sprintf("the payload has %d bytes, and the far end takes no packet of more than %d bytes, with topic and headers",
			len(p.Payload), c.maxPacket)
		return bridging.Refused
	}
	l.told = c.unreported
	c.unreported = bridging.Loss{}
	l.size = len(p.Payload)
	c.underway.CompareAndSwap(0, int64(l.size))
	c.probeSize = 0
	if c.window.NeedsAnswers() {
		c.probeSize = l.size
	}
	if full {
		c.out.Flush(transport.WriteSize)
	}
	if p.QoS > 0 {
		return bridging.Pending
	}
	report.sent.Add(1)
	return bridging.Passed
}

// pack fills in a PUBLISH packet from m. If that is impossible, it returns the reason.
func (c *bridgeConnection) pack(p *packet.Packet, m *node.Message) (why string) {
	s := c.bridge.gate
	p.Topic, _ = c.bridge.dialer.out.Map(m.Topic)
	if !packet.ValidText(p.Topic) {
		return "its topic has a character that MQTT forbids"
	}
	p.Retain = m.Kept && c.far.Retains
	if m.Transient && !m.Current && !c.window.NeedsAnswers() {
		p.QoS = 0
	}
	if m.TTL == 0 || s.Node.TimeLeft(m) > 0 {
		// Attach the payload only if the message has not expired.
		// An expired retained message is sent empty, which deletes the older one at the remote broker.
		var whole bool
		if p.Payload, whole = s.Payload(c.ctx, m); !whole {
			return "parts of its large payload are missing: publish it again"
		}
	}
	c.ingress.Replies.NoteLeaving(m)
	c.properties = s.AppendCrossing(c.properties[:0], m, c.line.Route)
	if c.unreported != (bridging.Loss{}) {
		c.properties = append(c.properties, convert.UserProperty(convert.MissedProperty, c.unreported.String()))
	}
	p.Properties = c.properties
	return ""
}
