package watch

import (
	"slices"
	"time"

	"hearsay/lab/quantity"
)

const (
	// maxSamples is over how many of the newest messages latencies and hops are counted at least.
	maxSamples = 1000
	// rateFor is over how long the rate of messages is counted.
	rateFor = 5 * time.Second
)

// Figures are the lab's numbers, under the names that they have everywhere. Negative is unknown.
type Figures struct {
	Peers       int    `json:"peers"`                  // that live
	Links       int    `json:"links"`                  // without BrokenLinks
	BrokenLinks int    `json:"broken_links,omitempty"` // that a cut or a peer's end has broken, and that a peer still counts on
	Parts       int    `json:"parts"`
	Sides       int    `json:"sides"` // of the network that have running peers: more than one while it is cut
	Meshed      bool   `json:"meshed"`
	Why         string `json:"why,omitempty"`   // it is not meshed
	Churn       string `json:"churn,omitempty"` // that goes on, in a sentence
	Roots       []int  `json:"roots"`
	Published   int    `json:"published"`
	Delivered   int    `json:"delivered"`
	Missing     int    `json:"missing"`             // deliveries that are due
	Lost        int    `json:"lost"`                // those of them that are overdue, though nothing is in their way
	Gone        int    `json:"gone,omitempty"`      // messages that ended with the last peer that had them; counted only for a page
	Transient   int    `json:"transient,omitempty"` // transient messages that were published; the counts above leave them out
	quantity.Quality
	Rate      float64 `json:"messages_per_s"`
	Forgotten uint64  `json:"forgotten"` // messages, for those after them
	Untold    uint64  `json:"untold"`    // events that peers had no room to tell of: then some of the above may be wrong
}

// Shape says how many peers, links and parts there are. Just after a cut, the peers of one side may not be linked with each
// other yet: that is no further cut.
func (f *Figures) Shape() string {
	parts := quantity.Count(f.Parts, "part")
	if f.Sides > 1 && f.Parts > f.Sides {
		parts = quantity.Count(f.Sides, "side") + " of a cut, not yet linked within"
	}
	links := quantity.Count(f.Links, "link")
	if f.BrokenLinks > 0 {
		links += " and " + quantity.Number(f.BrokenLinks) + " broken"
	}
	return quantity.Count(f.Peers, "peer") + ", " + links + ", " + parts
}

// counts are the messages of one kind, and their deliveries.
type counts struct{ published, delivered int }

type measures struct {
	counts    // of events
	transient counts

	duplicated, outOfOrder, unexpected int
	neverRead                          int // of closed messages

	startedAt time.Time // the last start
	shaken    time.Time // the last change of the topology
	formed    float64   // until the mesh was whole for the first time; as the others negative until known
	healed    float64   // of the newest fault that shook the mesh
	flowed    float64   // likewise

	samples []sample // of closed messages, the newest
	slowest float64  // delivery of any message that is closed or forgotten; negative until known
}

// sample is what one message came to that is everywhere.
type sample struct {
	took   float64
	hops   int
	steady bool
}

func (x *measures) add(s sample, most int) {
	if s.took < 0 {
		return
	}
	x.slowest = max(x.slowest, s.took)
	x.samples = append(x.samples, s)
	x.samples = x.samples[max(0, len(x.samples)-most):]
}

// spread fills in the latencies of all messages, and the hops of those that were sent while nothing was broken.
func (f *Figures) spread(samples []sample) {
	f.LDHMean, f.LatencyP50, f.LatencyP95 = -1, -1, -1
	f.LDHMax = -1
	if len(samples) == 0 {
		return
	}
	var took []float64
	hops, of := 0, 0
	for _, s := range samples {
		took = append(took, s.took)
		if s.steady {
			hops, of = hops+s.hops, of+1
			f.LDHMax = max(f.LDHMax, s.hops)
		}
	}
	slices.Sort(took)
	if of > 0 {
		f.LDHMean = quantity.Round3(float64(hops) / float64(of))
	}
	f.LatencyP50, f.LatencyP95 = quantity.Rank(took, 0.5), quantity.Rank(took, 0.95)
}

func (m *Model) Figures() Figures {
	x := &m.measures
	f := Figures{
		Gone: m.changes.gone, Parts: len(m.Parts()), Sides: m.sides(), Roots: []int{}, Published: x.published, Delivered: x.delivered,
		Transient: x.transient.published, Churn: m.churn, Forgotten: m.forgotten, Untold: m.missedEvents, Quality: quantity.Quality{
			Duplicated: x.duplicated, OutOfOrder: x.outOfOrder, Unexpected: x.unexpected, NeverRead: x.neverRead, LatencyMax: x.slowest,
			FormedMS: x.formed, HealedMS: x.healed, FlowedMS: x.flowed,
		},
	}
	if f.Why = m.meshed(); f.Why == "" {
		f.Meshed = true
	} else {
		f.HealedMS = -1
	}
	if m.nodes {
		// Nodes have no links to form or to heal.
		f.FormedMS = -1
		f.HealedMS = -1
	}
	for _, l := range m.links {
		if l.State == LinkDying {
			f.BrokenLinks++
		} else {
			f.Links++
		}
	}
	for _, p := range m.places {
		if !p.Alive {
			continue
		}
		f.Peers++
		if m.isRoot(p) {
			f.Roots = append(f.Roots, p.Number)
		}
	}
	rmr, announced := m.calm.rates()
	f.RMR, f.Announce = quantity.Round3(rmr), quantity.Round3(announced)
	samples := slices.Clone(x.samples)
	d := m.arrears()
	d.Made = f.Delivered
	f.Missing = d.Undelivered()
	for _, msg := range m.messages.open {
		t := m.tally(msg)
		s := m.sample(msg)
		f.LatencyMax = max(f.LatencyMax, s.took)
		if t[hasIt] > 0 && t.missing() == 0 && s.took >= 0 {
			samples = append(samples, s)
		}
		if msg.transient {
			continue
		}
		f.Missing += t.missing()
		if m.neverRead(msg) {
			f.NeverRead++
		}
		if t[isDue] > 0 && m.overdue(msg) {
			d.Lost += t[isDue]
		}
		d.Expired += t.expired()
		d.Pending += t.pending()
	}
	f.Lost = d.Lost
	f.Expired = d.Expired
	f.Pending = d.Pending
	f.Reliable = d.Reliability()
	for i := len(m.messages.order) - 1; i >= 0 && m.now.Sub(m.messages.order[i].heardOf) < rateFor; i-- {
		f.Rate += 1 / rateFor.Seconds()
	}
	f.Rate = quantity.Round3(f.Rate)
	f.spread(samples)
	return f
}
