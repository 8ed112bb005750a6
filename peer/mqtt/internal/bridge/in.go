package bridge

import (
	"fmt"
	"strings"
	"sync"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/mqtt/bridging"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/internal/core/wire"
	"hearsay/peer/mqtt/internal/convert"
	"hearsay/peer/mqtt/internal/gate"
	"hearsay/peer/mqtt/internal/refusal"
)

// headerSession is a header of the stored list of a bridge's filters.
// It has the session number that the remote peer sent in CONNACK (convert.SessionProperty), so that a later connection can detect a change.
const headerSession = "mqtt-session"

// subscribing is the state of a bridge's subscriptions at the far end, for one connection.
type subscribing struct {
	saved   string // the text of the record that lists the filters
	session string // the remote peer's session number when that record was saved
	wanted  []string

	requests *bridging.Subscriptions
	recorded bool // this connection has saved the record
}

// openIngress prepares the connection to receive messages, and plans its SUBSCRIBE and UNSUBSCRIBE packets.
func (c *bridgeConnection) openIngress(wg *sync.WaitGroup) {
	b := c.bridge
	remedy := gate.MissedRemedy
	if c.line.Far == "" {
		remedy = gate.ForeignMissedRemedy
	}
	if limit := c.sessionLimit(); limit != nil && c.mayHaveOutlasted(*limit) {
		remedy = "rebuild what depends on those messages; the far end keeps the bridge's session for only " + limit.String() + ": " + shortSessionRemedy
	}
	c.ingress = gate.Ingress{
		Gate: b.gate, Bridge: b.dialer.group, Client: b.dialer.ID, Out: &c.out, Counts: &b.report.Crossings, PostOf: convert.PostOf,
		Clock:        c.line.Clock,
		Missed:       func(loss bridging.Loss) { b.missIncoming(loss, remedy) },
		SetAside:     c.setAsideIncoming,
		Acknowledged: func() { b.report.obstacles.clear(unstored) },
	}
	c.ingress.Replies = &gate.Replies{
		Gate: b.gate, Route: c.line.Route, Out: &c.out, MaxPacket: c.maxPacket,
		Supported: c.far.Hearsay && convert.UserText(c.line.connack.Properties, convert.RepliesProperty) != "",
		Sent:      func() { b.report.sent.Add(1) },
		Warn:      b.report.noteLostReply,
	}
	c.ingress.Replies.Start(c.ctx, wg)
	c.ingress.Start(c.ctx, wg, func(err error) { c.end(c.blockedBy(err)) })
	c.ingress.Order.Reconnect = c.end
	c.watchForClone(wg)
	if c.line.Far == "" && len(b.dialer.in) > 0 {
		c.ingress.OrderByConnection(c.ctx)
	}
	s := &c.subscription
	s.wanted = b.dialer.in.Filters()
	s.saved, s.session = b.loadFilters(b.dialer.group)
	if len(s.wanted) == 0 { // The connection uses Clean Start, so no filter remains at the far end.
		s.requests = bridging.NewSubscriptions(time.Now(), c.far, b.rounds, nil)
		c.saveFilters(nil)
		return
	}
	earlier := strings.FieldsFunc(s.saved, func(r rune) bool { return r == '\n' })
	s.requests = bridging.NewSubscriptions(time.Now(), c.far, b.rounds, earlier)
	switch {
	case s.saved != "" && !c.line.connack.Present: // the session has expired, or the far end has lost it
		c.ingress.Unreported.Gap = true
		b.missIncoming(c.ingress.Unreported, remedy)
	case s.saved != "" && s.session != "" && s.session != c.session():
		c.ingress.Unreported.Gap = true
		b.missIncoming(c.ingress.Unreported, "rebuild what depends on those messages; another site or client has had this bridge's session: "+gate.SharedIDRemedy)
	case !c.line.connack.Present: // the first session under this name, which may come from a new address
		if former := b.abandonedSessions(c.ctx); len(former) > 0 {
			c.ingress.Unreported.Gap = true
			b.missIncoming(c.ingress.Unreported, "this far end does not have the session of "+strings.Join(former, " or ")+
				"; to fetch what was queued for it, run the bridge once more with its former address and name")
		}
	}
}

