package mqtt

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/peer/internal/access"
	"hearsay/peer/mqtt/internal/packet"
	"hearsay/peer/node"
	"hearsay/peer/wire"
)

// inbound is what the reader of a client keeps.
type inbound struct {
	reader   packet.Reader
	deadline time.Time   // of the present read; zero if there is none
	ended    atomic.Bool // the reader reads no more

	mu       sync.Mutex
	synced   sync.Cond
	unsynced []acknowledgement
	syncing  bool // a goroutine sees to them

	// unreleased are the messages of QoS 2 that were published, and whose PUBREL has not come. One is false while it lacks copies.
	unreleased map[uint16]bool
}

func (in *inbound) init(c *client) {
	in.reader = packet.Reader{From: c, Limit: maxConnect}
	in.synced.L = &in.mu
}

// open lifts the limits of CONNECT.
func (in *inbound) open(c *client) {
	in.reader.Version = c.version
	in.reader.Limit = c.server.maxPacket
	in.deadline = time.Time{}
	_ = c.socket.SetReadDeadline(in.deadline) // it fails only if Read does
}

// Read is for the packet.Reader, which calls it when it has no whole packet left. So the answers to many go out together.
func (c *client) Read(b []byte) (int, error) {
	if c.filterCount.Load() > 0 {
		c.out.flushAside()
	} else {
		c.out.flush(writeSize)
	}
	if c.keepAlive > 0 {
		c.inbound.deadline = time.Now().Add(c.keepAlive)
		_ = c.socket.SetReadDeadline(c.inbound.deadline) // it fails only if Read does
	}
	return c.socket.Read(b)
}

// read reads one packet. The error is a refusal, or errBroken.
func (c *client) read(p *packet.Packet) error {
	err := c.inbound.reader.Read(p)
	if err == nil {
		return nil
	}
	if bad, ok := errors.AsType[*packet.Error](err); ok {
		if bad.Reason == packet.TooLarge && c.accepted.Load() {
			return refuse(causeTooLarge, bad.Reason, "%s: a payload may have a sixteenth of --retain-bytes, and %d MiB at most; raise that on all peers, or send less",
				bad.Text, maxPayload>>20)
		}
		return refusalOf(err)
	}
	switch deadline := c.inbound.deadline; {
	case deadline.IsZero() || time.Now().Before(deadline):
		return errBroken
	case c.accepted.Load():
		return refuse(causeKeepAlive, packet.KeepAliveTimeout, "the client has been silent for %v, one and a half times its keep-alive", c.keepAlive)
	}
	return refuse(causeSlowConnect, 0, "CONNECT has not come within %v: is this an MQTT client, and does it use the right transport?", connectWithin)
}

// receive handles the client's packets, and returns why there are no more.
func (c *client) receive() (err error) {
	var p packet.Packet
	for err == nil && c.ctx.Err() == nil {
		if err = c.read(&p); err == nil {
			err = c.handle(&p)
		}
	}
	return err
}

func (c *client) handle(p *packet.Packet) error {
	switch p.Type {
	case packet.Publish:
		return c.onPublish(p)
	case packet.Puback:
		c.onPuback(p.ID)
	case packet.Pubrel:
		c.onPubrel(p.ID)
	case packet.Subscribe:
		return c.onSubscribe(p)
	case packet.Unsubscribe:
		return c.onUnsubscribe(p)
	case packet.Pingreq:
		c.answer(&packet.Packet{Type: packet.Pingresp}, nil)
	case packet.Disconnect:
		return c.onDisconnect(p)
	default:
		return refuse(causeMalformed, packet.ProtocolError, "a packet of type %d has no place here", p.Type)
	}
	return nil
}

