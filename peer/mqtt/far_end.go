package mqtt

import (
	"fmt"
	"math"
	"slices"
	"sync/atomic"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/mqtt/bridging"
	"hearsay/internal/core/mqtt/lineage"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/mqtt/roster"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/internal/core/read/readers"
	"hearsay/peer/internal/format/access"
	"hearsay/peer/mqtt/internal/convert"
	"hearsay/peer/mqtt/internal/gate"
	"hearsay/peer/mqtt/internal/refusal"
	"hearsay/peer/mqtt/internal/wait"
	"hearsay/peer/node"
)

// saveAfter is the number of PUBACKs from a bridge after which its session is saved early, on the next tick.
// After a failover, all messages since the last save are resent, and the other site can detect only a limited number of duplicates.
// A busy bridge could exceed that number within the usual interval, saveEvery.
const saveAfter = bridging.MaxWindow / 2

// farEnd is the server's state for a client that is the Bridge of another site.
type farEnd struct {
	gate.Route
	names   []string // all names of the other site
	ingress gate.Ingress
	reader  lastReader

	acknowledged atomic.Uint64 // the number of PUBACKs from the bridge

	due bool // due is set when all retained messages must be resent to the bridge. outbound.mu guards it.

	// waiting is the resync of retained messages, which starts once the bridge has caught up with the log.
	// Only the sender goroutine accesses it.
	waiting gate.Comparison

	atEnd bool // The feed had reached the end of the log when the sender last checked.
}

// openFarEnd sets up the client as the Bridge of another site, if its CONNECT names a site. It adds this site's name to CONNACK.
func (c *client) openFarEnd(connect, connack *packet.Packet, clock *gate.Clock) error {
	s := c.server
	far := convert.UserText(connect.Properties, convert.SiteProperty)
	if !gate.IsSiteName(far) {
		return nil
	}
	if convert.UserText(connect.Properties, convert.RepairsProperty) == "" {
		return c.refuseOldBridge()
	}
	here, err := s.gate.SiteName(c.ctx, s.log)
	if err != nil {
		return unavailable(err)
	}
	if slices.Contains(s.gate.Site.All(), far) {
		return refusal.New(refusal.CauseUnsupported, packet.Unacceptable, gate.OwnSiteRefusal+": give it another address, or if a data folder was copied, delete the value %s at one site", gate.SiteTopics+far)
	}
	f := &farEnd{Route: gate.Route{Here: here, Far: far, Clock: clock}}
	for _, p := range connect.Properties {
		if p.Key == convert.SiteProperty && len(f.names) <= gate.MaxAliases {
			f.names = append(f.names, p.Text)
		}
	}
	if runs, ok := lineage.Parse(convert.UserText(connect.Properties, convert.LineageProperty)); ok {
		f.reader.own = runs.String()
	}
	if s.hasOtherSite(c, f.names) {
		s.bridgeRefusal.Set(fmt.Sprintf("two sites have the bridge ID %.64q, and the second, at %v, is refused", c.id, c.socket.raw.RemoteAddr()), gate.SharedIDRemedy)
		return refusal.New(refusal.CauseTakenOver, packet.BadClientID, "another site is connected with the same client ID: %s. If this site has lost its data, that ends within a minute", gate.SharedIDRemedy).
			WarnedAs(doctor.BridgeRefused)
	}
	c.connection.Site = far
	connack.Properties = append(connack.Properties, convert.UserProperty(convert.SiteProperty, here), convert.UserProperty(convert.RepliesProperty, "1"))
	c.outbound.window = min(int(connect.Properties.Number(packet.ReceiveMaximum, maxInFlight)), bridging.MaxWindow)
	f.ingress = gate.Ingress{
		Gate: s.gate, Bridge: c.user + "\x00" + c.id, Client: c.id, Out: &c.out, Counts: &s.crossings, PostOf: c.postOf, Clock: clock,
		Refused: func(_ string, r *refusal.Error) { c.refused(r) },
		Missed: func(loss bridging.Loss) {
			c.server.gate.Core.CountLoss(gate.LossesOf(loss))
			c.bridgeMissed("from", loss)
		},
	}
	f.ingress.Order.Reconnect = c.end
	f.ingress.Replies = &gate.Replies{
		Gate: s.gate, Route: f.Route, Out: &c.out, MaxPacket: connect.Properties.Number(packet.MaximumPacketSize, math.MaxUint32),
		Supported: convert.UserText(connect.Properties, convert.RepliesProperty) != "",
		Sent:      func() { c.delivered.Add(1) },
		Warn:      c.bridgeLostReply,
	}
	f.ingress.Replies.Start(c.ctx, &s.wg)
	f.ingress.Start(c.ctx, &s.wg, c.end)
	c.outbound.farEnd = f
	return nil
}

