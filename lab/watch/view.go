package watch

import (
	"slices"

	"hearsay/lab/fleet"
	"hearsay/peer/node"
)

type PeerView struct {
	fleet.Peer
	Ended       string          `json:"ended,omitempty"` // how: kill, stop, crash
	Root        bool            `json:"root"`            // it is the root of its part
	Follows     int             `json:"follows"`         // whose number its root has; 0 is not known
	Unreachable bool            `json:"unreachable"`
	Faults      []string        `json:"faults,omitempty"` // of its network: isolated, delay 50ms, loss 5%
	Part        int             `json:"part"`             // from 1; 0 is none
	Slots       node.SlotStatus `json:"slots"`
	MQTT        *MQTTView       `json:"mqtt,omitempty"` // nil unless it runs, and has an MQTT server
	// Unlinked says of a visitor that it has no link, and why. It is empty if no peer on its side could take one.
	Unlinked string `json:"unlinked,omitempty"`
	// Left says that the peer has said goodbye, and that the lab does not expect it back.
	Left bool `json:"left,omitempty"`
}

// MessageView is a message as lists show it. Hops are how it travelled, as far as is known.
type MessageView struct {
	Number  int     `json:"n"`
	ID      string  `json:"id"`
	At      float64 `json:"at"`
	From    int     `json:"from"`
	Name    string  `json:"name"`
	Text    string  `json:"text"`
	Topic   string  `json:"topic,omitempty"`
	Kept    bool    `json:"kept,omitempty"` // it sets its topic's value, or deletes that if the text is empty
	Heard   int     `json:"heard"`
	Owed    int     `json:"owed"`
	Expired int     `json:"expired,omitempty"` // of Owed: peers that were cut off or paused for longer than it was kept
	Died    bool    `json:"died,omitempty"`    // with its publisher, which alone had it
	Took    float64 `json:"took_ms"`
	Further int     `json:"copies"` // beyond the first
	Traced  bool    `json:"traced"` // the sender of every delivery is known
	Trace   string  `json:"trace"`
	Probe   bool    `json:"probe,omitempty"` // the lab had it said, and no person
	Hops    *Hops   `json:"hops,omitempty"`  // nil where there are too many messages to tell of all hops

	Transient bool  `json:"transient,omitempty"`
	TTLMS     int64 `json:"ttl_ms,omitempty"` // its time to live
}

// Hops are deliveries, in the order in which we heard of them: to which peer, by which (0 is not known), after how many
// milliseconds, and how: a letter for each, e for eager, g for grafted, c for catch-up, - if that is not known. They
// are most of what the page is told, and so they are told shortly.
type Hops struct {
	To   []int     `json:"to"`
	From []int     `json:"from"`
	At   []float64 `json:"at"`
	How  string    `json:"how"`
}

type State struct {
	Seq         uint64        `json:"seq"`
	At          float64       `json:"at"`
	Engine      string        `json:"engine,omitempty"`
	Peers       []PeerView    `json:"peers,omitzero"`
	Links       []Link        `json:"links,omitzero"`
	Cut         [][]int       `json:"cut,omitzero"`
	Figures     Figures       `json:"figures,omitzero"`
	Messages    []MessageView `json:"messages,omitzero"`
	Events      []Event       `json:"events,omitzero"`
	Discoveries []Discovery   `json:"discoveries,omitzero"`
	Heals       []Heal        `json:"heals,omitzero"`
	Faults      []Fault       `json:"faults,omitzero"`
	Grid        *Grid         `json:"grid,omitempty"`
	Tables      *Tables       `json:"tables,omitempty"`
	Pace        *fleet.Pace   `json:"pace,omitempty"` // nil unless the fleet can be paused

	// Only of a user's own nodes.
	Answers  []answer      `json:"answers,omitempty"`
	Workload *workloadView `json:"workload,omitempty"`
}

// How much of each list a State holds.
const (
	stateMessages    = 200
	stateTrees       = 20 // of these messages with hops
	stateEvents      = 500
	stateDiscoveries = 200
	stateHeals       = 200
	stateFaults      = 50
)

func (m *Model) State() *State {
	s := m.Topology()
	s.Messages, s.Events = m.newest(stateTrees), []Event{}
	s.Discoveries, s.Heals, s.Faults = m.found.last(stateDiscoveries), m.heals.last(stateHeals), m.described(m.faults.last(stateFaults))
	s.Answers = m.answers.last(maxAnswers)
	s.Events = append(s.Events, m.events.last(stateEvents)...)
	s.Events = append(s.Events, m.logs.last(stateEvents/4)...)
	slices.SortStableFunc(s.Events, func(a, b Event) int { return a.At.Compare(b.At) })
	return s
}

