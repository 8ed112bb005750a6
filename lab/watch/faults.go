package watch

import (
	"maps"
	"slices"
	"time"

	"hearsay/lab/fleet"
	"hearsay/lab/internal/maelstrom"
)

// crash is the fault of a peer that ended by itself.
const crash fleet.FaultKind = "crash"

// silence is the fault of a peer that the lab can no longer reach. It may still run.
const silence fleet.FaultKind = "silence"

// Fault is a fault, and how the mesh took it.
type Fault struct {
	Number int             `json:"n"`
	At     float64         `json:"at"`
	Kind   fleet.FaultKind `json:"kind"` // the fleet's, crash or silence
	What   string          `json:"what"` // as a person would type it
	Peers  []int           `json:"peers"`
	Cut    bool            `json:"cut"` // since it, or still, the network is cut: then only each side can be whole
	Recovery
	Heals []int  `json:"heals"` // the healings that it caused
	Trace string `json:"trace"`
	Text  string `json:"text"` // how the mesh took it so far: see Aftermath

	Traced   bool `json:"traced,omitempty"`   // Trace is written, which waits for the recovery
	Observed bool `json:"observed,omitempty"` // the lab did not make it, and only saw its effect
	Leave    bool `json:"leave,omitempty"`    // the lab has stopped the peers to make the mesh smaller

	did     fleet.Fault // as the fleet made it; zero if it did not
	wasCut  bool        // the network was cut before it
	paused  bool        // a peer stayed paused through it
	severed int         // links that it ended by ending peers, also those of which no end is left to notice
	at      time.Time
	lost    map[lostEnd]bool // ends of links that it breaks, at peers that have not noticed
	near    map[int]bool     // the Neighbors
	last    time.Time        // when one of them noticed; zero if none has
	span    SpanRef
	notices []notice      // the ends of links that were lost to it
	network fleet.Network // as it made it
}

// Recovery is how the mesh took a fault. Times are milliseconds since the fault; negative is unknown.
type Recovery struct {
	Neighbors int     `json:"neighbors"`  // peers that were linked to those that it hit, and can notice
	Links     int     `json:"links"`      // that it ended
	Noticed   float64 `json:"noticed_ms"` // until the last of these neighbors knew
	Slots     float64 `json:"slots_ms"`   // until the last healing that it caused had ended, with new links or without
	Healed    float64 `json:"healed_ms"`  // until the mesh was whole again, or each side of it that is cut off on purpose
	Flowed    float64 `json:"flowed_ms"`  // until the first message that was said after it was at every peer that can have it
}

// Unknown is how the mesh takes a fault that was just made.
var Unknown = Recovery{Noticed: -1, Slots: -1, Healed: -1, Flowed: -1}

type lostEnd struct {
	at  int
	far string
}

// faultLog is the faults, and those that are not mended yet.
type faultLog struct {
	ring[Fault]
	open   []int // numbers of those whose Healed or Flowed is not known
	newest int   // number of the last that shakes the mesh

	untraced []int // numbers of those whose trace is not written yet
}

const (
	// maxOpenFaults bounds those that wait to be mended. Beyond it the oldest stays as it is.
	maxOpenFaults = 16
	// announcedFor is how long after a fault the death of its peers is taken for its effect.
	announcedFor = 5 * time.Second
	// causeBefore is how long after a fault a healing that it caused may begin: silence is noticed late.
	causeBefore = 15 * time.Second
	// causeSlack is by how much a healing may seem to begin before its fault, which is told once it has taken effect.
	causeSlack = 500 * time.Millisecond
	// promptly is how soon after a fault a message must be said to tell when messages flow again. What the lab has a peer ask
	// is about the newest fault, however long that took to make.
	promptly = time.Second
)

// faulted takes a fault that the fleet has made.
func (m *Model) faulted(at time.Time, did fleet.Fault) {
	for _, n := range did.Peers {
		if p := m.place(n); p != nil && did.Kind == fleet.Start && !p.seen {
			p.shielded = did.Unreachable
		}
		if p := m.known(n); p != nil && did.Kind == fleet.Kill && p.current() != nil {
			p.current().killedAt = at
		}
	}
	wasCut := m.network.last().Cut()
	if did.OfNetwork() {
		m.network.add(at, m.network.last().With(did))
		for k := range m.links {
			m.relink(k.low, k.high)
		}
		m.shaken(at)
	}
	if did.Kind == fleet.Start && !slices.ContainsFunc(m.places, func(p *place) bool { return p.current() != nil }) {
		return // the first peers disturb no other
	}
	f := Fault{Kind: did.Kind, What: did.String(), Peers: slices.Clone(did.Peers), Leave: did.Leave, at: at, did: did, wasCut: wasCut}
	if m.nodes {
		f.What = maelstrom.FaultText(did)
	}
	if did.Kind == fleet.Partition {
		f.Peers = slices.Sorted(slices.Values(slices.Concat(did.Groups[1:]...)))
	}
	m.openFault(f)
}