// refuseOldBridge refuses a bridge that does not promise to repair outdated values, which would then stay at its site.
// The reason code must not be a general one: after that, the bridge would connect again as an ordinary client.
func (c *client) refuseOldBridge() *refusal.Error {
	const remedy = "upgrade the peers that run that bridge to release 0.10.0 or later"
	text := fmt.Sprintf("the bridge %.64q is of a release that is too old", c.id)
	c.server.bridgeRefusal.Set(fmt.Sprintf("%s, and is refused at %v", text, c.socket.raw.RemoteAddr()), remedy)
	return refusal.New(refusal.CauseUnsupported, bridging.Banned, "%s: %s", text, remedy).WarnedAs(doctor.BridgeRefused)
}

// tickFarEnd wakes the sender for another site's bridge regularly, until the connection ends. The
// sender may be waiting to resend all retained messages once it has caught up with the log.
func (c *client) tickFarEnd() {
	for wait.ForTick(c.ctx) {
		c.outbound.mu.Lock()
		c.outbound.interrupt()
		c.outbound.mu.Unlock()
	}
}

// hasOtherSite reports whether the bridge of a different site is connected to any peer with the client ID of c. names are the names of
// the site that c belongs to.
func (s *Server) hasOtherSite(c *client, names []string) bool {
	isOther := func(k roster.Connection) bool { return k.Site != "" && !slices.Contains(names, k.Site) }
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.roster[c.connection.Client()], isOther)
}

// claimForSite records since which connection the bridge's site has owned the session. r is the stored session, or nil.
//
// A site with an unknown name takes over the session and its queued messages, because it may be the same site after a disk loss.
// That changes siteSince, which CONNACK reports. If the earlier site returns, it sees the change and knows that it has missed messages.
func (s *session) claimForSite(r *sessions.Record) {
	f := s.client.outbound.farEnd
	switch {
	case f == nil:
	case r != nil && slices.Contains(f.names, r.Site):
		s.siteSince = r.SiteSince
		f.reader.prior = r.SiteReader
	default:
		s.siteSince = s.client.connection.Since
	}
}

// bridgeMissed reports lost messages. direction is "to" or "from" the other site.
func (c *client) bridgeMissed(direction string, loss bridging.Loss) {
	text := fmt.Sprintf("messages %s the site of the bridge %.64q have not crossed (%v, of any topic)", direction, c.id, loss)
	c.server.counts.addLoss(gate.LossesOf(loss))
	c.server.bridgeLoss.Set(text, gate.MissedRemedy)
	c.refused(refusal.New(refusal.CauseMissed, 0, "%s: %s", text, gate.MissedRemedy).WarnedAs(doctor.BridgeMissed))
}

// bridgeLostReply reports that the reply to a request cannot cross.
func (c *client) bridgeLostReply(text, remedy string) {
	text = fmt.Sprintf("%s (the bridge is %.64q)", text, c.id)
	c.server.bridgeReply.Set(text, remedy)
	c.refused(refusal.New(refusal.CauseNoReply, 0, "%s: %s", text, remedy).WarnedAs(doctor.BridgeReplies))
}

// onCrossing handles a PUBLISH from the Bridge of another site.
func (c *client) onCrossing(p *packet.Packet) error {
	if p.Topic != convert.NoticeTopic {
		c.received.Add(1)
	}
	in := &c.outbound.farEnd.ingress
	if in.Replies.Awaits(p.Topic) { // The ACL has let this bridge read the request.
		return in.Take(c.ctx, p, nil)
	}
	return in.Take(c.ctx, p, c.checkTopic(p.Topic))
}

