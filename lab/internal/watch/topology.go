package watch

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"hearsay/lab/internal/fleet"
)

// topology is the part of the Model that combines the peers' reports into links and components. It also tracks the network
// faults, and decides whether the mesh is whole.
//
// Invariant: the links match the roster. To keep that true, the Model calls a relink method after each change of a run or a
// link end.
type topology struct {
	env    *environment
	roster *roster

	links          map[pair]*Link          // each link, combined from its two ends
	networks       timeline[fleet.Network] // the history of the network's partitions, delays and packet loss
	isolated       []int                   // the peers that the lab itself has isolated
	current        componentTable          // the components, as last computed
	componentsPast timeline[map[int]int]   // the history of each running peer's component
	changedAt      time.Time               // the latest change of a peer, a link or the network
	linkChangedAt  time.Time               // the latest time at which a peer gained or lost a link
	// formedMS is the time in milliseconds from the last peer's start until the mesh was first fully connected and
	// healthy. It is negative until then.
	formedMS float64
}

func newTopology(env *environment, ros *roster) *topology {
	return &topology{env: env, roster: ros, links: map[pair]*Link{}, formedMS: -1}
}

// pair identifies a link by the numbers of its two peers, the lower number first.
type pair struct{ low, high int }

func pairOf(a, b int) pair { return pair{min(a, b), max(a, b)} }

func sortedPairs[V any](set map[pair]V) []pair {
	return slices.SortedFunc(maps.Keys(set), func(a, b pair) int { return cmp.Or(cmp.Compare(a.low, b.low), cmp.Compare(a.high, b.high)) })
}

const (
	LinkWhole = "up"    // both peers report the link
	LinkHalf  = "half"  // only one peer reports the link, because it is being opened or closed
	LinkDying = "dying" // one peer is gone or partitioned, and the other peer has not noticed yet
)

type Link struct {
	From  int     `json:"from"` // the peer that dialled
	To    int     `json:"to"`
	State string  `json:"state"`
	Eager bool    `json:"eager"` // the link carries payload in at least one direction
	Push  [2]bool `json:"push"`  // [0]: From pushes payload to To; [1]: To pushes payload to From
	Since float64 `json:"since"`
	RTT   int64   `json:"rtt_us"`
	Has   [2]bool `json:"has"` // [0]: From reports the link; [1]: To reports the link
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

func (topo *topology) lastLinkChange() time.Time { return topo.linkChangedAt }

// linkChanged notes that a peer has gained or lost its link with the peer far.
func (topo *topology) linkChanged(p *place, far string, at time.Time) {
	topo.linkChangedAt = later(topo.linkChangedAt, at)
	topo.relink(p.Number, topo.roster.numberOf(far))
}

// identified recomputes the links of a peer whose ID has just become known. Its neighbors may have reported those links
// earlier.
func (topo *topology) identified(p *place) {
	for _, q := range topo.roster.all() {
		if q.ends[p.ID] != nil {
			topo.relink(p.Number, q.Number)
		}
	}
	topo.relinkAll(p)
}

// relink recomputes the link between peers a and b from what each of them reports. Call it when either report has
// changed.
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

// endTo returns what p reports about its link to q. present is false if that link goes to an earlier process of q, from
// before a restart. If p reports several links to q, the one to q's current process is preferred.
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
