package check

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/internal/quantity"
	"hearsay/lab/internal/sim"
)

// This file adds transient messages to schedules. The checks are in package sim.

const (
	// One in chatOneIn schedules has transient messages.
	chatOneIn = 6
	// maxChatTTL is the longest time to live of a transient message. It is shorter than the final wait for the peers'
	// retained values to converge, so a value with a time to live expires during that wait.
	maxChatTTL = 10 * time.Second
)

// chatter makes peers publish transient messages. Some have a time to live, and some set values. It uses its own random
// number generator.
func (m *maker) chatter() {
	m.rng = rand.New(rand.NewPCG(m.Seed, 0x63686174))
	if m.rng.IntN(chatOneIn) > 0 {
		return
	}
	values := m.keepsValues()
	for range m.number(1, 4) {
		step := Step{
			At: m.time(max(0, m.End-20*time.Second), m.End), Verb: Chat, Peers: m.speaker(), Count: m.number(1, 25),
			Every: one(m, 0, 5*time.Millisecond, 300*time.Millisecond), Bytes: quantity.Bytes(m.number(1, 200)),
			For: one(m, 0, 0, 100*time.Millisecond, 500*time.Millisecond, 2*time.Second),
		}
		if values && m.chance(70) {
			step.Topic = m.number(1, 3)
		}
		m.add(step)
	}
}

func (s *Schedule) chats() bool {
	return slices.ContainsFunc(s.Steps, func(step Step) bool { return step.Verb == Chat })
}

// chat publishes transient message i of a step, and schedules the next message. If the step has a topic, the message
// sets that topic's value.
func (p *play) chat(h *sim.Host, i int, s *Step) {
	head := wire.Head{TTL: s.For.Truncate(time.Millisecond)}
	if s.Topic > 0 || head.TTL > 0 {
		head.Topic = fmt.Sprint("topic/", s.Topic)
	}
	for ; i < s.Count && !p.over; i++ {
		// The checker expects no delivery of a message that the peer refuses.
		_, err := h.PostTransient(head, s.Topic > 0, text(h, s.At, i, int(s.Bytes)))
		if errors.Is(err, sim.ErrValuesUnknown) {
			p.w.After(keepRetry, func() { p.chat(h, i, s) })
			return
		}
		if s.Every > 0 {
			p.w.After(s.Every, func() { p.chat(h, i+1, s) })
			return
		}
	}
}

// chatted checks that transient messages have reached all peers, if the faults were short.
func (p *play) chatted() bool {
	if !p.s.chats() {
		return true
	}
	if h := p.honest(); h != nil {
		_, _ = h.PostTransient(wire.Head{}, false, text(h, p.w.Now(), 0, 0)) // The checker expects no delivery if the peer refuses.
	}
	most := owedWithin + p.ring() + p.lossy()
	return p.within(most, p.w.Unchatted(most))
}
