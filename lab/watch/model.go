// Package watch is what the lab knows: which peers there are and how they are linked, how each message travelled and
// when, what was broken and how it mended, for now and for the last ten minutes.
//
// Model is a state machine without sockets, clock, goroutines or locks. It is fed with what a fleet tells
// (fleet.Event), what peers say of themselves (node.Status) and the spans that they send, each of which may come late,
// twice or not at all: what is not known is left open, never guessed. It answers with views for people: a State and
// the Batches that change it, an Account of one message, Figures.
//
// Watch is the shell around it: it listens to a fleet, asks peers for their status now and then, and tells subscribers
// of changes. It never touches the fleet otherwise.
package watch

import (
	"maps"
	"slices"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
	"hearsay/lab/watch/otlp"
	"hearsay/peer/node"
	"hearsay/peer/units"
)

// The bounds of what is remembered. Where one is reached the oldest goes; Figures.Forgotten counts the messages.
const (
	// MaxMessages is how many messages are remembered with all their hops, and hopsEach how many hops each may have on
	// average: two thousand messages among two hundred and fifty peers.
	MaxMessages = 4096
	hopsEach    = 128
	// MaxCopies is how many duplicates of one message are remembered at one peer: more come only where every link is eager.
	MaxCopies = 8
	// MaxText is how much of a message's text is remembered, in bytes.
	MaxText = 512
	// MaxEvents bounds the log of events, and MaxLogs the peers' own log lines among them.
	MaxEvents = 4096
	MaxLogs   = 1024
	// MaxDiscoveries, MaxHeals and MaxFaults bound what their names say.
	MaxDiscoveries = 1024
	MaxHeals       = 1024
	MaxFaults      = 256
	// MaxRuns is how many runs of one place are remembered. Who was there when an older one spoke is then unknown.
	MaxRuns = 32
	// MaxPlaces bounds numbers of peers: beyond them nothing is told of a peer.
	MaxPlaces = 1 << 14
	// maxOrigins bounds the sequence numbers by which a peer's deliveries are checked. The origin heard longest ago goes first.
	maxOrigins = 1024
	// maxSpells bounds how many changes of the network, of a peer's pauses and of the parts are remembered.
	maxSpells = 64
	// maxLost is how many lost links of one peer are remembered, to say why something was grafted.
	maxLost = 32
)

// Config is what a Model is told once. The zero value is good.
type Config struct {
	// Retain and RetainBytes are how long and how much peers keep for those that missed it: their flags, and their defaults.
	Retain      time.Duration
	RetainBytes int64
	// Own says that the lab has started all peers itself while it watched: then it knows all that they ever said.
	Own bool
	// Data says that each peer has a data folder.
	Data bool
	// Messages is how many messages are remembered; MaxMessages by default.
	Messages int
	// Fault is told of each fault, and returns the name of its span. Nil makes none.
	Fault func(*Fault) SpanRef
}

// Peers takes from the peers' flags how long they keep messages. Flags that cannot be read are theirs to refuse.
func (c *Config) Peers(flags map[string]string) {
	c.Retain, _ = units.ParseDuration(flags["retain"])
	var kept quantity.Bytes
	if kept.UnmarshalText([]byte(flags["retain-bytes"])) == nil {
		c.RetainBytes = int64(kept)
	}
}

// SpanRef names a span. The zero value names none.
type SpanRef struct {
	Trace otlp.TraceID
	Span  otlp.SpanID
}

// Model is everything that is known. One goroutine at a time may use it.
type Model struct {
	cfg Config
	now time.Time

	places    []*place // by number, from 1
	runs      map[string]runRef
	links     map[pair]*Link // as their ends add up
	network   timeline[fleet.Network]
	parts     partTable
	partsPast timeline[map[int]int] // as partTable has it
	messages  ledger
	events    ring[Event]
	logs      ring[Event]
	found     discoveries
	heals     ring[Heal]
	faults    faultLog
	moves     ring[move]
	answers   answers
	measures  measures
	counters  Counters
	calm      calm
	changes   changes
	forgotten uint64
	churn     string      // that goes on
	topics    []*topic    // whose values are compared, the one that was set last first
	noTables  string      // why the peers' tables cannot be read
	pace      *fleet.Pace // nil unless the fleet can be paused

	virtual      bool   // time is simulated, so all events are dated exactly
	saves        bool   // the peers have data folders, or acknowledge as if they had
	foreign      bool   // the peers are of another system
	nodes        bool   // they speak Maelstrom's protocol: see nodes.go
	valueCopies  int    // that all peers have published
	missedEvents uint64 // that a peer had no room to tell of
}

func NewModel(cfg Config) *Model {
	if cfg.Retain == 0 && cfg.Data {
		cfg.Retain = node.DefaultRetainWithData
	}
	if cfg.Retain == 0 {
		cfg.Retain = 10 * time.Minute
	}
	if cfg.Messages == 0 {
		cfg.Messages = MaxMessages
	}
	if cfg.RetainBytes == 0 {
		cfg.RetainBytes = 64 << 20
	}
	m := &Model{cfg: cfg, saves: cfg.Data, runs: map[string]runRef{}, links: map[pair]*Link{}}
	m.messages.byID, m.messages.dirty = map[string]*message{}, map[*message]bool{}
	m.events.limit, m.logs.limit, m.heals.limit = MaxEvents, MaxLogs, MaxHeals
	m.found.limit, m.found.byTrace = MaxDiscoveries, map[string]int{}
	m.faults.ring.limit = MaxFaults
	m.moves.limit = maxMoves
	m.answers = newAnswers()
	m.changes.peers, m.changes.links = map[int]PeerView{}, map[pair]Link{}
	m.measures.formed, m.measures.healed, m.measures.flowed = -1, -1, -1
	m.measures.slowest = -1
	return m
}

// begin moves the model's time forward. It never goes back, even if an event comes late.
func (m *Model) begin(at time.Time) {
	if at.After(m.now) {
		m.now = at
	}
}

// ring keeps the newest of something, each with a number of its own from 1.
type ring[T any] struct {
	limit int
	list  []T
	gone  int // numbers that are no longer kept

	touched map[int]bool // numbers of what was changed since changed was called
}

// add returns the number of what it added.
func (r *ring[T]) add(v T) int {
	r.list = append(r.list, v)
	if len(r.list) > r.limit+r.limit/4 { // in strides, so that nothing is moved for each
		n := len(r.list) - r.limit
		r.list = append(r.list[:0:0], r.list[n:]...)
		r.gone += n
		maps.DeleteFunc(r.touched, func(number int, _ bool) bool { return number <= r.gone })
	}
	return r.gone + len(r.list)
}

func (r *ring[T]) at(number int) *T {
	if i := number - r.gone - 1; i >= 0 && i < len(r.list) {
		return &r.list[i]
	}
	return nil
}

// touch notes that something was changed, and changed returns all that was since it was called last.
func (r *ring[T]) touch(number int) {
	if r.touched == nil {
		r.touched = map[int]bool{}
	}
	r.touched[number] = true
}

func (r *ring[T]) changed() (list []T) {
	for _, n := range slices.Sorted(maps.Keys(r.touched)) {
		list = append(list, *r.at(n))
	}
	clear(r.touched)
	return list
}

// last is a copy of the newest n.
func (r *ring[T]) last(n int) []T { return append([]T{}, r.list[max(0, len(r.list)-n):]...) }
