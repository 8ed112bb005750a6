package mqtt

import (
	"slices"
	"time"

	"hearsay/internal/core/log/topic"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/wire"
	"hearsay/peer/mqtt/internal/convert"
	"hearsay/peer/mqtt/internal/refusal"
	"hearsay/peer/node"
)

const (
	// maxFilterBytes limits the memory for the filters of all clients. Each filter counts as its text plus filterBytes. At the limit,
	// new subscriptions are refused. Existing sessions can resume until twice the limit is in use.
	maxFilterBytes = 64 << 20
	filterBytes    = 256
)

var errFilterMemory = refusal.New(refusal.CauseQuota, packet.QuotaExceeded,
	"the filters of this peer's clients take %d MiB, which is the limit: use wildcards, or connect to another peer", maxFilterBytes>>20)

// subscription is one filter of a client.
type subscription struct {
	sessions.Grant
	filter  wire.Filter
	barrier *barrier       // excludes older messages; nil unless the client had unread messages when it subscribed
	id      uint32         // its subscription identifier, or 0
	options packet.Options // the subscription options, with the granted QoS
	merged  bool
	removed bool
}

func (s *subscription) String() string { return s.filter.String() }

// barrier marks the end of the log at the time of a SUBSCRIBE. A slow client may not have read that far yet.
// The barrier prevents the new subscription from matching those older messages.
type barrier struct {
	ends map[wire.Origin]uint64 // each publisher's last sequence number before the subscription; nil once the feed has passed them all
}

// filters is a set of subscriptions. The zero value is empty.
type filters struct{ topic.Set[*subscription] }

func (f *filters) matching(topic string, visit func(*subscription)) {
	ordinary := topic != "" && topic[0] != '$' // Match is exact for topics that do not begin with $. Other topics need a second check.
	f.Match(topic, func(s *subscription) {
		if !s.removed && (ordinary || s.filter.Match(topic) && !s.isShared()) {
			visit(s)
		}
	})
}

func (f *filters) selects(topic string) (found bool) {
	f.matching(topic, func(*subscription) { found = true })
	return found
}

// putFilter adds a subscription, or updates the existing one with the same filter. It returns the subscription that is now stored. The
// caller must hold the session's lock and outbound.mu.
func (c *client) putFilter(s *subscription) *subscription {
	c.countFilter(s, 1)
	old := c.outbound.filters.Get(s.String())
	if old == nil {
		c.outbound.filters.Add(s)
		return s
	}
	c.countFilter(old, -1)
	s.filter = old.filter // Keep the old, equal filter. The feed refers to its string, so only one copy stays in memory.
	*old = *s
	return old
}

// dropFilter removes a subscription. The caller must hold the session's lock and outbound.mu.
func (c *client) dropFilter(s *subscription) {
	s.removed = true
	c.outbound.filters.Remove(s.String())
	c.countFilter(s, -1)
	for _, b := range c.outbound.backlogs {
		b.spans.Remove(s.String())
	}
}

func (c *client) countFilter(s *subscription, sign int64) {
	c.filterCount.Add(sign)
	c.server.filterBytes.Add(sign * int64(filterBytes+len(s.String())))
	if s.isShared() {
		c.sharedCount.Add(sign)
	}
	if s.options&packet.NoLocal != 0 {
		c.noLocal.Add(sign)
	}
}

// refilter adds and removes topic filters on the client's feed, which reads its messages from the node.
func (c *client) refilter(add, remove []wire.Filter) {
	c.server.gate.OnLoop(func(time.Time) {
		c.server.gate.Core.WithReader(c.feed, func(r *readers.Reader) { r.Refilter(add, remove) })
	})
}

// grant says how a message is delivered to a client. It combines all matching subscriptions, so the client receives the message once.
type grant struct {
	matches bool
	qos     byte
	retain  bool
	ids     []uint32
}

func (g *grant) add(s *subscription, m *node.Message) {
	g.matches = true
	g.qos = max(g.qos, min(s.options.QoS(), convert.QosOf(m)))
	g.retain = g.retain || m.Kept && s.options&packet.RetainAsPublished != 0
	if s.id > 0 && !slices.Contains(g.ids, s.id) {
		g.ids = append(g.ids, s.id)
	}
}

// match finds the subscriptions that match m, a message from the feed, and combines them in g.
// If m is retained, late combines the matching subscriptions that began after m was published.
// Those may receive m only if it is still the topic's current retained message.
func (c *client) match(m *node.Message) (g, late grant) {
	o := &c.outbound
	o.mu.Lock()
	defer o.mu.Unlock()
	sent := c.sentAt(m)
	shownAs := convert.Header(m, convert.HeaderShown)
	logged := shownAs == ""
	missed := false
	o.filters.matching(m.Topic, func(s *subscription) {
		queues := s.options.QoS() > 0
		old := s.Began.Excludes(sent) || !queues && logged && m.Seq <= o.endsAtConnect[m.Origin]
		switch {
		case c.isEcho(s, m):
		case logged && !m.Current && s.barrier != nil && m.Seq <= s.barrier.ends[m.Origin]:
		case !old && shownAs != shownAsValue:
			g.add(s, m)
		case m.Kept && (s.options&packet.RetainedNever == 0 || !logged):
			late.add(s, m)
			late.retain = true
		default:
			missed = missed || queues && s.merged && len(o.backlogs) == 0
		}
	})
	if missed && !g.matches {
		// Count the message as lost.
		// It was meant for a backlog of this session, but a partition delayed it until that backlog was closed.
		c.server.countLoss(readers.Losses{Missed: 1})
	}
	// If the previous connection left this message unacknowledged, resend it even if the client has unsubscribed since (section 3.10.4).
	if len(o.unfinished) > 0 && m.Topic != "" && o.unfinished[m.ID()].ID != 0 {
		g.matches = true
		g.qos = 1
	}
	g.matches = g.matches && !o.overlaps(m, sent)
	return g, late
}

func (c *client) isEcho(s *subscription, m *node.Message) bool {
	return s.options&packet.NoLocal != 0 && convert.Header(m, convert.HeaderClient) == c.hash
}
