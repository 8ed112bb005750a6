package mqtt

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"hearsay/peer/internal/sessions"
	"hearsay/peer/internal/values"
	"hearsay/peer/mqtt/internal/bridging"
	"hearsay/peer/mqtt/internal/packet"
	"hearsay/peer/wire"
)

// bridgeTopics begins the hidden value that has the filters of a bridge's session, one in a line. By it any peer of the site knows
// that the far end has lost the session, and which filters an earlier configuration has left there.
const bridgeTopics = ownLevel + "/bridge/"

// headerSession has the far end's sessionProperty in that value.
const headerSession = "mqtt-session"

// The packet IDs of SUBSCRIBE and UNSUBSCRIBE, which messages never have.
const (
	subscribeID = bridging.LastID + 1 + iota
	unsubscribeID
)

// subscribing is a connection's filters at the far end.
type subscribing struct {
	topic   string // of their record
	saved   string // its text
	session string // its headerSession
	wanted  []string
}

// openInlet subscribes, and lets messages in.
func (c *connection) openInlet(wg *sync.WaitGroup) {
	b := c.bridge
	remedy := missedRemedy
	if c.line.far == "" {
		remedy = foreignMissedRemedy
	}
	c.inlet = inlet{
		gate: b.gate, bridge: b.dialer.group, client: b.dialer.ID, out: &c.out, counts: &b.report.crossings, postOf: postOf,
		refused: func(topic string, r *refusal) { b.report.refuse("this site", topic, r.text) },
		missed:  func(loss bridging.Loss) { b.report.miss("from", loss, remedy) },
	}
	c.inlet.start(c.ctx, wg, c.end)
	if c.line.far == "" && len(b.dialer.in) > 0 {
		c.inlet.orderByConnection(c.ctx)
	}
	s := &c.subscription
	s.topic = bridgeTopics + sessions.Hash(b.dialer.group)
	s.wanted = b.dialer.in.Filters()
	b.gate.onLoop(func(time.Time) {
		if v := b.gate.table.Get(s.topic); v != nil {
			s.saved = string(v.Text)
			s.session = values.Header(v.Headers, headerSession)
		}
	})
	if len(s.wanted) == 0 {
		c.saveFilters(nil)
		return
	}
	switch {
	case s.saved != "" && !c.line.connack.Present: // the session has expired, or the far end has lost it
		c.inlet.untold.Gap = true
		b.report.miss("from", c.inlet.untold, remedy)
	case s.saved != "" && s.session != "" && s.session != c.session():
		c.inlet.untold.Gap = true
		b.report.miss("from", c.inlet.untold, "rebuild what depends on those messages; another site or client has had this bridge's session: "+sharedIDRemedy)
	}
	unsubscribe := packet.Packet{Type: packet.Unsubscribe, ID: unsubscribeID}
	for text := range strings.SplitSeq(s.saved, "\n") {
		if text != "" && !slices.Contains(s.wanted, text) {
			unsubscribe.Filters = append(unsubscribe.Filters, packet.Filter{Text: text})
		}
	}
	if len(unsubscribe.Filters) > 0 {
		c.write(&unsubscribe)
	}
	subscribe := packet.Packet{Type: packet.Subscribe, ID: subscribeID}
	for _, text := range s.wanted {
		subscribe.Filters = append(subscribe.Filters, packet.Filter{Text: text, Options: 1 | packet.RetainAsPublished})
	}
	c.write(&subscribe)
}

func (c *connection) onSuback(p *packet.Packet) error {
	wanted := c.subscription.wanted
	for i, reason := range p.Reasons[:min(len(p.Reasons), len(wanted))] {
		switch {
		case reason.Failed():
			c.bridge.report.lack(fmt.Sprintf("the far end refuses the filter %q: %s", wanted[i], bridging.Explain(p.Type, reason, p.Properties)))
		case reason == 0:
			c.bridge.report.lack(fmt.Sprintf("the far end grants the filter %q only QoS 0, so a broken line loses messages", wanted[i]))
		}
	}
	if warning, given := p.Properties.Find(packet.ReasonString); given && c.line.far != "" {
		c.bridge.report.lack(fmt.Sprintf("the far end says %.200q", warning.Text))
	}
	c.saveFilters(wanted)
	return nil
}

func (c *connection) session() string { return userText(c.line.connack.Properties, sessionProperty) }

func (c *connection) saveFilters(list []string) {
	if text := strings.Join(list, "\n"); text != c.subscription.saved || text != "" && c.session() != c.subscription.session {
		s := c.bridge.gate
		w := s.recordOf(c.subscription.topic, []byte(text))
		addHeader(&w.Post, headerSession, c.session())
		if _, err := s.post(c.ctx, w); err != nil && c.ctx.Err() == nil {
			c.bridge.log.Warn("bridge: its filters are not saved, so a session that the far end loses goes unnoticed", "err", err)
		}
	}
}

func (c *connection) onPublish(p *packet.Packet) error {
	var denied *refusal
	topic, routed := c.bridge.dialer.in.Map(p.Topic)
	if routed {
		p.Topic = topic
	}
	if err := wire.CheckTopic(p.Topic); err != nil {
		denied = refuse(causeTopic, packet.BadTopic, "%v", err)
	} else if !routed {
		denied = refuse(causeForbidden, packet.NotAuthorized, "no filter of --bridge-in matches it")
	}
	return c.inlet.take(c.ctx, p, denied)
}