func (m *Model) openFault(f Fault) *Fault {
	m.calm.end()
	f.network = m.network.last()
	f.Cut = f.network.Cut()
	f.paused = slices.ContainsFunc(m.places, func(p *place) bool {
		return p.Paused && (f.did.OfNetwork() || !slices.Contains(f.Peers, p.Number))
	})
	f.At, f.Recovery = millis(f.at), Unknown
	if f.Peers == nil {
		f.Peers = []int{}
	}
	f.Heals = []int{}
	f.Number = m.faults.add(f)
	had := m.faults.at(f.Number)
	had.Number = f.Number
	if had.shakes() {
		m.faults.newest = had.Number
		m.measures.healed = -1
	}
	had.severed = m.linksEndedBy(had)
	m.markLost(had)
	if len(m.faults.open) == maxOpenFaults {
		m.faults.open = slices.Delete(m.faults.open, 0, 1)
	}
	m.faults.open = append(m.faults.open, had.Number)
	if m.cfg.Fault != nil {
		had.span = m.cfg.Fault(had)
		had.Trace = had.span.Trace.String()
		m.faults.untraced = append(m.faults.untraced, had.Number)
		m.faults.untraced = m.faults.untraced[max(0, len(m.faults.untraced)-MaxFaults):]
	}
	if !had.leaves() {
		m.note(Event{At: had.at, Kind: string(fleet.Faulted), Text: had.What, Peers: had.Peers})
	}
	m.recheck(m.measures.shaken) // it may be mended already, where its effect was told before it
	m.faults.touch(had.Number)
	return had
}

// done reports whether the fault has taken effect, as far as events tell.
func (f *Fault) done(m *Model) bool {
	for _, n := range f.Peers {
		p := m.known(n)
		if p == nil {
			return false // a newcomer that no event has told of yet
		}
		ok := true
		switch f.Kind {
		case fleet.Kill, fleet.Stop, crash, silence:
			ok = !p.Alive || p.Started.After(f.at)
		case fleet.Start:
			ok = p.Alive && !p.Started.Before(f.at.Add(-causeSlack))
		case fleet.Pause:
			ok = !p.running() || len(p.pauses) > 0 && !p.pauses[len(p.pauses)-1].from.Before(f.at)
		case fleet.Resume:
			ok = !p.Paused
		}
		if !ok {
			return false
		}
	}
	return true
}

// dated reports whether the lab knows when the fault began. It gives up a silent peer long after that.
func (f *Fault) dated() bool { return f.Kind != silence }

// shakes reports whether the fault changes which peers are linked.
func (f *Fault) shakes() bool { return f.Kind != fleet.Delay && f.Kind != fleet.Loss }

// deadly reports whether the fault ends peers, and cuts whether it cuts the network.
func (f *Fault) deadly() bool { return deadly(f.Kind) }
func (f *Fault) cuts() bool   { return f.Kind == fleet.Partition || f.Kind == fleet.Isolate }

func deadly(k fleet.FaultKind) bool {
	return k == fleet.Kill || k == fleet.Stop || k == crash || k == silence
}

// breaks reports whether the fault ends a link between two peers, of which the first can notice.
func (f *Fault) breaks(near, far int) bool {
	if f.cuts() {
		return f.network.Apart(near, far)
	}
	return (f.deadly() || f.Kind == fleet.Pause) && slices.Contains(f.Peers, far) && !slices.Contains(f.Peers, near)
}

// markLost marks the ends of links that a fault breaks. The peers there are to notice.
func (m *Model) markLost(f *Fault) {
	if f.lost == nil {
		f.lost, f.near = map[lostEnd]bool{}, map[int]bool{}
	}
	links := map[pair]bool{}
	for _, p := range m.places {
		if !p.running() {
			continue
		}
		for far := range p.ends {
			if n := m.numberOf(far); n > 0 && f.breaks(p.Number, n) {
				f.lost[lostEnd{p.Number, far}] = true
				// An isolated peer loses its links too, but it is not its own neighbor.
				if f.Kind != fleet.Isolate || !slices.Contains(f.Peers, p.Number) {
					f.near[p.Number] = true
				}
				links[pairOf(p.Number, n)] = true
			}
		}
	}
	f.Neighbors, f.Links = len(f.near), max(f.Links, len(links))
}

