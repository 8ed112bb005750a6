package watch

import (
	"hearsay/internal/quantity"
	"hearsay/lab/internal/fleet"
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
	// Joining says that the peer has just started, and that the mesh has not been whole since.
	Joining bool `json:"joining,omitempty"`
	// CaughtUp says how many messages a restarted peer has fetched. It is empty until the peer has caught up.
	CaughtUp string `json:"caught_up,omitempty"`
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
	Probe   bool    `json:"probe,omitempty"` // the lab had it published, and no person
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
	Welcome     Welcome       `json:"welcome,omitzero"`

	// PersonTraces has the trace IDs of the last messages that people have sent, the newest first.
	PersonTraces []string `json:"person_traces,omitempty"`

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

// Figures are the lab's numbers, under the names that they have everywhere. Negative is unknown. Those that the
// simulator has too are in the embedded [quantity.Quality].
type Figures struct {
	Peers       int    `json:"peers"`                  // peers that are alive
	Links       int    `json:"links"`                  // without BrokenLinks
	BrokenLinks int    `json:"broken_links,omitempty"` // links that a cut or a peer's end has broken, and that a peer still counts on
	Parts       int    `json:"parts"`                  // components: groups of running peers that reach one another over links
	Sides       int    `json:"sides"`                  // sides of the network that have running peers: more than one while it is cut
	Meshed      bool   `json:"meshed"`                 // the mesh is whole
	Why         string `json:"why,omitempty"`          // why the mesh is not whole; empty if it is
	Churn       string `json:"churn,omitempty"`        // the churn that goes on, in a sentence
	Roots       []int  `json:"roots"`
	Published   int    `json:"published"`
	Delivered   int    `json:"delivered"`
	Missing     int    `json:"missing"`             // deliveries that are expected and not made: on their way, lost, held up or expired
	Lost        int    `json:"lost"`                // deliveries that are overdue, though nothing is in their way; part of Missing
	Gone        int    `json:"gone,omitempty"`      // messages that ended with the last peer that had them; counted only for a page
	Transient   int    `json:"transient,omitempty"` // transient messages that were published; the counts above leave them out
	quantity.Quality
	// RecoveredMS is the time from the newest fault until messages flowed again.
	RecoveredMS float64 `json:"recovered_ms"`
	// RelinkedMS is the time from the newest fault until the last lost link was replaced. It is displayed as "healed in".
	// It is zero if no link was replaced, and until the fault's result is final.
	RelinkedMS float64 `json:"relinked_ms,omitempty"`

	Rate      float64 `json:"messages_per_s"`
	Forgotten uint64  `json:"forgotten"` // messages that newer ones have pushed out of the model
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
