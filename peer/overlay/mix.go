package overlay

import (
	"slices"
	"time"

	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// During a partition each part fills its slots with links of its own. One bridge then joins the parts, and one crash would split
// them again. So each peer of the part that gets the other's root exchanges one outgoing link for a link to the other part.
//
// A peer cannot tell a merge from other changes of the root, and need not. It dials only candidates that were out of its reach.
// If those are dead, no link changes.

const (
	// mixMin and mixMax bound the wait before the first dial. It lets the parts catch up over the bridge, and spreads the exchanges.
	mixMin, mixMax = 3 * time.Second, 10 * time.Second
	// mixEvery is the time between two dials, which is longer than one to a silent address takes.
	mixEvery = 2 * time.Second
	// mixTries bounds the dials after one change. With half of the candidates dead, six fail together at one peer in 64.
	mixTries = 6
	// apartFor is how long before a root's beacon a peer must have named that root to count as in another part. On a LAN, the
	// announcement of a new root overtakes its beacon by less.
	apartFor = 20 * time.Millisecond
)

// mix is the search for one link to the part that ours has just been joined with.
type mix struct {
	far   []*peer // candidates that were out of reach; at most maxPassive
	tries int     // that are left
	dial  *conn   // the last one
}

// beforeBeacon is called before we follow a new beacon. It begins a search if that is another root's, or comes after a silence.
func (m *mix) beforeBeacon(o *Overlay, id wire.ID) {
	r := &o.root
	if id == r.id && o.now.Sub(r.heard) < cutOffFor || planted.On(planted.NeverMix) {
		return
	}
	if o.cfg.Links < 2 || !o.takesLinks() {
		return // a peer's only outgoing link may hold its part together
	}
	settled := o.now.Sub(o.cfg.Started) >= rootFor // peers that start together mix anyway
	for _, p := range o.peers {
		ago := o.since(p.part.at)
		apart := settled && id != r.id && p.part.root == id && p.part.links > 0 && ago >= apartFor && ago < partFor
		if apart || p.dead && p.known() {
			m.add(o, p)
		}
	}
	if len(m.far) > 0 {
		m.tries = mixTries
		o.hasten(mixTimer, o.between(mixMin, mixMax))
	}
}

func (m *mix) add(o *Overlay, p *peer) {
	if p != nil && o.possible(p) && len(m.far) < maxPassive && !slices.Contains(m.far, p) {
		m.far = append(m.far, p)
	}
}

// referred is called with each referral. A full peer of the other part names others there, which may be all that we know of it.
func (m *mix) referred(o *Overlay, c *conn, candidates []wire.Candidate) {
	if c != m.dial {
		return
	}
	for _, k := range candidates {
		if p := o.at(plain(k.Addr)); p != nil && p.by == "referral" && k.Free > 0 {
			m.add(o, p)
		}
	}
}

// ring makes the next dial, unless the search is over.
func (m *mix) ring(o *Overlay) {
	linked := m.dial != nil && m.dial.state == up
	m.far = slices.DeleteFunc(m.far, func(p *peer) bool { return o.at(p.addr) != p || !o.possible(p) })
	if linked || m.tries == 0 || len(m.far) == 0 {
		*m = mix{}
		return
	}
	m.tries--
	o.set(mixTimer, o.jitter(mixEvery))
	ready := slices.DeleteFunc(slices.Clone(m.far), func(p *peer) bool { return !o.mayDial(p) })
	if len(ready) == 0 || !o.canExchange() {
		return
	}
	to := ready[o.rng.IntN(len(ready))]
	m.far = slices.DeleteFunc(m.far, func(p *peer) bool { return p == to })
	m.dial = o.dialPeer(to, wire.PurposeLink)
	m.dial.swap = true
}

// canExchange reports whether all outgoing slots are taken, and both ends of one such link can do without it.
func (o *Overlay) canExchange() bool {
	if o.out < o.cfg.Links || o.degree() < rotateFrom {
		return false
	}
	spare := o.spare(true, wire.PurposeLink)
	return spare != nil && spare.slots.Degree() >= rotateFrom
}