// checkReadable returns a warning for the SUBACK of another site's bridge if the ACL denies some topics of a filter.
// The subscription is still granted. The bridge gets the allowed topics, and the denied messages are counted as lost.
func (c *client) checkReadable(wanted []*subscription) *refusal.Error {
	rules := c.rules.Load()
	if rules == nil || c.outbound.farEnd == nil {
		return nil
	}
	for _, s := range wanted {
		if !rules.AllowAll(access.Read, s.filter) {
			r := refusal.New(refusal.CauseForbidden, 0, "the ACL does not let this bridge read all of %.64q, and what it denies is skipped", s).WarnedAs(doctor.BridgeRefused)
			c.refused(r)
			return r
		}
	}
	return nil
}

// withhold reports a message that is not sent to another site's bridge because the ACL denies it.
// The other site learns only the number of such messages.
func (s *sender) withhold(m *node.Message) {
	if !convert.IsLogged(m) || m.Kept { // A retained message is not lost: it is resent when the ACL changes.
		return
	}
	s.missed++
	text := fmt.Sprintf("the ACL denies the bridge %.64q an event on %.64q, which is skipped", s.id, m.Topic)
	s.server.bridgeRefusal.Set(text, "correct the ACL, or narrow that site's --bridge-in; skipped events are not sent again")
	s.refused(refusal.New(refusal.CauseForbidden, 0, "%s", text).WarnedAs(doctor.BridgeRefused))
}

// errNewRules makes another site's bridge reconnect after the ACL has changed.
// The bridge then subscribes again, and gets all retained messages that the new rules allow.
var errNewRules = &refusal.Error{Reason: bridging.ConnectAgain, Text: "the ACL has changed for this bridge"}

// mayCross reports whether m may be sent to the other site.
// It must not if that would create a loop, or if this peer made m up for its own subscribers.
// An example is the will of an unreachable peer's client.
// This peer may retract that will, but the other site would store it permanently.
func (s *sender) mayCross(m *node.Message) bool {
	if m.Seq == 0 || convert.Header(m, convert.HeaderShown) != "" && m.Version() == "" {
		return false
	}
	if s.server.gate.WouldLoop(m, s.outbound.farEnd.Route) {
		s.server.crossings.Looped.Add(1)
		return false
	}
	return true
}

// tendFarEnd sends another site's bridge the packets that do not come from the log.
// Those are the report of lost messages, and the resync of all retained messages. The sender calls it between batches.
func (s *sender) tendFarEnd() {
	o := &s.outbound
	f := o.farEnd
	o.mu.Lock()
	due := f.due
	f.due = false
	o.mu.Unlock()
	unreported := s.missed > 0 || s.gap
	if !due && !unreported && f.waiting.Done() {
		return
	}
	wasAtEnd := f.atEnd && !due
	idle := false
	s.server.gate.OnLoop(func(time.Time) {
		if due {
			f.waiting = s.server.gate.BeginComparison()
		}
		s.server.gate.Core.WithReader(s.feed, func(r *readers.Reader) {
			f.atEnd = r.AtEnd()
			idle = f.atEnd && r.Queued() == 0
		})
	})
	if idle && unreported {
		notice := packet.Packet{Type: packet.Publish, Topic: convert.NoticeTopic, Properties: packet.Properties{convert.UserProperty(convert.MissedProperty, missedText(s.missed, s.gap))}}
		s.out.Add(&notice, s.version, s.maxPacket)
		s.missed = 0
		s.gap = false
	}
	if idle || wasAtEnd {
		s.compare(&f.waiting)
	}
}

func (s *sender) compare(c *gate.Comparison) {
	var subscribed filters
	s.outbound.mu.Lock()
	for _, sub := range s.outbound.filters.All() {
		subscribed.Add(&subscription{filter: sub.filter})
	}
	s.outbound.mu.Unlock()
	for !c.Done() && s.ctx.Err() == nil {
		list := s.server.gate.Compare(c, subscribed.selects)
		for i := range list {
			s.send(&list[i], grant{matches: true, qos: 1, retain: true}, nil)
		}
	}
}
