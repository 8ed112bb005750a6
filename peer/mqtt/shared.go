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

// shares holds a client's memberships in consumer groups, one for each shared subscription.
type shares struct {
	client  *client
	window  int           // how many messages each member may have in flight
	suspect chan struct{} // holds a value while one of the members has a suspect in flight; see poison.go

	// outbound.mu guards members, because the list must change together with the client's filters.
	members []*member

	// Only the client's reader goroutine sets these fields.
	lateSubacks     chan struct{} // holds a value for each SUBACK that waits for a group
	reportedAliveAt time.Time     // when the members were last reported as alive
}

func (sh *shares) init(c *client) {
	sh.client = c
	sh.suspect = make(chan struct{}, 1)
}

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

// check says why the client cannot be a member for a subscription. A message that it may not read would be lost to all members.
func (sh *shares) check(s *subscription) *refusal {
	rules := sh.client.rules.Load()
	if rules == nil || !s.isShared() {
		return nil
	}
	if topics, _ := topicsOf(s.String()); rules.AllowAll(access.Read, topics) {
		return nil
	}
	return refuse(causeForbidden, packet.NotAuthorized, "the client gets nothing of %.64q: one line of the ACL must let it read all topics of that filter, and none may deny any", s.String())
}

// update follows CONNACK, and each change of the filters or the ACL.
func (sh *shares) update() {
	sh.client.outbound.mu.Lock()
	defer sh.client.outbound.mu.Unlock()
	sh.updateLocked()
}

// updateLocked has the client be a member for each shared subscription that it may read, and for no other. The caller has the lock.
func (sh *shares) updateLocked() {
	c := sh.client
	o := &c.outbound
	sh.members = slices.DeleteFunc(sh.members, func(m *member) bool {
		s := o.filters.Get(m.group)
		over := s == nil || sh.check(s) != nil
		if over {
			m.leave()
		}
		return over
	})
	if int64(len(sh.members)) == c.sharedCount.Load() || c.ctx.Err() != nil {
		return
	}
	for _, s := range o.filters.All() {
		if !s.isShared() || sh.member(s.String()) != nil {
			continue
		}
		if r := sh.check(s); r != nil {
			c.refused(r)
			continue
		}
		sh.members = append(sh.members, sh.startMember(s.String()))
	}
}

// member returns that of a group, or nil. The caller has the lock.
func (sh *shares) member(group string) *member {
	if i := slices.IndexFunc(sh.members, func(m *member) bool { return m.group == group }); i >= 0 {
		return sh.members[i]
	}
	return nil
}

// reserveSuback checks the shared subscriptions of a SUBSCRIBE, if it has any, and waits until its SUBACK may be a late one.
func (sh *shares) reserveSuback(p *packet.Packet) error {
	if !slices.ContainsFunc(p.Filters, isSharedFilter) {
		return nil
	}
	if slices.ContainsFunc(p.Filters, func(f packet.Filter) bool { return isSharedFilter(f) && f.Options&packet.NoLocal != 0 }) {
		return refuse(causeMalformed, packet.ProtocolError, "a shared subscription cannot have No Local: leave that out") // section 3.8.3.1
	}
	if sh.lateSubacks == nil {
		sh.lateSubacks = make(chan struct{}, maxLateSubacks)
	}
	return acquire(sh.client.ctx, sh.lateSubacks)
}

// answerOnceJoined sends SUBACK once the groups of its shared subscriptions get all that is published. That takes about a second, in
// which the client's other packets are handled.
func (sh *shares) answerOnceJoined(p, suback *packet.Packet) {
	c := sh.client
	members := sh.membersFor(p, suback)
	c.server.wg.Go(func() {
		defer func() { <-sh.lateSubacks }()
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
func (sh *shares) membersFor(p, suback *packet.Packet) map[int]*member {
	o := &sh.client.outbound
	o.mu.Lock()
	defer o.mu.Unlock()
	sh.updateLocked()
	members := map[int]*member{}
	for i, f := range p.Filters {
		if m := sh.member(f.Text); m != nil && !suback.Reasons[i].Failed() {
			m.asked = true
			members[i] = m
		}
	}
	return members
}

func isSharedFilter(f packet.Filter) bool { return strings.HasPrefix(f.Text, sessions.SharePrefix) }

// awaitJoined has a client's message wait for its own shared subscriptions of that topic, since it need not wait for SUBACK.
func (sh *shares) awaitJoined(topic string) {
	for _, m := range sh.allMembers() {
		if m.topics.Match(topic) {
			<-m.joined
		}
	}
}

func (sh *shares) allMembers() []*member {
	c := sh.client
	if c.sharedCount.Load() == 0 {
		return nil
	}
	c.outbound.mu.Lock()
	defer c.outbound.mu.Unlock()
	return slices.Clone(sh.members)
}

// reportAlive follows the acknowledgement of the client's oldest message. The jobs of its members may only wait behind that one, so it is
// a sign for all. PINGREQ is none: a library sends it while the handler hangs.
func (sh *shares) reportAlive() {
	if sh.client.sharedCount.Load() == 0 || time.Since(sh.reportedAliveAt) < tick {
		return
	}
	sh.reportedAliveAt = time.Now()
	for _, m := range sh.allMembers() {
		if w := m.worker.Load(); w != nil {
			w.Alive()
		}
	}
}

// refuseMember ends a shared subscription whose group cannot be joined. Without a SUBACK to say so, it ends the connection.
func (sh *shares) refuseMember(ctx context.Context, m *member, r *refusal) {
	c := sh.client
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