// linksEndedBy counts the links between living peers of which a fault ends one, or both.
func (m *Model) linksEndedBy(f *Fault) (links int) {
	if !f.deadly() {
		return 0
	}
	for k := range m.links {
		hit := slices.Contains(f.Peers, k.low) || slices.Contains(f.Peers, k.high)
		if hit && m.known(k.low).Alive && m.known(k.high).Alive {
			links++
		}
	}
	return links
}

func (m *Model) openFaults(do func(*Fault)) {
	for _, i := range m.faults.open {
		if f := m.faults.at(i); f != nil {
			do(f)
		}
	}
}

// spared says that a peer notices nothing any more, having ended or been paused: no fault waits for it.
func (m *Model) spared(p *place) {
	m.openFaults(func(f *Fault) {
		before := len(f.lost)
		maps.DeleteFunc(f.lost, func(e lostEnd, _ bool) bool { return e.at == p.Number })
		if len(f.lost) < before {
			delete(f.near, p.Number)
			f.Neighbors = len(f.near)
			m.allNoticed(f)
		}
	})
}

// noticed says that a peer's end of a link is gone.
func (m *Model) noticed(p *place, link lostLink) {
	m.openFaults(func(f *Fault) {
		if e := (lostEnd{p.Number, link.far}); f.lost[e] {
			delete(f.lost, e)
			f.take(notice{p.Number, link})
			m.allNoticed(f)
		}
	})
}

// allNoticed says when the last neighbor has noticed, once all have.
func (m *Model) allNoticed(f *Fault) {
	if len(f.lost) == 0 && !f.last.IsZero() {
		f.Noticed = sinceMS(f.at, f.last)
	}
	m.faults.touch(f.Number)
}

func (l *faultLog) mending() bool {
	return slices.ContainsFunc(l.open, func(i int) bool { f := l.at(i); return f != nil && f.Healed < 0 })
}

// mended says that the mesh is whole.
func (m *Model) mended(at time.Time) {
	m.openFaults(func(f *Fault) {
		if f.Healed < 0 && f.shakes() && f.done(m) {
			f.Healed = sinceMS(f.at, at)
			// Zero says that nothing had to heal, or that the lab learned of the fault when it was over.
			if f.Number == m.faults.newest && f.Healed > 0 && f.dated() {
				m.measures.healed = f.Healed
			}
			m.faults.touch(f.Number)
		}
	})
	m.faults.close()
}

// flowed says that a message has reached all peers that are owed it and can have it now.
func (m *Model) flowed(msg *message) {
	newest := m.faults.gone + len(m.faults.list)
	m.openFaults(func(f *Fault) {
		after := msg.said.Sub(f.at)
		if f.Flowed < 0 && after >= 0 && (after < promptly || msg.probe && f.Number == newest) {
			f.Flowed = sinceMS(f.at, msg.said) + m.sample(msg).took
			m.measures.flowed = f.Flowed
			m.faults.touch(f.Number)
		}
	})
	m.faults.close()
}

// close forgets of faults that are mended that they were open.
func (l *faultLog) close() {
	l.open = slices.DeleteFunc(l.open, func(i int) bool {
		f := l.at(i)
		return f == nil || len(f.lost) == 0 && f.Flowed >= 0 && (f.Healed >= 0 || !f.shakes())
	})
}

// cause is the newest fault that made a healing necessary, or nil. One rule for live labs, scenarios and traces.
func (m *Model) cause(start, end time.Time, healer int, lost []int) *Fault {
	list := m.faults.last(maxOpenFaults)
	for i := len(list) - 1; i >= 0; i-- {
		f := &list[i]
		if f.at.After(end) || start.Before(f.at.Add(-causeSlack)) || start.Sub(f.at) > causeBefore || !f.shakes() {
			continue
		}
		if !f.cuts() && slices.Contains(f.Peers, healer) || slices.ContainsFunc(lost, func(n int) bool {
			return f.cuts() && f.network.Apart(healer, n) || !f.cuts() && slices.Contains(f.Peers, n)
		}) {
			return m.faults.at(f.Number)
		}
	}
	return nil
}
