package watch

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"hearsay/lab/fleet"
)

// topology is the part that adds up the roster's reports to links and components, and knows the faults of the network. It says
// whether the mesh is whole.
//
// Invariant: the links follow the roster. For that, Model calls a relink method after each change of a run or of an end.
type topology struct {
	env    *environment
	roster *roster

	links          map[pair]*Link          // each link, as its two ends add up
	networks       timeline[fleet.Network] // the cuts, delays and losses of the network, now and in the past
	current        componentTable          // the components, as they were last worked out
	componentsPast timeline[map[int]int]   // the component of each running peer, now and in the past
	changedAt      time.Time               // the latest change of a peer, a link or the network
	formedMS       float64                 // from the newest start until the mesh was whole for the first time; negative before that
}

func newTopology(env *environment, ros *roster) *topology {
	return &topology{env: env, roster: ros, links: map[pair]*Link{}, formedMS: -1}
}

// pair is two places, the lower number first.
type pair struct{ low, high int }

func pairOf(a, b int) pair { return pair{min(a, b), max(a, b)} }

func sortedPairs[V any](set map[pair]V) []pair {
	return slices.SortedFunc(maps.Keys(set), func(a, b pair) int { return cmp.Or(cmp.Compare(a.low, b.low), cmp.Compare(a.high, b.high)) })
}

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

func (topo *topology) allLinks() map[pair]*Link { return topo.links }

func (topo *topology) lastChange() time.Time { return topo.changedAt }

// changed notes that a peer, a link or the network has changed.
func (topo *topology) changed(at time.Time) {
	topo.current.dirty = true
	topo.changedAt = later(topo.changedAt, at)
}

// identified works out the links of a peer whose ID has just become known. Its neighbors may have reported them before.
func (topo *topology) identified(p *place) {
	for _, q := range topo.roster.all() {
		if q.ends[p.ID] != nil {
			topo.relink(p.Number, q.Number)
		}
	}
	topo.relinkAll(p)
}

// relink works out the link between two places again, after an end of it has changed.
func (topo *topology) relink(a, b int) {
	p, q := topo.roster.known(min(a, b)), topo.roster.known(max(a, b))
	if p == nil || q == nil || p == q {
		return
	}
	k := pairOf(a, b)
	was, now := topo.links[k], topo.combine(p, q)
	switch {
	case now == was || now != nil && was != nil && *now == *was:
		return
	case now == nil:
		delete(topo.links, k)
	default:
		topo.links[k] = now
	}
	topo.current.dirty = true
}

func (topo *topology) relinkAll(p *place) {
	for far := range p.ends {
		topo.relink(p.Number, topo.roster.numberOf(far))
	}
}

func (topo *topology) combine(p, q *place) *Link {
	atP, toQ := topo.endTo(p, q)
	atQ, toP := topo.endTo(q, p)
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
	case !p.Alive || !q.Alive || !toQ && !toP || topo.apart(p.Number, q.Number), p.Paused && !toP, q.Paused && !toQ:
		l.State = LinkDying
	case toQ && toP:
		l.State = LinkWhole
	}
	return l
}

// endTo is p's end of a link to q, and whether it is to q's present run. If there are two, the present one counts.
func (topo *topology) endTo(p, q *place) (e *end, present bool) {
	if p.Visitor {
		return topo.mirror(p, q)
	}
	if e = p.ends[q.ID]; e != nil && q.ID != "" {
		return e, true
	}
	for far, old := range p.ends {
		if topo.roster.numberOf(far) == q.Number && (e == nil || old.since.After(e.since)) {
			e = old
		}
	}
	return e, false
}
