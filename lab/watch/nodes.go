package watch

import (
	"slices"
	"strings"
	"time"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/lab/fleet"
	"hearsay/lab/internal/maelstrom"
	"hearsay/lab/quantity"
)

// Nodes of Maelstrom's protocol promise something else than peers do: in the end, each living node lists in a read each value
// that a living node has acknowledged or listed. Order and age do not matter. This file has that rule, in place of owed.go.

// Why a hop is no delivery.
const (
	notListed = "a message has brought it, but no read has listed it"
	unlisted  = "a read listed it, and a later one did not"
)

// forever is how long nodes keep their values.
const forever = 100 * 365 * 24 * time.Hour

// TakeAll is Take for the spans of several peers, which a collector then gets in one request.
func (w *Watch) TakeAll(all ...*tracepb.ResourceSpans) { w.receiver.TakeAll(all) }

func (m *Model) followNodes() {
	m.nodes = true
	m.cfg.Retain = forever
}

// nodeEvent takes the events that mean something else for nodes, and reports whether this was one.
func (m *Model) nodeEvent(e *fleet.Event) bool {
	switch e.Kind {
	case fleet.Log: // many nodes log each message, which would push all else out of the list
	case maelstrom.Problem:
		m.note(Event{At: e.At, Kind: string(e.Kind), Peer: e.Peer, Text: e.Reason})
	case maelstrom.Service, maelstrom.Answered, maelstrom.Added:
		m.answers.take(e)
	case fleet.Delivered, maelstrom.Lacks, maelstrom.Refused:
		if e.Message == nil {
			break
		}
		if msg := m.messages.byID[e.Message.ID]; msg != nil {
			m.nodeAnswered(msg, e)
			m.reopen(msg)
		} else if e.Kind == fleet.Delivered {
			m.deliveredForgotten(m.place(e.Peer))
		}
	default:
		return false
	}
	return true
}

func (m *Model) nodeAnswered(msg *message, e *fleet.Event) {
	at := runRef{e.Peer, e.Run}
	if at == msg.origin {
		msg.refused = e.Kind == maelstrom.Refused && !msg.listed
		msg.listed = e.Kind == fleet.Delivered || e.Kind == maelstrom.Refused && msg.listed
		msg.originLacks = !msg.listed
		return
	}
	h := m.hop(msg, at)
	if e.Kind == maelstrom.Lacks {
		h.drop = unlisted
		m.measures.delivered--
		return
	}
	h.event = true
	h.drop = ""
	h.at = e.At
	h.links = e.Message.Hops
	m.measures.delivered++
}

// takeNodeSpan takes from where a value came. From is zero if only a read has shown it.
func (h *hop) takeNodeSpan(from runRef, kind string) {
	h.kind = kind
	h.from = from
	h.traced = true
	h.how = howMessage
	if from == (runRef{}) {
		h.how = howRead
	}
	if !h.event {
		h.drop = notListed
	}
}

func (m *Model) reopen(msg *message) {
	m.messages.touch(msg, m.now)
	if msg.closed {
		msg.closed = false
		m.messages.open = append(m.messages.open, msg)
	}
}

// nodeHas reports whether a node's newest run has a value, or had it when it ended.
func (msg *message) nodeHas(p *place) bool {
	at := runRef{p.Number, p.Run}
	if at == msg.origin {
		return !msg.originLacks
	}
	h := msg.hopTo(at)
	return h != nil && h.delivery()
}

// nodeOwed is owed for a node.
func (msg *message) nodeOwed(p *place) (*run, standing) {
	r := p.current()
	has := msg.nodeHas(p)
	switch {
	case r == nil:
		return nil, notOwed
	case has && msg.origin == runRef{p.Number, p.Run}:
		return r, isSelf
	case has:
		return r, hasIt
	case msg.refused && !msg.heard(), !p.Alive && !r.ended.After(msg.said):
		return nil, notOwed
	case !p.Alive:
		return r, wasDue
	}
	return r, isDue
}

// nodeHolders also counts the nodes that have dropped the value: that is no excuse.
func (m *Model) nodeHolders(msg *message) *holders {
	all := &holders{sides: map[int]bool{}}
	for _, p := range m.places {
		at := runRef{p.Number, p.Run}
		h := msg.hopTo(at)
		had := at == msg.origin && !msg.refused || h != nil && h.event
		if had && p.Alive {
			all.any = true
		}
		if had && p.running() {
			all.sides[side(m.network.last(), p.Number)] = true
		}
	}
	return all
}

// nodeHolding is a cell of the Grid.
func (msg *message) nodeHolding(p *place) holding {
	switch has := msg.nodeHas(p); {
	case has && p.Alive:
		return holdsIt
	case has:
		return holdsGone
	}
	return holdsNothing
}

func (m *Model) nodeHoldings(msg *message) []holding {
	died := !m.nodeHolders(msg).any && !msg.refused
	row := make([]holding, len(m.places))
	for i, p := range m.places {
		row[i] = msg.nodeHolding(p)
		if died && msg.heldBy(p) {
			row[i] = holdsGone
		}
	}
	return row
}

// whyNodeLacks says why a living node lacks a value.
func (m *Model) whyNodeLacks(msg *message, p *place, what standing) string {
	at := runRef{p.Number, p.Run}
	h := msg.hopTo(at)
	switch {
	case p.Paused:
		return "paused"
	case at == msg.origin && msg.refused:
		return "it did not acknowledge the broadcast, and yet passed the value on"
	case at == msg.origin:
		return "it acknowledged the broadcast, but its read does not list the value"
	case h != nil && h.drop != "":
		return h.drop
	case what == isBlocked:
		return "the nodes that have it are cut off or paused"
	case p.Started.After(msg.said):
		return "it started again with no memory, and no message has brought it since"
	case m.network.during(msg.said, m.now, fleet.Network.Cut):
		return "no message has brought it: a cut drops messages, and they do not come later"
	}
	return "no message has brought it"
}

// nodeParts are the sides of the network. A node may send to any other, whatever the topology says.
func (m *Model) nodeParts() (parts [][]int) {
	for i, p := range m.places {
		if !p.running() {
			continue
		}
		k := slices.IndexFunc(parts, func(part []int) bool { return !m.Apart(part[0]+1, p.Number) })
		if k < 0 {
			k = len(parts)
			parts = append(parts, nil)
		}
		parts[k] = append(parts[k], i)
	}
	return parts
}

// observedText is Fault.What of a fault that the lab has not made.
func (m *Model) observedText(how fleet.FaultKind, peers []int) string {
	if m.nodes {
		return string(how) + " " + quantity.Join(peers, ",", m.name)
	}
	return string(how) + " " + quantity.List(peers)
}

// labelled reports whether a word is the label or the value of a broadcast.
func (msg *message) labelled(word string) bool {
	return strings.HasPrefix(msg.text, word+maelstrom.LabelMark) || strings.HasSuffix(msg.text, maelstrom.LabelMark+word)
}
