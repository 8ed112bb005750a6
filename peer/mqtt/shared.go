package mqtt

import (
	"context"
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/internal/core/wire"
	"hearsay/peer/internal/format/access"
)

// A shared subscription is a filter of its session like any other, under its whole text, and matches nothing in the client's feed.
// While the client is connected, it is a member of the consumer group that has this text as its name: see member.go.

// maxLateSubacks bounds a client's SUBACKs that wait for their groups. At the limit the server stops reading from it.
const maxLateSubacks = 64

func (s *subscription) isShared() bool { return strings.HasPrefix(s.String(), sessions.SharePrefix) }

// topicsOf returns the filter within a subscription's text: all of that, unless it is shared.
func topicsOf(text string) (wire.Filter, *refusal) {
	inner := text
	if first, rest, _ := strings.Cut(text, "/"); first+"/" == sessions.SharePrefix {
		var name string
		name, inner, _ = strings.Cut(rest, "/")
		if !isTopicName(name) || inner == "" {
			return wire.Filter{}, refuse(causeTopic, packet.BadFilter, "%.64q is no shared subscription: write $share/NAME/FILTER, without a wildcard in the name", text)
		}
	}
	filter, err := wire.ParseFilter(inner)
	if err != nil {
		return wire.Filter{}, refuse(causeTopic, packet.BadFilter, "%v", err)
	}
	return filter, nil
}

// checkShare says why the client cannot be a member for a subscription. A message that it may not read would be lost to all members.
func (c *client) checkShare(s *subscription) *refusal {
	rules := c.rules.Load()
	if rules == nil || !s.isShared() {
		return nil
	}
	if topics, _ := topicsOf(s.String()); rules.AllowAll(access.Read, topics) {
		return nil
	}
	return refuse(causeForbidden, packet.NotAuthorized, "the client gets nothing of %.64q: one line of the ACL must let it read all topics of that filter, and none may deny any", s.String())
}

// tendMembers follows CONNACK, and each change of the filters or the ACL.
func (c *client) tendMembers() {
	c.outbound.mu.Lock()
	defer c.outbound.mu.Unlock()
	c.matchMembers()
}

// matchMembers has the client be a member for each shared subscription that it may read, and for no other. The caller has the lock.
func (c *client) matchMembers() {
	o := &c.outbound
	o.members = slices.DeleteFunc(o.members, func(m *member) bool {
		s := o.filters.Get(m.group)
		over := s == nil || c.checkShare(s) != nil
		if over {
			m.leave()
		}
		return over
	})
	if int64(len(o.members)) == c.sharedCount.Load() || c.ctx.Err() != nil {
		return
	}
	for _, s := range o.filters.All() {
		if !s.isShared() || o.member(s.String()) != nil {
			continue
		}
		if r := c.checkShare(s); r != nil {
			c.refused(r)
			continue
		}
		o.members = append(o.members, c.startMember(s.String()))
	}
}

// member returns that of a group, or nil. The caller has the lock.
func (o *outbound) member(group string) *member {
	if i := slices.IndexFunc(o.members, func(m *member) bool { return m.group == group }); i >= 0 {
		return o.members[i]
	}
	return nil
}

// reserveSuback checks the shared subscriptions of a SUBSCRIBE, if it has any, and waits until its SUBACK may be a late one.
func (c *client) reserveSuback(p *packet.Packet) error {
	if !slices.ContainsFunc(p.Filters, isSharedFilter) {
		return nil
	}
	if slices.ContainsFunc(p.Filters, func(f packet.Filter) bool { return isSharedFilter(f) && f.Options&packet.NoLocal != 0 }) {
		return refuse(causeMalformed, packet.ProtocolError, "a shared subscription cannot have No Local: leave that out") // section 3.8.3.1
	}
	if c.inbound.lateSubacks == nil {
		c.inbound.lateSubacks = make(chan struct{}, maxLateSubacks)
	}
	return acquire(c.ctx, c.inbound.lateSubacks)
}

// answerOnceJoined sends SUBACK once the groups of its shared subscriptions get all that is published. That takes about a second, in
// which the client's other packets are handled.
func (c *client) answerOnceJoined(p, suback *packet.Packet) {
	members := c.membersFor(p, suback)
	c.server.wg.Go(func() {
		defer func() { <-c.inbound.lateSubacks }()
		for i, m := range members {
			<-m.joined
			if m.refusal != nil {
				suback.Reasons[i] = m.refusal.reason
			}
		}
		if c.ctx.Err() == nil {
			c.answer(suback, nil)
			c.out.flush(writeSize)
		}
	})
}

// membersFor begins the members that a SUBSCRIBE was granted, and returns them by the index of their filter.
func (c *client) membersFor(p, suback *packet.Packet) map[int]*member {
	o := &c.outbound
	o.mu.Lock()
	defer o.mu.Unlock()
	c.matchMembers()
	members := map[int]*member{}
	for i, f := range p.Filters {
		if m := o.member(f.Text); m != nil && !suback.Reasons[i].Failed() {
			m.asked = true
			members[i] = m
		}
	}
	return members
}

func isSharedFilter(f packet.Filter) bool { return strings.HasPrefix(f.Text, sessions.SharePrefix) }

// awaitMembers has a client's message wait for its own shared subscriptions of that topic, since it need not wait for SUBACK.
func (c *client) awaitMembers(topic string) {
	for _, m := range c.allMembers() {
		if m.topics.Match(topic) {
			<-m.joined
		}
	}
}

func (c *client) allMembers() []*member {
	if c.sharedCount.Load() == 0 {
		return nil
	}
	c.outbound.mu.Lock()
	defer c.outbound.mu.Unlock()
	return slices.Clone(c.outbound.members)
}

// vouch follows the acknowledgement of the client's oldest message. The jobs of its members may only wait behind that one, so it is
// a sign for all. PINGREQ is none: a library sends it while the handler hangs.
func (c *client) vouch() {
	if c.sharedCount.Load() == 0 || time.Since(c.inbound.vouchedAt) < tick {
		return
	}
	c.inbound.vouchedAt = time.Now()
	for _, m := range c.allMembers() {
		if w := m.worker.Load(); w != nil {
			w.Alive()
		}
	}
}

// refuseMember ends a shared subscription whose group cannot be joined. Without a SUBACK to say so, it ends the connection.
func (c *client) refuseMember(ctx context.Context, m *member, r *refusal) {
	if acquire(ctx, c.session.lock) != nil {
		return
	}
	defer func() { <-c.session.lock }()
	c.outbound.mu.Lock()
	asked := m.asked
	c.outbound.mu.Unlock()
	switch {
	case ctx.Err() != nil:
	case !asked || r == errStopping:
		c.end(r)
	default:
		m.refusal = r
		c.refused(r)
		c.unsubscribe([]packet.Filter{{Text: m.group}})
	}
}
