package watch

import (
	"slices"
	"time"

	"hearsay/peer/node"
)

// end is one end of a link: what the peer there says of it.
type end struct {
	out   bool // it dialled
	eager bool
	since time.Time
	told  time.Time // when an event last told of eager
	rtt   time.Duration
}

type lostLink struct {
	far   string
	at    time.Time
	eager bool

	out    bool   // the peer had dialled it, and so replaces it
	reason string // empty if it is not known
}

// pair is two places, the lower number first.
type pair struct{ low, high int }

func pairOf(a, b int) pair { return pair{min(a, b), max(a, b)} }

const (
	LinkWhole = "up"    // both ends have it
	LinkHalf  = "half"  // one end has it: it is about to be, or no longer is
	LinkDying = "dying" // its other end is gone, or the network between is cut; the other end does not know yet
)

type Link struct {
	From  int     `json:"from"` // dialled
	To    int     `json:"to"`
	State string  `json:"state"`
	Eager bool    `json:"eager"` // payload goes over it, in one direction at least
	Push  [2]bool `json:"push"`  // whether From pushes payload to To, and To to From
	Since float64 `json:"since"`
	RTT   int64   `json:"rtt_us"`
	Has   [2]bool `json:"has"` // whether From has it, and To
}

type LostLink struct {
	From int `json:"from"`
	To   int `json:"to"`
}

func (m *Model) linkUp(p *place, far string, out bool, at time.Time) {
	if p.ends[far] == nil && len(p.ends) > 2*node.MaxServe {
		return // no peer has so many: an engine tells nonsense
	}
	if out && p.ends[far] == nil {
		m.moves.add(move{kind: stepDial, peer: p.Number, far: far, start: at, end: at, outcome: dialLinked})
	}
	p.ends[far] = &end{out: out, since: at}
	if r := p.current(); r != nil && r.linked.IsZero() {
		r.linked = at
	}
	m.relink(p.Number, m.numberOf(far))
	m.shaken(at)
}

func (m *Model) linkDown(p *place, far, reason string, at time.Time) {
	e := p.ends[far]
	if e == nil {
		return
	}
	delete(p.ends, far)
	lost := lostLink{far: far, at: at, eager: e.eager, out: e.out, reason: reason}
	p.lost.add(lost)
	m.noticed(p, lost)
	m.relink(p.Number, m.numberOf(far))
	m.shaken(at)
}

// endTo is p's end of a link to q, and whether it is to q's present run. If there are two, the present one counts.
func (m *Model) endTo(p, q *place) (e *end, present bool) {
	if p.Visitor {
		return m.mirror(p, q)
	}
	if e = p.ends[q.ID]; e != nil && q.ID != "" {
		return e, true
	}
	for far, old := range p.ends {
		if m.numberOf(far) == q.Number && (e == nil || old.since.After(e.since)) {
			e = old
		}
	}
	return e, false
}

// relink works out the link between two places again, after an end of it has changed.
func (m *Model) relink(a, b int) {
	p, q := m.known(min(a, b)), m.known(max(a, b))
	if p == nil || q == nil || p == q {
		return
	}
	k := pairOf(a, b)
	was, now := m.links[k], m.combine(p, q)
	switch {
	case now == was || now != nil && was != nil && *now == *was:
		return
	case now == nil:
		delete(m.links, k)
	default:
		m.links[k] = now
	}
	m.parts.dirty = true
}

func (m *Model) relinkAll(p *place) {
	for far := range p.ends {
		m.relink(p.Number, m.numberOf(far))
	}
}

func (m *Model) combine(p, q *place) *Link {
	atP, toQ := m.endTo(p, q)
	atQ, toP := m.endTo(q, p)
	if atP == nil && atQ == nil {
		return nil
	}
	l := &Link{State: LinkHalf}
	pOut := atP != nil && atP.out
	if atP == nil {
		pOut = !atQ.out
	}
	if l.From, l.To = p.Number, q.Number; !pOut {
		l.From, l.To = l.To, l.From
		atP, atQ = atQ, atP
	}
	// From here on atP is the dialling end.
	var since time.Time
	for i, e := range []*end{atP, atQ} {
		if e == nil {
			continue
		}
		l.Push[i], l.Has[i] = e.eager, true
		if since.IsZero() || e.since.Before(since) {
			since = e.since
		}
		if e.rtt > 0 {
			l.RTT = e.rtt.Microseconds()
		}
	}
	l.Eager, l.Since = l.Push[0] || l.Push[1], millis(since)
	switch {
	case !p.Alive || !q.Alive || !toQ && !toP || m.Apart(p.Number, q.Number), p.Paused && !toP, q.Paused && !toQ:
		l.State = LinkDying
	case toQ && toP:
		l.State = LinkWhole
	}
	return l
}