// filtersTopic returns the topic of the record that lists a bridge's incoming filters.
func filtersTopic(group string) string { return gate.BridgeTopics + sessions.Hash(group) }

// loadFilters returns the text of that record, and the remote peer's session number when it was saved.
func (b *Bridge) loadFilters(group string) (text, session string) {
	b.gate.OnLoop(func(time.Time) {
		if v := b.gate.Table.Get(filtersTopic(group)); v != nil {
			text = string(v.Text)
			session = values.Header(v.Headers, headerSession)
		}
	})
	return text, session
}

// subscribe sends the next SUBSCRIBE or UNSUBSCRIBE, or the PINGREQ that follows them, if one is due.
func (c *bridgeConnection) subscribe(now time.Time) {
	requests := c.subscription.requests
	if request := requests.Next(now, c.window.Busy()); request != nil {
		c.write(request)
	}
	if requests.NeedsPing(now) {
		c.ping()
	}
}

// onSuback handles a SUBACK or an UNSUBACK.
func (c *bridgeConnection) onSuback(p *packet.Packet) {
	s := &c.subscription
	s.requests.Answer(time.Now(), p)
	c.bridge.report.noteFilterProblem(s.requests.Problem())
	c.reportSubscriptions()
	if s.requests.Answered() && !s.recorded {
		s.recorded = true
		c.saveFilters(s.wanted)
	}
}

// reportSubscriptions warns while the far end closes the connection over a filter. It ends the warning once all filters are answered.
func (c *bridgeConnection) reportSubscriptions() {
	obstacles := &c.bridge.report.obstacles
	if blame := c.bridge.rounds.Blame(); blame != "" {
		obstacles.set(unsubscribed, time.Now(), blame)
	} else if c.subscription.requests.Answered() {
		obstacles.clear(unsubscribed)
	}
}

func (c *bridgeConnection) session() string {
	return convert.UserText(c.line.connack.Properties, convert.SessionProperty)
}

func (c *bridgeConnection) saveFilters(list []string) {
	if text := strings.Join(list, "\n"); text != c.subscription.saved || text != "" && c.session() != c.subscription.session {
		s := c.bridge.gate
		w := s.RecordOf(filtersTopic(c.bridge.dialer.group), []byte(text))
		gate.AddHeader(&w.Post, headerSession, c.session())
		if _, err := s.Post(c.ctx, w); err != nil && c.ctx.Err() == nil {
			c.bridge.log.Warn("bridge: its filters are not saved, so a session that the far end loses goes unnoticed", "err", err)
		}
	}
}

func (c *bridgeConnection) onPublish(p *packet.Packet) error {
	var denied *refusal.Error
	topic, routed := c.bridge.dialer.in.Map(p.Topic)
	if routed {
		p.Topic = topic
	}
	reader := &c.line.reader
	switch err := wire.CheckTopic(p.Topic); {
	case err != nil:
		denied = refusal.New(refusal.CauseTopic, packet.BadTopic, "%v", err)
	case !routed && !c.ingress.Replies.Awaits(p.Topic):
		denied = refusal.New(refusal.CauseForbidden, packet.NotAuthorized, "no filter of --bridge-in matches it")
	case reader.Skipped > 0:
		denied = refusal.New(refusal.CauseTooLarge, packet.Unacceptable, "it has %d bytes, and the limit is %d", reader.Skipped, reader.Limit)
	case reader.Flaw != nil:
		denied = refusal.New(refusal.CauseMalformed, packet.Unacceptable, "%v", reader.Flaw)
	}
	if err := c.ingress.Take(c.ctx, p, denied); err != nil {
		return c.blockedBy(err)
	}
	return nil
}

// blockedBy records in the status that err blocks incoming messages, unless the connection has already ended. It returns err.
func (c *bridgeConnection) blockedBy(err error) error {
	if c.ctx.Err() == nil {
		c.bridge.report.obstacles.set(unstored, time.Now(), fmt.Sprintf("this site cannot accept the next message: %v", err))
	}
	return err
}
