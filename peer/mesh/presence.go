package mesh

import (
	"math"
	"time"

	"hearsay/internal/presence"
	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// Presence runs a peer's presence for a shell that has no goroutines. It decides nothing itself: the rules
// are the same code that the node runs.
//
// The shell calls Turn after each turn of the mesh, after each other call, and at the Deadline.
//
// Deprecated: Nothing uses it. Use package node, or lab/sim for a peer without goroutines.
type Presence struct {
	mesh   *Mesh
	state  *presence.State
	reader *journal.Reader // nil until the lane opens
	linked bool
}

// Token and TokenChange are those of package node.
type (
	Token       = presence.Token
	TokenChange = presence.Change
)

// NewPresence returns the presence of a peer that has just started.
//
// Deprecated: See [Presence].
func (m *Mesh) NewPresence(now time.Time) *Presence {
	return &Presence{mesh: m, state: presence.New(m.TransientSelf(), m.cfg.Name, now)}
}

// Hold adds a token of this peer, and returns its serial number.
func (p *Presence) Hold(name string, data []byte) (serial uint64, err error) {
	return p.state.Hold(name, data)
}

// Release removes a token of this peer.
func (p *Presence) Release(serial uint64) { p.state.Release(serial) }

// Want says whether a reader wants the view.
func (p *Presence) Want(now time.Time, wanted bool) { p.state.Want(now, wanted) }

// Tokens returns the present tokens, in no stated order.
func (p *Presence) Tokens() []Token { return p.state.Tokens() }

// Deadline is when Turn must be called next; the zero time means never.
func (p *Presence) Deadline() time.Time { return p.state.Deadline() }

// Turn takes the messages that have come, and publishes those that are due. It calls published with each of those, and returns
// what has happened to the wanted view. Linked says whether the peer has a link.
func (p *Presence) Turn(now time.Time, linked bool, published func(text []byte, ttl time.Duration)) []TokenChange {
	if linked != p.linked {
		p.linked = linked
		p.state.Linked(now, linked)
	}
	for _, m := range p.read() {
		p.state.Receive(now, m.Origin, m.Name, m.Text, m.TimeLeft(now))
	}
	p.state.Advance(now, func(m presence.Message) bool {
		body := wire.AppendHead(nil, &wire.Head{Topic: presence.Topic, TTL: m.TTL, Hidden: true})
		if p.mesh.PublishTransientUntraced(now, append(body, m.Text...)) != nil {
			return false
		}
		published(m.Text, m.TTL)
		return true
	})
	return p.state.Changes()
}

func (p *Presence) read() []journal.Message {
	lane := p.mesh.Log().Lane()
	if lane == nil {
		return nil
	}
	if p.reader == nil {
		reader := lane.Delivered(false)
		filter, _ := wire.ParseFilter(presence.Topic) // it is one
		lane.Select(&reader, []wire.Filter{filter}, false)
		p.reader = &reader
	}
	return lane.Read(p.reader, nil, math.MaxInt)
}
