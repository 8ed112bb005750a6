package overlay

import (
	"net/netip"
	"slices"
	"time"

	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// During a network partition, the peers on each side fill their slots with links to each other. Afterwards a single bridge link
// may join the two sides, and one crash would split them again. To prevent that, each peer that adopts the other side's root
// replaces one outgoing link with a link to the other side.
//
// A peer cannot distinguish a merge from other root changes, and does not need to. It dials only candidates that were
// unreachable. If those candidates are really dead, no link changes.

const (
	// mixMin and mixMax bound the random delay between the healing of a partition and our first dial to the other side. The
	// delay lets the two sides catch up over the link that joined them, and keeps peers from replacing their links all at
	// the same time.
	mixMin, mixMax = 3 * time.Second, 10 * time.Second
	// mixEvery is the interval between dials. It is longer than the timeout of a dial that gets no answer.
	mixEvery = 2 * time.Second
	// mixTries is the maximum number of dials after one root change. If half of the candidates are dead, the chance that all
	// six dials fail is 1 in 64.
	mixTries = 6
	// A candidate counts as having been in another partition if it announced the new root at least apartFor before that root's
	// beacon reached us. On an unpartitioned LAN, an announcement arrives less than apartFor ahead of the beacon.
	apartFor = 20 * time.Millisecond
)

// mix is the state of the search for one link to the other side of a partition that has just healed.
type mix struct {
	far   []*peer // candidates that were unreachable; at most maxPassive
	tries int     // the number of dials that remain
	dial  *conn   // the most recent dial

	lostTrack bool // the join list has dropped an address that we never reached, so far may lack the other side

	stranger netip.AddrPort // the candidate that checkStranger will check
}

// beforeBeacon is called before we accept a new beacon from root id. If the root has changed, or its beacons were missing
// for cutOffFor, a partition may have just healed. beforeBeacon then starts to look for a link to the other side.
func (m *mix) beforeBeacon(o *Overlay, id wire.ID) {
	r := &o.root
	if id == r.id && o.now.Sub(r.heard) < cutOffFor || !o.mayMix() {
		return
	}
	settled := o.isSettled()
	for _, p := range o.peers {
		ago := o.since(p.part.at)
		apart := settled && id != r.id && p.part.root == id && p.part.links > 0 && ago >= apartFor && ago < partFor
		if apart || p.unreached() && p.known() {
			m.add(o, p)
		}
	}
	m.start(o)
}

// beforeDropping is called before we drop the addresses that have left the join list. A name may stand for a different sample of
// the peers at each look-up, and we may know the other side only by such addresses.
func (m *mix) beforeDropping(o *Overlay) {
	neverReached := func(p *peer) bool { return p.unlisted() && p.unreached() && !p.answered }
	m.lostTrack = m.lostTrack || slices.ContainsFunc(o.peers, neverReached)
}

// addNameless adds the addresses of the join list at which we know no peer. They are more likely than others to be on the other
// side.
func (m *mix) addNameless(o *Overlay) {
	for _, p := range o.peers {
		if p.joined && p.id == "" {
			m.add(o, p)
		}
	}
}

// onStranger is called when p is in another part, and its announcement is the first that we know of it. If we have just started
// and have already chosen our neighbors, a partition may have hidden its side from that choice. We look for a link to that side
// whichever root wins, because the other side may get our beacon before it hears any announcement from ours.
func (m *mix) onStranger(o *Overlay, p *peer) {
	if o.isSettled() || o.out < o.cfg.Links || !o.mayMix() {
		return
	}
	if len(o.peers) < maxPassive {
		m.add(o, p)
		m.start(o)
		return
	}
	// A full table has dropped most peers of the mesh, so p may only be ahead of us in the election. Its beacon then follows shortly.
	if o.timers[strangerTimer].IsZero() {
		m.stranger = p.addr
		o.set(strangerTimer, apartFor)
	}
}

// checkStranger starts the search if the stranger is still in another part.
func (m *mix) checkStranger(o *Overlay) {
	if p := o.at(m.stranger); p != nil && o.isApart(p) {
		m.add(o, p)
		m.start(o)
	}
}

// isSettled reports whether the election after our start is over. Before that, a change of the root is no sign of a partition.
func (o *Overlay) isSettled() bool { return o.now.Sub(o.cfg.Started) >= rootFor }

// mayMix reports whether we may replace a link. Replacing a peer's only outgoing link could split its side of the mesh.
func (o *Overlay) mayMix() bool {
	return o.cfg.Links >= 2 && o.takesLinks() && !planted.On(planted.NeverMix)
}

// start schedules the first dial, if there is a candidate.
func (m *mix) start(o *Overlay) {
	if len(m.far) > 0 || m.lostTrack {
		m.tries = mixTries
		o.hasten(mixTimer, o.between(mixMin, mixMax))
	}
}

func (m *mix) add(o *Overlay, p *peer) {
	if p != nil && o.possible(p) && len(m.far) < maxPassive && !slices.Contains(m.far, p) {
		m.far = append(m.far, p)
	}
}

// referred is called for each referral, and adds its candidates to the search if it answers our dial. A peer on the other side
// that has no free slot refers us to other peers there, and we may know no others.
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

// onTimer runs when mixTimer fires. It makes the next dial, or ends the search.
func (m *mix) onTimer(o *Overlay) {
	linked := m.dial != nil && m.dial.state == up
	m.far = slices.DeleteFunc(m.far, func(p *peer) bool { return o.at(p.addr) != p || !o.possible(p) })
	if len(m.far) == 0 && m.lostTrack {
		m.addNameless(o)
	}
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

// canExchange reports whether all outgoing slots are in use, and one outgoing link can be closed with enough links left at both
// ends.
func (o *Overlay) canExchange() bool {
	if o.out < o.cfg.Links || o.degree() < rotateFrom {
		return false
	}
	spare := o.spare(true, wire.PurposeLink)
	return spare != nil && spare.slots.Degree() >= rotateFrom
}
