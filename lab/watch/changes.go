package watch

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"time"

	"hearsay/lab/fleet"
)

// Batch is a State of which only that is told which has changed since the one before. Lists hold each thing once, as it is now.
type Batch struct {
	State
	New  []int      `json:"new,omitempty"`  // which of Links were not there before, by index
	Gone []LostLink `json:"gone,omitempty"` // links that are no more
}

// A Batch is for people, and they see no more than so much at once. The rest can be asked for.
const (
	batchMessages = 24
	batchHops     = 2000 // of these messages; then those of the older ones are left out
	batchEvents   = 100
	// figuresEvery is how often figures are counted again while things change.
	figuresEvery = 250 * time.Millisecond
)

// changes are what a page was told last, so that it is told of what has changed since.
type changes struct {
	seq       uint64
	peers     map[int]PeerView
	links     map[pair]Link
	cut       [][]int
	figures   Figures
	figuresAt time.Time
	events    []Event // that it is to be told of
	grid      *Grid
	tables    *Tables
	gone      int // messages, as the grid counted them
	pace      fleet.Pace
	paceAt    time.Time // when pace was told
	exact     bool      // the next batch is of one instant, at which a person may stop
}

func (m *Model) Flush(now time.Time) *Batch {
	m.begin(now)
	m.settle(now)
	m.Parts() // which peers show
	c := &m.changes
	b := &Batch{State: State{
		At: millis(now), Messages: m.changedMessages(), Events: c.events,
		Discoveries: m.found.changed(), Heals: m.heals.changed(), Faults: m.described(m.faults.changed()),
	}}
	c.events = nil
	m.answers.tell(b)
	for _, p := range m.places {
		if v := m.viewPeer(p); p.seen && !reflect.DeepEqual(v, c.peers[p.Number]) {
			c.peers[p.Number] = v
			b.Peers = append(b.Peers, v)
		}
	}
	for _, k := range sortedPairs(c.links) {
		if l := c.links[k]; m.links[k] == nil {
			delete(c.links, k)
			b.Gone = append(b.Gone, LostLink{l.From, l.To})
		}
	}
	for _, k := range sortedPairs(m.links) {
		was, there := c.links[k]
		if !there {
			b.New = append(b.New, len(b.Links))
		}
		if l := *m.links[k]; l != was {
			c.links[k] = l
			b.Links = append(b.Links, l)
		}
	}
	if cut := m.Cut(); !slices.EqualFunc(cut, c.cut, slices.Equal) {
		b.Cut, c.cut = cut, cut
	}
	due := now.Sub(c.figuresAt) >= figuresEvery
	gone := c.gone
	if due || c.exact {
		m.changedState(b)
	}
	reshaped := len(b.Peers)+len(b.Links)+len(b.Gone)+len(b.Faults) > 0 || c.gone != gone
	// The figures of nodes show each value that one lacks.
	if due || c.exact && (reshaped || m.nodes && len(b.Messages) > 0) {
		c.figuresAt = now
		if f := m.Figures(); !reflect.DeepEqual(f, c.figures) {
			if f.Expired != c.figures.Expired {
				// Time alone expires a message, and no event says which. The next batch has those that look different.
				for _, msg := range m.messages.open {
					m.messages.dirty[msg] = true
				}
			}
			b.Figures, c.figures = f, f
		}
	}
	c.exact = false
	// A paused clock moves by steps, which a page cannot foresee.
	if m.pace != nil && (*m.pace != c.pace || m.pace.Paused && !now.Equal(c.paceAt)) {
		b.Pace = m.pace
		c.pace = *m.pace
		c.paceAt = now
	}
	if b.empty() {
		return nil
	}
	c.seq++
	b.Seq = c.seq
	return b
}

func (b *Batch) empty() bool {
	return len(b.Peers)+len(b.Links)+len(b.Gone)+len(b.Messages)+len(b.Events)+len(b.Discoveries)+len(b.Heals)+len(b.Faults) == 0 &&
		b.Cut == nil && b.Figures.Roots == nil && b.Grid == nil && b.Tables == nil && b.Pace == nil && b.Workload == nil
}

// changedMessages are those that look another way than when they were last told of, the newest if there are too many.
func (m *Model) changedMessages() (out []MessageView) {
	l := &m.messages
	list := slices.SortedFunc(maps.Keys(l.dirty), func(a, b *message) int { return cmp.Compare(a.number, b.number) })
	clear(l.dirty)
	hops := 0
	for _, msg := range slices.Backward(list) {
		if !msg.shown() || len(out) >= batchMessages {
			continue
		}
		v := m.viewMessage(msg)
		look := v.look()
		if look == msg.look {
			continue
		}
		msg.look = look
		if hops += len(v.Hops.To); hops > batchHops {
			v.Hops = nil
		}
		out = append(out, v)
	}
	slices.Reverse(out)
	return out
}

// look is what makes a message worth telling of again.
type look struct {
	heard, owed, expired, further, hops, tellers int
	took                                         float64
	topic, text                                  string // spans may tell of a message before its peers do
	probe, sure, died                            bool
}

func (v *MessageView) look() look {
	l := look{heard: v.Heard, owed: v.Owed, expired: v.Expired, further: v.Further, hops: len(v.Hops.To), took: v.Took, probe: v.Probe, sure: true, died: v.Died}
	l.topic = v.Topic
	l.text = v.Text
	for _, from := range v.Hops.From {
		if from > 0 {
			l.tellers++
		}
	}
	return l
}

func sortedPairs[V any](set map[pair]V) []pair {
	return slices.SortedFunc(maps.Keys(set), func(a, b pair) int { return cmp.Or(cmp.Compare(a.low, b.low), cmp.Compare(a.high, b.high)) })
}
