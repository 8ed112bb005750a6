package mqtt

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"hearsay/internal/core/log/crossing"
	"hearsay/internal/core/mqtt/bridging"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
	"hearsay/peer/internal/format/deadletter"
	"hearsay/peer/node"
)

// This file stores the events that cannot cross as dead letters. A value needs no letter, because its writing site still has it and
// sends it on each connection. A transient message is not meant to be stored.

// letterTopics begins the topics of a bridge's dead letters. Its ID follows, and then "in" or "out". The filter # does not match them.
const letterTopics = "$dead/bridge/"

func (b *Bridge) letterTopic(direction string) string {
	return letterTopics + b.dialer.ID + "/" + direction
}

// allLetters is the filter for both directions, since a warning names only the latest refusal.
func (b *Bridge) allLetters() string { return b.letterTopic("#") }

// unsaved is what has left the window, and is not yet acknowledged to the group because a dead letter is not yet stored.
type unsaved struct {
	messages int                  // how many of the group's messages wait for that
	failures []deadletter.Failure // the events whose letters are still to be published
	receipts []node.Receipt       // the letters that are published, and may still lack copies
	failed   bool                 // the last attempt failed, and the next tick allows another
}

// setAsideOutgoing reports a message that cannot cross, and queues the dead letter of an event.
func (c *bridgeConnection) setAsideOutgoing(f bridging.Flight[outgoing]) {
	l := &f.Message
	m := &l.Message
	who := "the far end"
	if l.unfit {
		who = "the bridge"
	}
	why := l.failure
	if f.Fate == bridging.Convicted {
		why = fmt.Sprintf("it failed %d times while other messages passed: %s", f.Attempts, why)
	}
	// A bridge that forwards its own letters would otherwise make letters of them for ever.
	if !isLogged(m) || m.Kept || strings.HasPrefix(m.Topic, letterTopics) {
		c.bridge.report.refuse(who, m.Topic, why, "")
		return
	}
	c.unsaved.failures = append(c.unsaved.failures, deadletter.Failure{Message: c.bridge.gate.postFrom(m), ID: m.ID(), Cause: why, Attempts: f.Attempts})
	c.bridge.report.refuse(who, m.Topic, why, c.bridge.allLetters())
}

// saveLetters publishes the queued dead letters, and waits for their copies. It reports whether all are stored.
func (c *bridgeConnection) saveLetters() bool {
	u := &c.unsaved
	if len(u.failures) == 0 && len(u.receipts) == 0 {
		return true
	}
	if u.failed {
		return false
	}
	err := c.publishLetters()
	if err == nil {
		err = c.bridge.gate.node.Await(c.ctx, u.receipts...)
	}
	// A letter that the retention has evicted can get no more copies, and its event, which is older, is gone too.
	if err == nil || errors.Is(err, outbox.ErrEvicted) {
		u.receipts = nil
		c.bridge.report.obstacles.clear(unlettered)
		return true
	}
	if c.ctx.Err() == nil {
		u.failed = true
		c.bridge.report.obstacles.set(unlettered, time.Now(), fmt.Sprintf("this site cannot store a dead letter: %v", err))
	}
	return false
}

func (c *bridgeConnection) publishLetters() error {
	u := &c.unsaved
	for len(u.failures) > 0 {
		receipt, err := c.bridge.publishLetter(c.ctx, "out", u.failures[0])
		if err != nil {
			return err
		}
		u.receipts = receipt.appendTo(u.receipts)
		u.failures = u.failures[1:]
	}
	u.failures = nil
	return nil
}

// setAsideIncoming reports a message that this site refuses, and publishes the dead letter of an event. The inlet acknowledges the
// message once the letter has its copies.
func (c *bridgeConnection) setAsideIncoming(ctx context.Context, p *packet.Packet, a *arrival, ack *acknowledgement) error {
	b := c.bridge
	why := ack.refusal.text
	if !c.far.Hearsay {
		ack.refusal = nil // Azure Event Grid closes the connection at a failing PUBACK, and sends the message again
	}
	failure := deadletter.Failure{Message: postOf(p), ID: rand.Text(), Cause: why, Attempts: 1, Unread: c.line.reader.Skipped > 0}
	post := &failure.Message
	returned := a.trail != nil && a.trail.HasLeft(b.gate.site.all()) // this site has it already
	if post.Keep || post.Transient || returned {
		b.report.refuse("this site", p.Topic, why, "")
		return nil
	}
	if a.trail != nil {
		failure.ID = a.trail.ID
		post.Key = a.trail.Key[:min(len(a.trail.Key), wire.MaxKey)]
		post.Headers = append(post.Headers, node.Header{Key: crossing.Header, Value: a.trail.String()})
	}
	var err error
	ack.receipt, err = b.publishLetter(ctx, "in", failure)
	if err != nil {
		return err
	}
	b.report.refuse("this site", p.Topic, why, b.allLetters())
	return nil
}

// publishLetter does not wait for copies.
func (b *Bridge) publishLetter(ctx context.Context, direction string, f deadletter.Failure) (sent, error) {
	receipt, err := b.gate.postLetter(ctx, b.letterTopic(direction), f)
	if err == nil && !receipt.head.Repeated {
		b.report.deadLetters.Add(1)
	}
	return receipt, err
}
