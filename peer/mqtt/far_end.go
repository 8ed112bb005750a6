package mqtt

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"hearsay/internal/core/mqtt/bridging"
	"hearsay/internal/core/mqtt/lineage"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/mqtt/roster"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/internal/core/read/readers"
	"hearsay/peer/internal/format/access"
	"hearsay/peer/node"
)

// saveAfter is how many acknowledgements of a bridge have its session saved with the next tick. After saveEvery, a failover would
// repeat more messages than the other site has keys for.
const saveAfter = bridging.MaxWindow / 2

// farEnd is what the server keeps for a client that is the bridge of another site.
type farEnd struct {
	route
	names   []string // all of the other site
	ingress siteIngress
	reader  lastReader

	acknowledged atomic.Uint64 // by the bridge

	due     bool       // a comparison is, in the place of retained messages; under the lock of outbound
	waiting comparison // for the end of the backlog; the sender's
	atEnd   bool       // the batch that the sender took last has ended the backlog
}

// What to do about a loss, by the kind of its sender.
const (
	missedRemedy        = "rebuild what depends on those messages; at the site that sends them, check the ACL, use --data, or raise --retain and --retain-bytes"
	foreignMissedRemedy = "rebuild what depends on those messages; have that broker keep its sessions (Mosquitto: persistence true), and give no other client this ID"
	sharedIDRemedy      = "give each site its own --bridge-user or --bridge-id"
)

// ownSiteRefusal begins the only refusal of a bridge's CONNECT that has a general reason code. A bridge recognizes a peer of any
// release by it, so it must never change.
const ownSiteRefusal = "the bridge is of this very site"

// maxAliases bounds the names of a site in CONNECT. With more, a far end may take it for another site once.
const maxAliases = 64

// openFarEnd answers a CONNECT that names a site with the name of this one.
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
	if s.hasOtherSite(c, f.names) {
		s.bridgeRefusal.set(fmt.Sprintf("two sites have the bridge ID %.64q, and the second, at %v, is refused", c.id, c.socket.raw.RemoteAddr()), sharedIDRemedy)
		return refuse(causeTakenOver, packet.BadClientID, "another site is connected with the same client ID: %s. If this site has lost its data, that ends within a minute", sharedIDRemedy)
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

// hasOtherSite reports whether a client's ID is in use, at any peer, by the bridge of a site that has none of some names.
func (s *Server) hasOtherSite(c *client, names []string) bool {
	isOther := func(k roster.Connection) bool { return k.Site != "" && !slices.Contains(names, k.Site) }
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.roster[c.connection.Client()], isOther)
}

// claimForSite notes which site has a bridge's session, and since when. Another name may be that of the same site without its disks,
// so it inherits what waits. If the earlier one returns, it finds another time than the one that it knows.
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

// bridgeMissed reports a loss on the way to the other site, or from it.
func (c *client) bridgeMissed(direction string, loss bridging.Loss) {
	text := fmt.Sprintf("messages %s the site of the bridge %.64q have not crossed (%v, of any topic)", direction, c.id, loss)
	c.server.counts.missed.Add(loss.Count())
	c.server.bridgeLoss.set(text, missedRemedy)
	c.refused(refuse(causeMissed, 0, "%s: %s", text, missedRemedy))
}

// onCrossing is onPublish for such a client.
func (c *client) onCrossing(p *packet.Packet) error {
	if p.Topic != noticeTopic {
		c.received.Add(1)
	}
	return c.outbound.farEnd.ingress.take(c.ctx, p, c.checkTopic(p.Topic))
}

// checkReadable tells a bridge of a filter that the ACL does not wholly allow. It is granted, so that what is withheld is counted.
func (c *client) checkReadable(wanted []*subscription) *refusal {
	rules := c.rules.Load()
	if rules == nil || c.outbound.farEnd == nil {
		return nil
	}
	for _, s := range wanted {
		if !rules.AllowAll(access.Read, s.filter) {
			r := refuse(causeForbidden, 0, "the ACL does not let this bridge read all of %.64q, and what it denies is passed over", s)
			c.refused(r)
			return r
		}
	}
	return nil
}

// withhold reports an event that the ACL denies to a bridge. The other site learns only how many there are.
func (s *sender) withhold(m *node.Message) {
	if !isLogged(m) || m.Kept { // a comparison brings a value, once the ACL allows that
		return
	}
	s.missed++
	text := fmt.Sprintf("the ACL denies the bridge %.64q an event on %.64q, which is passed over", s.id, m.Topic)
	s.server.bridgeRefusal.set(text, "correct the ACL, or narrow that site's --bridge-in; events that were passed over are not sent again")
	s.refused(refuse(causeForbidden, 0, "%s", text))
}

// errNewRules has a bridge subscribe and compare again, by which it learns what the ACL allows now.
var errNewRules = &refusal{"", bridging.ConnectAgain, "the ACL has changed for this bridge"}

// mayCross reports whether a message of the feed goes to the other site. A will that is only shown is a guess, which would become a
// fact there.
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

// tendFarEnd sends what no message of the feed brings: the notice of a loss, and a comparison. The sender calls it between batches.
func (s *sender) tendFarEnd() {
	o := &s.outbound
	f := o.farEnd
	o.mu.Lock()
	due := f.due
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
