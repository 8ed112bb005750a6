package mesh

import (
	"math"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/member/presence"
	"hearsay/internal/core/wire"
)

// Presence runs a peer's presence protocol, for a caller that drives the peer without goroutines. It runs the same code as
// package node.
//
// The caller calls Turn after each turn of the mesh, after calling any other method, and at the Deadline.
//
// Deprecated: Nothing uses it. Use package node, or lab/internal/sim for a peer without goroutines.
type Presence struct {
	mesh   *Mesh
	state  *presence.State
	reader *journal.Reader // nil until the log of transient messages exists
	linked bool
}

// Token and TokenChange are the same types as in package node.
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

// Hold announces a presence token, which is a name with some data, and returns the token's serial number.
func (p *Presence) Hold(name string, data []byte) (serial uint64, err error) {
	return p.state.Hold(name, data)
}

// Release removes a token of this peer.
func (p *Presence) Release(serial uint64) { p.state.Release(serial) }

// Want sets whether a reader is watching the tokens of the mesh.
func (p *Presence) Want(now time.Time, wanted bool) { p.state.Want(now, wanted) }

// Tokens returns the current tokens, in unspecified order.
func (p *Presence) Tokens() []Token { return p.state.Tokens() }

// Deadline is when Turn must be called next; the zero time means never.
func (p *Presence) Deadline() time.Time { return p.state.Deadline() }

// Turn processes the presence messages that have arrived, and publishes the messages that are due. It calls published for each
// message that it publishes. It returns the changes of tokens for a watching reader (see Want). The linked argument says
// whether the peer has a link.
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
		filter, _ := wire.ParseFilter(presence.Topic) // the constant topic is a valid filter
		lane.Select(&reader, []wire.Filter{filter}, false)
		p.reader = &reader
	}
	return lane.Read(p.reader, nil, math.MaxInt)
}