// newest are the newest messages, the last trees of them with hops.
func (m *Model) newest(trees int) []MessageView {
	list := []MessageView{}
	newest := slices.DeleteFunc(slices.Clone(m.messages.order[max(0, len(m.messages.order)-stateMessages):]), func(msg *message) bool { return !msg.shown() })
	for i, msg := range newest {
		v := m.viewMessage(msg)
		if len(newest)-i > trees {
			v.Hops = nil
		}
		list = append(list, v)
	}
	return list
}

// Topology is a State without the lists that only grow.
func (m *Model) Topology() *State {
	s := &State{Seq: m.changes.seq, At: millis(m.now), Peers: []PeerView{}, Links: []Link{}, Cut: m.Cut(), Figures: m.Figures()}
	s.Grid = m.changes.grid
	s.Tables = m.changes.tables
	s.Pace = m.pace
	s.Workload = m.answers.current()
	for _, p := range m.places {
		if p.seen {
			s.Peers = append(s.Peers, m.viewPeer(p))
		}
	}
	for _, k := range sortedPairs(m.links) {
		s.Links = append(s.Links, *m.links[k])
	}
	return s
}

func (m *Model) viewPeer(p *place) PeerView {
	v := PeerView{
		Peer: p.Peer, Root: p.Alive && m.isRoot(p), Follows: m.follows(p), Unreachable: p.unreachable(),
		Faults: m.network.last().On(p.Number), Part: m.parts.of[p.Number], Slots: p.said.slots,
	}
	v.Name = p.called()
	v.Left = p.left
	if p.Alive {
		v.MQTT = p.said.mqtt
	}
	v.Unlinked = m.unlinked(p)
	if c := p.current(); c != nil && !p.Alive && !p.OutOfReach {
		v.Ended = c.how
	}
	return v
}

// follows is the peer that a peer takes for the root; 0 if that does not run now.
func (m *Model) follows(p *place) int {
	r := m.runs[p.root]
	if q := m.known(r.number); q == nil || q.Run != r.run {
		return 0
	}
	return r.number
}

// isRoot reports whether a peer is a root: it says so itself, or has the lowest ID. A paused one is as long as others follow it.
func (m *Model) isRoot(p *place) bool {
	if m.nodes {
		return false
	}
	if p.Visitor {
		return m.visitorIsRoot(p)
	}
	if p.Paused && p.root == p.ID && !slices.ContainsFunc(m.places, func(q *place) bool { return q.running() && q.root == p.ID }) {
		return false
	}
	if p.root != "" || p.ID == "" {
		return p.root == p.ID && p.ID != ""
	}
	for _, q := range m.places {
		if q.Alive && q.ID != "" && q.ID < p.ID {
			return false
		}
	}
	return p.Alive
}

func (m *Model) viewMessage(msg *message) MessageView {
	v := MessageView{
		Number: msg.number, ID: msg.id, At: millis(msg.said), From: msg.origin.number, Name: m.sayer(msg), Text: msg.text,
		Topic: msg.topic, Kept: msg.kept, Transient: msg.transient, TTLMS: msg.ttl.Milliseconds(),
		Took: -1, Trace: msg.trace.String(), Probe: msg.probe, Hops: &Hops{To: []int{}, From: []int{}, At: []float64{}}, Traced: true,
	}
	letters := make([]byte, 0, len(msg.hops))
	t := m.tally(msg)
	v.Heard = t[hasIt]
	v.Owed = v.Heard + t.missing()
	v.Expired = t[isExpired]
	v.Died = m.diedUnread(msg)
	for i := range msg.hops {
		h := &msg.hops[i]
		v.Further += len(h.copies)
		if !h.delivery() {
			continue
		}
		at := msg.since(h.at)
		v.Took = max(v.Took, at)
		v.Traced = v.Traced && (h.traced || h.recovered) && h.how != howRead
		v.Hops.To, v.Hops.From, v.Hops.At = append(v.Hops.To, h.to.number), append(v.Hops.From, h.from.number), append(v.Hops.At, at)
		letters = append(letters, "-egce-"[h.how])
	}
	v.Hops.How = string(letters)
	return v
}

// Fault is the newest fault that people write like that, or nil. To follow one fault, use Made and FaultNumber.
func (m *Model) Fault(what string) *Fault {
	for i := len(m.faults.list) - 1; i >= 0; i-- {
		if f := &m.faults.list[i]; f.What == what {
			return f
		}
	}
	return nil
}
