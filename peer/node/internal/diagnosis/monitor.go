package diagnosis

import (
	"net/netip"
	"sync/atomic"
	"time"

	"hearsay/peer/internal/doctor"
	"hearsay/peer/internal/roll"
	"hearsay/peer/keys"
	"hearsay/peer/node/internal/shell"
	"hearsay/peer/overlay"
	"hearsay/peer/wire"
)

// Config is the monitor's share of a node's config, which explains the fields.
type Config struct {
	Keys        *keys.Ring
	Advertise   string
	Retain      time.Duration
	RetainBytes int
	SendOnly    bool
	ShortLived  bool
}

// Links is what the monitor asks of the transport. Package transport explains the methods.
type Links interface {
	Addr() netip.AddrPort
	MovedTo() uint16
	Setting() doctor.Setting
	Name(wire.Conn) (name string, open bool)
	LocalAddr(wire.Conn) netip.Addr
}

// Warning is a node.Warning.
type Warning struct{ Cause, Text, Remedy string }

// Monitor is what a node knows of its troubles.
type Monitor struct {
	shell *shell.Shell
	cfg   Config
	links Links // nil before Start

	roster *roll.Roster // knows which strangers are machines of this mesh
	line   lineLog      // what the log has said of the line

	isolation    isolation            // whether the peer has links, and since when it has none
	solitude     doctor.Solitude      // dials, look-ups and strangers, which explain why it has no link
	failures     map[wire.Conn]string // why connections have failed in this turn
	reachability reachability         // whether others can dial this peer
	changes      lastChanges          // the last links that ended, and the last change of the root

	flaps         doctor.Flaps     // links that broke
	evictions     doctor.Evictions // links that made room for other peers
	linkLines     shell.RateLimit  // limits the log's lines of links that come up and go down
	flapLines     shell.RateLimit  // limits the log's warnings of flaps
	evictionLines shell.RateLimit  // limits the log's warnings of evictions

	retention retentionWatch // paces the looks at how far back the log reaches
	values    valueWatch     // what the log has said of the kept values, and of earlier releases

	// Any goroutine may use these.
	otherKey         atomic.Pointer[heardStranger] // the last announcement with another key, until solitude has it
	strangerLoggedAt atomic.Int64                  // when the log last told of another key, in Unix nanoseconds; zero if not since the keys changed
}

// New returns the monitor of a node that has yet to start.
func New(sh *shell.Shell, cfg Config) *Monitor {
	return &Monitor{shell: sh, cfg: cfg, isolation: isolation{ended: make(chan struct{})}}
}

// Start begins to watch a node that has no link yet. It is called before the loop's first turn.
func (m *Monitor) Start(now time.Time, links Links) {
	m.links = links
	m.values = valueWatch{shell: m.shell, links: links}
	m.alone(now)
}

// Tend runs at the end of each turn, and logs what has gone wrong with the values, the log and the line.
func (m *Monitor) Tend(now time.Time) {
	m.values.watchValues()
	m.values.watchLane()
	m.watchRetention(now)
	m.watchLine(now)
}

// Report is the monitor's share of a status.
type Report struct {
	// Warnings are those about links, keys and clocks.
	Warnings []Warning
	// Ended are the last links that have ended, the oldest first. They are good until the end of the turn.
	Ended []EndedLink
	// RootedAt is when the root last changed. It is zero until it has.
	RootedAt time.Time
	// EvictedAgain is how many links have made room soon after another to the same neighbor.
	EvictedAgain uint64
}

// Report returns the present state.
func (m *Monitor) Report(now time.Time) Report {
	return Report{Warnings: m.warnings(now), Ended: m.changes.ended, RootedAt: m.changes.rootedAt, EvictedAgain: m.evictions.Repeated}
}

// Resolved notes a look-up of the join list.
func (m *Monitor) Resolved(err error) { m.solitude.Resolved(err) }

// warnings are those of the status. To be the only peer is none.
func (m *Monitor) warnings(now time.Time) (all []Warning) {
	var found []doctor.Finding
	if f, flapping := m.flaps.Explain(now); flapping {
		found = append(found, f)
	}
	if f, evicting := m.evictions.Explain(now); evicting {
		found = append(found, f)
	}
	if since := m.isolation.since; !since.IsZero() && now.Sub(since) >= ExplainAloneAfter {
		found = append(found, m.whyAlone()...)
	}
	if f, guest := m.whyGuest(now); guest {
		found = append(found, f)
	}
	for _, f := range found {
		if f.Level == doctor.Problem {
			all = append(all, Warning{Cause: string(f.Cause), Text: f.Text, Remedy: f.Remedy})
		}
	}
	if w, found := m.lockedOutWarning(now); found {
		all = append(all, w)
	}
	if w, found := m.values.overruledWarning(now); found {
		all = append(all, w)
	}
	return all
}

func (m *Monitor) logFinding(f doctor.Finding) {
	m.shell.Log.Warn(f.Text, "cause", string(f.Cause), "remedy", f.Remedy)
}

// NoteEvents learns from the handshakes of a turn, and from changes of the root. It comes before their effects.
func (m *Monitor) NoteEvents(events []overlay.Event) {
	for i := range events {
		if e := &events[i]; e.Kind == overlay.Dialled && e.Outcome != "cancelled" && e.Purpose != wire.PurposeVerify {
			detail := m.failures[e.Conn]
			d := doctor.Dial{Name: e.Name, Addr: e.Addr, By: e.By, Reason: doctor.Refine(e.Reason, detail), Detail: detail}
			m.solitude.Dialled(time.Now(), d)
		}
	}
	clear(m.failures)
	m.noteCalls(events)
	m.noteKeyed(events)
	m.changes.observe(events)
}

// ConnFailed keeps why a connection has failed, for the event that follows.
func (m *Monitor) ConnFailed(id wire.Conn, err error) {
	if m.failures == nil {
		m.failures = map[wire.Conn]string{}
	}
	m.failures[id] = err.Error()
}
