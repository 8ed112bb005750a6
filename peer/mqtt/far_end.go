package mqtt

import (
	"fmt"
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
	"hearsay/peer/node"
)

// saveAfter is the number of PUBACKs from a bridge after which its session is saved early, on the next tick.
// After a failover, all messages since the last save are resent, and the other site can detect only a limited number of duplicates.
// A busy bridge could exceed that number within the usual interval, saveEvery.
const saveAfter = bridging.MaxWindow / 2

// farEnd is the server's state for a client that is the Bridge of another site.
type farEnd struct {
	route
	names   []string // all names of the other site
	ingress siteIngress
	reader  lastReader

	acknowledged atomic.Uint64 // the number of PUBACKs from the bridge

	due bool // due is set when all retained messages must be resent to the bridge. outbound.mu guards it.

	// waiting is the resync of retained messages, which starts once the bridge has caught up with the log.
	// Only the sender goroutine accesses it.
	waiting comparison

	// resends schedules further resyncs for a site that may not repair outdated values. Only the sender goroutine accesses it.
	resends resends

	atEnd bool // The feed had reached the end of the log when the sender last checked.
}

// These texts advise the operator after a loss. The advice depends on who sent the lost messages.
const (
	missedRemedy        = "rebuild what depends on those messages; at the site that sends them, check the ACL, use --data, or raise --retain and --retain-bytes"
	foreignMissedRemedy = "rebuild what depends on those messages; have that broker keep its sessions (Mosquitto: persistence true), and give no other client this ID"
	sharedIDRemedy      = "give each site its own --bridge-user or --bridge-id"
)

// ownSiteRefusal begins the Reason String in CONNACK when a bridge connects to a peer of its own site.
// That refusal has a general reason code, after which a bridge would normally retry without its user properties.
// The bridge recognizes this text and does not retry. Other releases rely on the text, so it must never change.
const ownSiteRefusal = "the bridge is of this very site"

// maxAliases limits the additional site names in CONNECT. A site gains names when parts of its mesh merge.
// With more names than this, the remote peer may once mistake the site for a different one.
const maxAliases = 64

// openFarEnd sets up the client as the Bridge of another site, if its CONNECT names a site. It adds this site's name to CONNACK.
func (c *client) openFarEnd(connect, connack *packet.Packet) error {
	s := c.server
	far := userText(connect.Properties, siteProperty)
	if !isSiteName(far) {
		return nil
	}
	here, err := s.siteName(c.ctx)
	if err != nil {
		return unavailable(err)
	}
	if slices.Contains(s.site.all(), far) {
		return refuse(causeUnsupported, packet.Unacceptable, ownSiteRefusal+": give it another address, or if a data folder was copied, delete the value %s at one site", siteTopics+far)
	}
	f := &farEnd{route: route{here, far}}
	for _, p := range connect.Properties {
		if p.Key == siteProperty && len(f.names) <= maxAliases {
			f.names = append(f.names, p.Text)
		}
	}
	if runs, ok := lineage.Parse(userText(connect.Properties, lineageProperty)); ok {
		f.reader.own = runs.String()
	}
	if f.reader.own == "" && userText(connect.Properties, repairsProperty) == "" {
		f.resends.begin(time.Now())
	}
	if s.hasOtherSite(c, f.names) {
		s.bridgeRefusal.set(fmt.Sprintf("two sites have the bridge ID %.64q, and the second, at %v, is refused", c.id, c.socket.raw.RemoteAddr()), sharedIDRemedy)
		return refuse(causeTakenOver, packet.BadClientID, "another site is connected with the same client ID: %s. If this site has lost its data, that ends within a minute", sharedIDRemedy).
			warnedAs(doctor.BridgeRefused)
	}
	c.connection.Site = far
	connack.Properties = append(connack.Properties, userProperty(siteProperty, here))
	c.outbound.window = min(int(connect.Properties.Number(packet.ReceiveMaximum, maxInFlight)), bridging.MaxWindow)
	f.ingress = siteIngress{
		gate: s.gate, bridge: c.user + "\x00" + c.id, client: c.id, out: &c.out, counts: &s.crossings, postOf: c.postOf,
		refused: func(_ string, r *refusal) { c.refused(r) },
		missed:  func(loss bridging.Loss) { c.bridgeMissed("from", loss) },
	}
	f.ingress.order.reconnect = c.end
	f.ingress.start(c.ctx, &s.wg, c.end)
	c.outbound.farEnd = f
	return nil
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
	c.server.counts.missed.Add(loss.Count())
	c.server.bridgeLoss.set(text, missedRemedy)
	c.refused(refuse(causeMissed, 0, "%s: %s", text, missedRemedy).warnedAs(doctor.BridgeMissed))
}

