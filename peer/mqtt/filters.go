package mqtt

import (
	"slices"

	"hearsay/peer/internal/topic"
	"hearsay/peer/mqtt/internal/packet"
	"hearsay/peer/node"
	"hearsay/peer/wire"
)

// subscription is one filter of a client.
type subscription struct {
	filter  wire.Filter
	options packet.Options // with the QoS that was granted
	id      uint32         // its subscription identifier, or 0
	barrier *barrier       // nil unless the client lagged when it subscribed
	removed bool
}

// barrier keeps a new filter from matching the older messages that a lagging client has yet to pass.
type barrier struct {
	ends map[wire.Origin]uint64 // the last older message of each publisher; nil once the client is past them
}

// filters are subscriptions. The zero value is empty.
type filters struct {
	byText map[string]*subscription
	tree   topic.Tree[*subscription]
}

func (f *filters) add(s *subscription) {
	if f.byText == nil {
		f.byText = map[string]*subscription{}
	}
	if text := s.filter.String(); f.byText[text] == nil {
		f.byText[text] = s
		f.tree.Add(text, s)
	}
}

func (f *filters) remove(s *subscription) {
	s.removed = true
	delete(f.byText, s.filter.String())
	f.tree.Remove(s.filter.String(), s)
}

// grant is how a message goes to a client. It comes once, however many filters match.
type grant struct {
	matches bool
	qos     byte
	retain  bool
	ids     []uint32
}

// match finds the subscriptions of a message: of a retained one at the start of a subscription, or else of one that was published.
func (f *filters) match(m *node.Message, atStart bool, clientHash string) (g grant) {
	f.tree.Match(m.Topic, func(s *subscription) {
		if s.removed || !s.filter.Match(m.Topic) || !atStart && s.passesOver(m, clientHash) {
			return
		}
		g.matches = true
		g.qos = max(g.qos, s.options.QoS())
		g.retain = g.retain || atStart || m.Kept && s.options&packet.RetainAsPublished != 0
		if s.id > 0 && !slices.Contains(g.ids, s.id) {
			g.ids = append(g.ids, s.id)
		}
	})
	g.qos = min(g.qos, qosOf(m))
	return g
}

func (s *subscription) passesOver(m *node.Message, clientHash string) bool {
	if s.barrier != nil && m.Seq <= s.barrier.ends[m.Origin] {
		return true
	}
	return s.options&packet.NoLocal != 0 && header(m, headerClient) == clientHash
}
