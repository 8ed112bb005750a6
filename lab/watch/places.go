package watch

import (
	"slices"
	"time"

	"hearsay/lab/fleet"
	"hearsay/peer/node"
)

type place struct {
	fleet.Peer
	seen        bool // the fleet told of it, in Peers or by an event
	runs        []run
	pauses      timeline[bool]
	ends        map[string]*end // its links, by the far peer's ID
	lost        ring[lostLink]
	root        string // that it follows
	said        status
	seqs        map[string]heardSeq  // by origin: what it delivered last
	holds       uint64               // messages that the present run said or delivered
	counters    Counters             // of the present run
	forgotten   arrears              // likewise
	unexpected  int                  // deliveries of the present run that should not have been made
	valueCopies valueCopies          // of the present run
	values      map[string]time.Time // by topic: when the newest value that it has had was set
	writes      uint64               // kept messages that it has said or received
	table       *table               // as it was read last, perhaps in an earlier run; or nil
	disk        bool                 // it says that it has a data folder

	left      bool // its last run said goodbye, and no other is expected
	shielded  bool // it was started so that it cannot be dialled
	unreached bool // a peer dialled it back, and it did not answer
}

type run struct {
	number       int
	id           string
	began, ended time.Time // ended is zero while it lives
	how          string    // it ended: kill, stop, crash, silence
	killedAt     time.Time // when it was about to be killed, which may take a while; or zero
	linked       time.Time // when its first link came up; or zero
	upBy         time.Time // when it began at the latest, by its own word; or zero
}

type runRef struct{ number, run int }

// heardSeq is the newest message of one origin that a peer has delivered.
type heardSeq struct {
	seq uint64
	at  time.Time
}

// status is what we keep of what a peer says of itself.
type status struct {
	at      time.Time // when it was asked; zero while it never answered
	slots   node.SlotStatus
	evicted uint64 // of the messages that it said or delivered, the oldest: it keeps them no longer
	values  int    // in its table
	mqtt    *MQTTView
}

// place returns the place of that number, or nil if there can be none.
func (m *Model) place(number int) *place {
	if number < 1 || number > MaxPlaces {
		return nil
	}
	for len(m.places) < number {
		p := &place{Peer: fleet.Peer{Number: len(m.places) + 1}, ends: map[string]*end{}, seqs: map[string]heardSeq{}}
		p.lost.limit = maxLost
		m.places = append(m.places, p)
	}
	return m.places[number-1]
}

func (m *Model) known(number int) *place {
	if number < 1 || number > len(m.places) {
		return nil
	}
	return m.places[number-1]
}

// name is a peer for people. One that is not of the fleet is a stranger: others may run peers on this network.
func (m *Model) name(number int) string {
	if p := m.known(number); p != nil {
		return p.called()
	}
	return "a stranger"
}

func (p *place) called() string {
	if p.Name != "" {
		return p.Name
	}
	return "peer-" + itoa(p.Number)
}

func (m *Model) numberOf(id string) int { return m.runs[id].number }

func (p *place) running() bool { return p.Alive && !p.Paused }

func (p *place) current() *run {
	if len(p.runs) == 0 {
		return nil
	}
	return &p.runs[len(p.runs)-1]
}

// runAt is the run that lived at t, or nil.
func (p *place) runAt(t time.Time) *run {
	for i := len(p.runs) - 1; i >= 0; i-- {
		if r := &p.runs[i]; !r.began.After(t) {
			if r.ended.IsZero() || r.ended.After(t) {
				return r
			}
			return nil
		}
	}
	return nil
}

// pausedAt is the pause that went on at t, or nil.
func (p *place) pausedAt(t time.Time) *spell {
	return p.pauses.spell(t, func(paused bool) bool { return paused })
}

// Peers takes what the fleet says of its places. Of a run that is known already only what does not change is taken,
// since the list may be older than the events that came meanwhile.
func (m *Model) Peers(now time.Time, list []fleet.Peer) {
	m.begin(now)
	for _, told := range list {
		p := m.place(told.Number)
		if p == nil {
			continue
		}
		p.seen, p.Name = true, told.Name
		if c := p.current(); told.Run > 0 && (c == nil || told.Run > c.number) {
			m.started(p, told.Run, told.Started)
			p.Alive = told.Alive
			p.OutOfReach = told.OutOfReach
			if told.Paused {
				m.paused(p, now)
			}
			if !told.Alive {
				p.current().ended = now
			}
		}
		if c := p.current(); c != nil && c.number == told.Run {
			p.Addr = told.Addr
			m.identify(p, told.ID)
		}
	}
}

func (m *Model) started(p *place, number int, at time.Time) {
	if c := p.current(); c != nil {
		if number <= c.number {
			return
		}
		m.finish(p, at, "")
	}
	if len(p.runs) == MaxRuns {
		delete(m.runs, p.runs[0].id)
		p.runs = slices.Delete(p.runs, 0, 1)
	}
	p.runs = append(p.runs, run{number: number, began: at})
	p.seen, p.Run, p.Alive, p.Paused, p.Started = true, number, true, false, at
	p.ID, p.Addr, p.root, p.said, p.holds, p.counters, p.unreached = "", "", "", status{}, 0, Counters{}, false
	p.OutOfReach = false
	p.left = false
	p.forgotten = arrears{}
	p.unexpected = 0
	p.valueCopies = valueCopies{}
	clear(p.seqs)
	m.reopenFor(p, at)
	if at.After(m.measures.startedAt) {
		m.measures.startedAt = at
	}
	m.shaken(at)
}

// identify learns the ID of a place's present run.
func (m *Model) identify(p *place, id string) {
	c := p.current()
	if id == "" || c == nil || c.id == id {
		return
	}
	c.id, p.ID = id, id
	m.runs[id] = runRef{p.Number, c.number}
	// Links to it may have been told of before we knew whose they were.
	for _, q := range m.places {
		if q.ends[id] != nil {
			m.relink(p.Number, q.Number)
		}
	}
	m.relinkAll(p)
	m.recheck(m.measures.shaken)
}

func (m *Model) finish(p *place, at time.Time, how string) {
	c := p.current()
	if c == nil || !c.ended.IsZero() {
		return
	}
	c.ended, c.how = at, how
	p.Alive = false
	m.resumed(p, at)
	m.spared(p)
	for far := range p.ends {
		delete(p.ends, far)
		m.relink(p.Number, m.numberOf(far))
	}
	m.messages.unsettle()
	m.shaken(at)
}

func (m *Model) paused(p *place, at time.Time) {
	if p.Paused || !p.Alive {
		return
	}
	p.Paused = true
	p.pauses.add(at, true)
	m.spared(p)
	m.relinkAll(p)
	m.shaken(at)
}

func (m *Model) resumed(p *place, at time.Time) {
	if !p.Paused {
		return
	}
	p.Paused = false
	p.pauses.add(at, false)
	m.relinkAll(p)
	m.shaken(at)
}

// unreachable reports whether the peer takes links and serves none: it was started so, it says so itself, or no peer could
// dial it back. An incoming link proves the contrary.
func (p *place) unreachable() bool {
	if p.shielded || p.said.slots.Serve < p.said.slots.Links {
		return true
	}
	if !p.unreached || !p.running() {
		return false
	}
	for _, e := range p.ends {
		if !e.out {
			return false
		}
	}
	return true
}