// onCrossing handles a PUBLISH from the Bridge of another site.
func (c *client) onCrossing(p *packet.Packet) error {
	if p.Topic != noticeTopic {
		c.received.Add(1)
	}
	return c.outbound.farEnd.ingress.take(c.ctx, p, c.checkTopic(p.Topic))
}

// checkReadable returns a warning for the SUBACK of another site's bridge if the ACL denies some topics of a filter.
// The subscription is still granted. The bridge gets the allowed topics, and the denied messages are counted as lost.
func (c *client) checkReadable(wanted []*subscription) *refusal {
	rules := c.rules.Load()
	if rules == nil || c.outbound.farEnd == nil {
		return nil
	}
	for _, s := range wanted {
		if !rules.AllowAll(access.Read, s.filter) {
			r := refuse(causeForbidden, 0, "the ACL does not let this bridge read all of %.64q, and what it denies is skipped", s).warnedAs(doctor.BridgeRefused)
			c.refused(r)
			return r
		}
	}
	return nil
}

// withhold reports a message that is not sent to another site's bridge because the ACL denies it.
// The other site learns only the number of such messages.
func (s *sender) withhold(m *node.Message) {
	if !isLogged(m) || m.Kept { // A retained message is not lost: it is resent when the ACL changes.
		return
	}
	s.missed++
	text := fmt.Sprintf("the ACL denies the bridge %.64q an event on %.64q, which is skipped", s.id, m.Topic)
	s.server.bridgeRefusal.set(text, "correct the ACL, or narrow that site's --bridge-in; skipped events are not sent again")
	s.refused(refuse(causeForbidden, 0, "%s", text).warnedAs(doctor.BridgeRefused))
}

// errNewRules makes another site's bridge reconnect after the ACL has changed.
// The bridge then subscribes again, and gets all retained messages that the new rules allow.
var errNewRules = &refusal{reason: bridging.ConnectAgain, text: "the ACL has changed for this bridge"}

// mayCross reports whether m may be sent to the other site.
// It must not if that would create a loop, or if this peer made m up for its own subscribers.
// An example is the will of an unreachable peer's client.
// This peer may retract that will, but the other site would store it permanently.
func (s *sender) mayCross(m *node.Message) bool {
	if m.Seq == 0 || header(m, headerShown) != "" && m.Version() == "" {
		return false
	}
	if s.server.wouldLoop(m, s.outbound.farEnd.route) {
		s.server.crossings.looped.Add(1)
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
	due := f.resends.take(time.Now(), &f.waiting) || f.due
	f.due = false
	o.mu.Unlock()
	unreported := s.missed > 0 || s.gap
	if !due && !unreported && f.waiting.done() {
		return
	}
	wasAtEnd := f.atEnd && !due
	idle := false
	s.server.onLoop(func(time.Time) {
		if due {
			f.waiting = s.server.beginComparison()
		}
		s.server.core.WithReader(s.feed, func(r *readers.Reader) {
			f.atEnd = r.AtEnd()
			idle = f.atEnd && r.Queued() == 0
		})
	})
	if idle && unreported {
		notice := packet.Packet{Type: packet.Publish, Topic: noticeTopic, Properties: packet.Properties{userProperty(missedProperty, missedText(s.missed, s.gap))}}
		s.out.add(&notice, s.version, s.maxPacket)
		s.missed = 0
		s.gap = false
	}
	if idle || wasAtEnd {
		s.compare(&f.waiting)
	}
}

func (s *sender) compare(c *comparison) {
	var subscribed filters
	s.outbound.mu.Lock()
	for _, sub := range s.outbound.filters.All() {
		subscribed.Add(&subscription{filter: sub.filter})
	}
	s.outbound.mu.Unlock()
	for !c.done() && s.ctx.Err() == nil {
		list := s.server.compare(c, subscribed.selects)
		for i := range list {
			s.send(&list[i], grant{matches: true, qos: 1, retain: true}, nil)
		}
	}
}