func (c *client) onPublish(p *packet.Packet) error {
	if err := checkProperties(p); err != nil {
		return err
	}
	a := acknowledgement{kind: packet.Puback, id: p.ID}
	if p.QoS == 2 {
		a.kind = packet.Pubrec
	}
	if repeated := p.QoS == 2 && c.inbound.holds(p.ID); !repeated {
		a.receipt, a.refusal = c.publish(p)
	}
	if r := a.refusal; r != nil {
		// Where no reason can be given, only the end of the connection tells of a loss. A denial is silent, as in Mosquitto.
		canTell := c.version == packet.V5 && p.QoS > 0
		if !canTell && r.cause != causeForbidden || r == errStopping || c.ctx.Err() != nil {
			return r
		}
		c.refused(r)
	}
	if p.QoS == 2 && a.refusal == nil {
		c.inbound.hold(p.ID, c.server.node.Copies() <= 1)
	}
	if p.QoS > 0 {
		c.acknowledge(&a)
	}
	return nil
}

// checkProperties finds the protocol errors in those of a message.
func checkProperties(p *packet.Packet) error {
	for _, property := range p.Properties {
		switch {
		case property.ID == packet.TopicAlias:
			return refuse(causeUnsupported, packet.BadAlias, "topic aliases are not offered: send the topic")
		case property.ID == packet.SubscriptionID:
			return refuse(causeMalformed, packet.ProtocolError, "a client's PUBLISH has a subscription identifier")
		case property.ID == packet.ResponseTopic && !isTopicName(property.Text):
			return refuse(causeMalformed, packet.ProtocolError, "the response topic %.64q is empty, or has a wildcard", property.Text)
		}
	}
	return nil
}

func isTopicName(text string) bool { return text != "" && !strings.ContainsAny(text, "+#") }

// checkTopic says why the client may not publish to a topic.
func (c *client) checkTopic(topic string) *refusal {
	if err := wire.CheckTopic(topic); err != nil {
		return refuse(causeTopic, packet.BadTopic, "%v", err)
	}
	first, _, _ := strings.Cut(topic, "/")
	if first == "$SYS" || first == "$share" || first == ownLevel && !strings.HasPrefix(topic, replyTopics) {
		return refuse(causeForbidden, packet.NotAuthorized, "the topic %.64q is reserved: take one that does not begin with %s", topic, first)
	}
	if !c.may(access.Write, topic) {
		return refuse(causeForbidden, packet.NotAuthorized, "the ACL does not let this client publish to %.64q", topic)
	}
	return nil
}

func (c *client) publish(p *packet.Packet) (sent, *refusal) {
	if r := c.checkTopic(p.Topic); r != nil {
		return sent{}, r
	}
	if c.claim.Will != "" { // no message may follow it
		c.will.lock <- struct{}{}
		defer func() { <-c.will.lock }()
		if c.ctx.Err() != nil {
			return sent{}, refusalOf(context.Cause(c.ctx))
		}
	}
	post := postOf(p)
	if c.outbound.noLocal > 0 {
		post.Headers = append(post.Headers, node.Header{Key: headerClient, Value: c.hash})
	}
	receipt, err := c.server.send(inTraceOf(c.ctx, p), &post)
	if err != nil {
		return sent{}, refusalOf(err)
	}
	c.received.Add(1)
	return receipt, nil
}

func (c *client) onPubrel(id uint16) {
	pubcomp := packet.Packet{Type: packet.Pubcomp, ID: id}
	if !c.inbound.release(id) {
		pubcomp.Reason = packet.IDNotFound
	}
	c.answer(&pubcomp, nil)
}

func (c *client) onDisconnect(p *packet.Packet) error {
	if expiry, changes := p.Properties.Find(packet.SessionExpiry); changes {
		if !c.session.persistent && expiry.Number > 0 {
			return refuse(causeMalformed, packet.ProtocolError, "DISCONNECT gives an expiry to a session that had none: give it in CONNECT")
		}
		c.session.expiry.Store(min(expiry.Number, maxExpiry))
	}
	if p.Reason == packet.Success {
		c.supersede()
	}
	return errGoodbye
}
