package watch

import (
	"time"

	"hearsay/internal/quantity"
	"hearsay/internal/units"
	"hearsay/lab/internal/kit/otlp"
	"hearsay/peer/node"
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
	// MaxRuns is how many runs of one place are remembered. Who was there when an older one published is then unknown.
	MaxRuns = 32
	// MaxPlaces bounds numbers of peers: beyond them nothing is told of a peer.
	MaxPlaces = 1 << 14
	// maxOrigins bounds the sequence numbers by which a peer's deliveries are checked. The origin heard longest ago goes first.
	maxOrigins = 1024
	// maxPeriods bounds how many changes of the network, of a peer's pauses and of the components are remembered.
	maxPeriods = 64
	// maxLost is how many lost links of one peer are remembered, to say why something was grafted.
	maxLost = 32
)

// Config is what a Model is told once. The zero value is good.
type Config struct {
	// Retain and RetainBytes are how long and how much peers keep for those that missed it: their flags, and their defaults.
	Retain      time.Duration
	RetainBytes int64
	// Own says that the lab has started all peers itself while it watched: then it knows all that they ever published.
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
	// The parts. Each holds only parts that stand above it here.
	env         *environment
	events      *eventLog
	roster      *roster
	topology    *topology
	discoveries *discoveries
	steady      *steadyState
	faults      *faultLog
	tracer      *faultTracer
	formation   *formation
	messages    *messageLog
	tables      *valueTables
	expected    *expectations
	ledger      *ledger
	inventory   *inventory
	explainer   *explainer
	feed        *feed
	answers     answers

	churn        string // the churn that goes on, in a sentence; empty if none does
	missedEvents uint64 // how many events the peers had no room to report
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
	m := &Model{env: &environment{cfg: cfg}, events: newEventLog(), messages: newMessageLog(), answers: newAnswers()}
	m.roster = newRoster(m.env)
	m.topology = newTopology(m.env, m.roster)
	m.discoveries = newDiscoveries(m.roster)
	m.steady = newSteadyState(m.roster, m.topology)
	m.faults = newFaultLog(m.env, m.events, m.roster, m.topology)
	m.tracer = newFaultTracer(m.env, m.roster, m.topology, m.faults)
	m.formation = newFormation(m.roster)
	m.tables = newValueTables(m.env, m.roster)
	m.expected = &expectations{m.env, m.roster, m.topology, m.messages, m.tables}
	m.ledger = newLedger(m.env, m.events, m.roster, m.steady, m.messages, m.tables, m.expected)
	m.inventory = &inventory{m.env, m.roster, m.topology, m.messages, m.tables, m.expected}
	m.explainer = &explainer{m.env, m.roster, m.topology, m.steady, m.messages, m.expected, m.inventory}
	m.feed = newFeed(m.env, m.topology, m.tables, m.messages, m.inventory, m.explainer)
	return m
}

// begin moves the model's time forward. It never goes back, even if an event comes late.
func (m *Model) begin(at time.Time) { m.env.advance(at) }