// rttStep is by how much a round trip must change for the page to be told: a quarter. It varies all the time.
const rttStep = 4

// Asked is a question for a peer's status.
type Asked struct {
	number int
	at     time.Time
	holds  uint64
}

// Ask is called before a peer is asked for its status: what is told meanwhile is newer than the answer.
func (m *Model) Ask(now time.Time, number int) Asked {
	a := Asked{number: number, at: now}
	if p := m.known(number); p != nil {
		a.holds = p.holds
	}
	return a
}

// Status takes what a peer says of itself. It knows links from before we listened, and their round trips.
func (m *Model) Status(question Asked, s *node.Status) {
	asked, number := question.at, question.number
	m.begin(asked)
	p := m.known(number)
	if p == nil || !p.Alive {
		return
	}
	if p.ID != s.ID {
		c := p.current()
		if r := m.runs[s.ID]; c == nil || r.number != 0 || c.id != "" {
			return // of a run that is over, or that we have not heard of yet
		}
		m.identify(p, s.ID)
	}
	// Its word for when it began counts: it is owed nothing from before, and a process takes a while to start.
	if c, began := p.current(), asked.Add(-time.Duration(s.UptimeMS)*time.Millisecond); c != nil && began.After(c.began) {
		c.began = began
	}
	// It read its uptime at some time between the question and now.
	if c, upBy := p.current(), m.now.Add(-time.Duration(s.UptimeMS)*time.Millisecond); c != nil && (c.upBy.IsZero() || upBy.Before(c.upBy)) {
		c.upBy = upBy
	}
	p.said = status{at: asked, slots: s.Slots, values: s.Values.Count, mqtt: viewMQTT(s.MQTT)}
	p.disk = s.Disk != nil
	m.learnRetention(&s.Messages)
	// The sum keeps what runs said last that have ended.
	now := Counters{s.Messages.Delivered, s.Messages.Duplicates, s.Announce.Sent}
	m.counters, p.counters = m.counters.plus(now.minus(p.counters)), now
	if kept := s.Messages.Retained; question.holds > kept {
		p.said.evicted = question.holds - kept
	}
	p.Addr, p.root = s.Addr, s.Root
	m.reconcile(p, asked, s.Links, s.EndedLinks)
	m.recheck(m.measures.shaken) // its slots say how many links it needs
	m.lookCalm(asked)
}

// learnRetention takes a peer's word for how long and how much peers keep: a lab that only attaches does not know their
// flags. It assumes that all have the same. Peers of earlier versions do not tell.
func (m *Model) learnRetention(s *node.MessageStatus) {
	if s.RetainMS > 0 && s.RetainBytes > 0 {
		m.cfg.Retain = time.Duration(s.RetainMS) * time.Millisecond
		m.cfg.RetainBytes = s.RetainBytes
	}
}

// reconcile has the ends of p be those of its status.
func (m *Model) reconcile(p *place, asked time.Time, links []node.LinkStatus, ended []node.EndedLink) {
	there := make(map[string]bool, len(links))
	for i := range links {
		l := &links[i]
		there[l.ID] = true
		e := p.ends[l.ID]
		if e == nil {
			// An event may have told of its end meanwhile.
			if slices.ContainsFunc(p.lost.list, func(lost lostLink) bool { return lost.far == l.ID && !lost.at.Before(asked) }) {
				continue
			}
			m.linkUp(p, l.ID, l.Dir == "out", asked.Add(-time.Duration(l.SinceMS)*time.Millisecond))
			if e = p.ends[l.ID]; e == nil {
				continue
			}
		}
		if rtt := time.Duration(l.RTTUS) * time.Microsecond; (rtt - e.rtt).Abs() > e.rtt/rttStep {
			e.rtt = rtt
		}
		if e.told.Before(asked) {
			e.eager = l.Eager
		}
		m.relink(p.Number, m.numberOf(l.ID))
	}
	for far, e := range p.ends {
		if !there[far] && e.since.Before(asked) {
			reason, ago := lastEnd(ended, far)
			m.linkDown(p, far, reason, asked.Add(-ago))
		}
	}
}

// lastEnd returns why the link to a peer ended and how long ago, if a status says so.
func lastEnd(ended []node.EndedLink, far string) (reason string, ago time.Duration) {
	for _, l := range slices.Backward(ended) {
		if l.ID == far {
			return string(l.Reason), time.Duration(l.AgoMS) * time.Millisecond
		}
	}
	return "", 0
}
