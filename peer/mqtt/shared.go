package mqtt

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/internal/core/wire"
	"hearsay/peer/internal/format/access"
	"hearsay/peer/mqtt/internal/convert"
	"hearsay/peer/mqtt/internal/refusal"
	"hearsay/peer/mqtt/internal/transport"
	"hearsay/peer/mqtt/internal/wait"
)

// The session stores a shared subscription like any other, under its whole filter $share/NAME/FILTER.
// But its messages do not come from the client's own log reader.
// Instead, the connected client joins a consumer group whose name is that whole filter. See member.go.

// maxLateSubacks limits a client's SUBACKs that wait for consumer groups to be joined. At the limit, the server stops reading from the
// client.
const maxLateSubacks = 64

// shares holds a client's memberships in consumer groups, one for each shared subscription.
type shares struct {
	client *client
	window int // how many messages each member may have in flight

	// suspect is a semaphore. It lets only one message that may crash the client be in flight at a time; see poison.go.
	suspect chan struct{}

	hasJoined atomic.Bool // The connection has had a member.

	// outbound.mu guards members, because the list must change together with the client's filters.
	members []*member

	// Only the client's reader goroutine sets these fields.
	lateSubacks     chan struct{} // a semaphore that counts the SUBACKs that wait for a group to be joined
	reportedAliveAt time.Time     // when the members were last reported as alive
}

func (sh *shares) init(c *client) {
	sh.client = c
	sh.suspect = make(chan struct{}, 1)
}

func (s *subscription) isShared() bool { return strings.HasPrefix(s.String(), sessions.SharePrefix) }

// topicsOf parses the topic filter of a subscription. For a shared subscription, that is the part after $share/NAME/.
func topicsOf(text string) (wire.Filter, *refusal.Error) {
	inner := text
	if first, rest, _ := strings.Cut(text, "/"); first+"/" == sessions.SharePrefix {
		var name string
		name, inner, _ = strings.Cut(rest, "/")
		if !convert.IsTopicName(name) || inner == "" {
			return wire.Filter{}, refusal.New(refusal.CauseTopic, packet.BadFilter, "%.64q is not a valid shared subscription: write $share/NAME/FILTER, without a wildcard in the name", text)
		}
	}
	filter, err := wire.ParseFilter(inner)
	if err != nil {
		return wire.Filter{}, refusal.New(refusal.CauseTopic, packet.BadFilter, "%v", err)
	}
	return filter, nil
}

// check returns a refusal if s is a shared subscription and the ACL does not let the client read all of its topics.
// Each message of a shared subscription goes to only one client, so a message that this client may not read would be lost.
func (sh *shares) check(s *subscription) *refusal.Error {
	rules := sh.client.rules.Load()
	if rules == nil || !s.isShared() {
		return nil
	}
	if topics, _ := topicsOf(s.String()); rules.AllowAll(access.Read, topics) {
		return nil
	}
	return refusal.New(refusal.CauseForbidden, packet.NotAuthorized, "the client gets nothing of %.64q: one line of the ACL must let it read all topics of that filter, and none may deny any", s.String())
}

// update calls updateLocked with outbound.mu held. It is called after CONNACK, and after the filters or the ACL have changed.
func (sh *shares) update() {
	sh.client.outbound.mu.Lock()
	defer sh.client.outbound.mu.Unlock()
	sh.updateLocked()
}

// updateLocked starts a member for each shared subscription that the ACL allows, and stops all other members. The caller must hold
// outbound.mu.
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

// member returns the client's member in a group, or nil. The caller must hold outbound.mu.
func (sh *shares) member(group string) *member {
	if i := slices.IndexFunc(sh.members, func(m *member) bool { return m.group == group }); i >= 0 {
		return sh.members[i]
	}
	return nil
}

// reserveSuback validates the shared subscriptions in a SUBSCRIBE. If there are any, it reserves a slot in lateSubacks, and blocks
// until one is free.
func (sh *shares) reserveSuback(p *packet.Packet) error {
	if !slices.ContainsFunc(p.Filters, isSharedFilter) {
		return nil
	}
	if slices.ContainsFunc(p.Filters, func(f packet.Filter) bool { return isSharedFilter(f) && f.Options&packet.NoLocal != 0 }) {
		return refusal.New(refusal.CauseMalformed, packet.ProtocolError, "a shared subscription cannot have No Local: leave that out") // section 3.8.3.1
	}
	if sh.lateSubacks == nil {
		sh.lateSubacks = make(chan struct{}, maxLateSubacks)
	}
	return wait.Acquire(sh.client.ctx, sh.lateSubacks)
}

// answerOnceJoined sends SUBACK once the client has joined the consumer group of each shared subscription in p.
// From then on, no new message is missed.
// Joining takes about a second, so a new goroutine waits, and the client's other packets are handled in the meantime.
func (sh *shares) answerOnceJoined(p, suback *packet.Packet) {
	c := sh.client
	members := sh.membersFor(p, suback)
	c.server.wg.Go(func() {
		defer func() { <-sh.lateSubacks }()
		for i, m := range members {
			<-m.joined
			if m.refusal != nil {
				suback.Reasons[i] = m.refusal.Reason
			}
		}
		if c.ctx.Err() == nil {
			c.answer(suback, nil)
			c.out.Flush(transport.WriteSize)
		}
	})
}

// membersFor starts the members for the shared subscriptions that were granted in a SUBSCRIBE. It returns them by the index of their
// filter in the packet.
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

// awaitJoined waits until the client's shared subscriptions that match topic have joined their groups. A client may publish without
// waiting for SUBACK, and its own subscription must not miss that message.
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

// reportAlive sends a heartbeat to the consumer groups of all the client's shared subscriptions.
// It is called when the client acknowledges its oldest message.
// All groups get the heartbeat, because their messages may just be waiting behind that one in the client.
// PINGREQ is no heartbeat, because an MQTT library sends it even while the application hangs.
func (sh *shares) reportAlive() {
	if sh.client.sharedCount.Load() == 0 || time.Since(sh.reportedAliveAt) < wait.Tick {
		return
	}
	sh.reportedAliveAt = time.Now()
	for _, m := range sh.allMembers() {
		if w := m.worker.Load(); w != nil {
			w.Alive()
		}
	}
}

// refuseMember removes a shared subscription whose consumer group cannot be joined, and lets SUBACK report the refusal r.
// If no SUBACK is pending, as for a resumed session, it ends the connection instead.
func (sh *shares) refuseMember(ctx context.Context, m *member, r *refusal.Error) {
	c := sh.client
	if wait.Acquire(ctx, c.session.lock) != nil {
		return
	}
	defer func() { <-c.session.lock }()
	c.outbound.mu.Lock()
	asked := m.asked
	c.outbound.mu.Unlock()
	switch {
	case ctx.Err() != nil:
	case !asked || r == refusal.ErrStopping:
		c.end(r)
	default:
		m.refusal = r
		c.refused(r)
		c.unsubscribe([]packet.Filter{{Text: m.group}})
	}
}
