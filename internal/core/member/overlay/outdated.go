package overlay

import (
	"cmp"
	"net/netip"
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

// A peer is outdated if its release is older than wire.OldestRelease. HELLO does not show that. The
// caller learns it from the frames that follow the handshake, and calls Refuse. We then remember
// that process, so that it gets one link at most:
//
//   - Its next HELLO is answered with "CLOSE version" alone. For that reason every release backs
//     off as from a dead peer, and stops recommending us. A HELLO of ours would reset that back-off.
//   - It is no candidate, so we neither dial it for a link nor name it to others.
//   - We probe it, which makes no link, to notice when it has stopped or has been upgraded.

const (
	// maxOutdated bounds the outdated peers that we remember. One more replaces the one that has
	// been silent for longest, which may then get another link.
	maxOutdated = 128
	// outdatedFor is how long a silent outdated peer counts as present. A peer that lacks links
	// dials again within retryMax and its jitter.
	outdatedFor = 90 * time.Second
	// outdatedProbes is how many outdated peers we probe in a second. So all are probed within
	// outdatedFor, and each at most once in retryAlone.
	outdatedProbes = 2
	// startSlack allows for the transit time of a HELLO, from which we learn when its sender has
	// started. It matters only for a peer that we meet right after its start.
	startSlack = 100 * time.Millisecond
)

// OutdatedPeer describes a peer that we refuse because of its release.
type OutdatedPeer struct {
	ID   wire.ID
	Name string
	Addr netip.AddrPort
}

// outdated is one process of an outdated peer at one address. The address is part of its identity,
// because anybody can claim another peer's ID in an open mesh.
type outdated struct {
	OutdatedPeer
	sender    bool   // it only publishes, so there is nothing to probe
	listens   bool   // it has answered a dial, so a refused dial means that it has stopped
	startedBy moment // a peer with the same ID that has started later is another process
	heard     moment // its last sign of life; zero once it has stopped
	probed    moment
}

// Refuse ends a connection whose far side has turned out to be outdated, and all others with that peer.
func (o *Overlay) Refuse(now time.Time, id wire.Conn) {
	o.begin(now)
	defer o.settle()
	c := o.conn(id)
	if c == nil || c.hello == nil {
		return
	}
	e := o.outdatedAt(c.peer, c.addr)
	if e == nil {
		e = o.addOutdated(OutdatedPeer{ID: c.peer, Name: c.name, Addr: c.addr})
	}
	e.sender = onlySends(c.hello.Slots)
	e.startedBy = o.momentOf(c.began).add(max(startSlack-c.hello.Uptime, 0))
	o.counts.outdated++
	for _, other := range o.conns { // both may have dialled at the same time
		if other.hello != nil && other.peer == e.ID && other.addr == e.Addr {
			o.turnAway(other, e)
		}
	}
}

// Outdated returns the outdated peers that are present, sorted by name and address.
func (o *Overlay) Outdated() []OutdatedPeer {
	var list []OutdatedPeer
	for _, e := range o.outdated {
		if o.isPresent(e) {
			list = append(list, e.OutdatedPeer)
		}
	}
	slices.SortFunc(list, func(a, b OutdatedPeer) int { return cmp.Or(cmp.Compare(a.Name, b.Name), a.Addr.Compare(b.Addr)) })
	return list
}

// OutdatedMet returns how many outdated peers we have met since the start.
func (o *Overlay) OutdatedMet() uint64 { return o.counts.outdated }

func (o *Overlay) addOutdated(p OutdatedPeer) *outdated {
	if len(o.outdated) == maxOutdated {
		o.counts.limit("outdated")
		o.dropOutdated(slices.MinFunc(o.outdated, func(a, b *outdated) int { return cmp.Compare(a.heard, b.heard) }))
	}
	e := &outdated{OutdatedPeer: p}
	o.outdated = append(o.outdated, e)
	return e
}

func (o *Overlay) dropOutdated(e *outdated) {
	o.outdated = slices.DeleteFunc(o.outdated, func(other *outdated) bool { return other == e })
}

func (o *Overlay) outdatedAt(id wire.ID, addr netip.AddrPort) *outdated {
	for _, e := range o.outdated {
		if e.ID == id && e.Addr == addr {
			return e
		}
	}
	return nil
}

func (o *Overlay) isPresent(e *outdated) bool { return o.since(e.heard) < outdatedFor }

// shuns reports whether an outdated peer with this ID is present at addr.
func (o *Overlay) shuns(id wire.ID, addr netip.AddrPort) bool {
	e := o.outdatedAt(id, addr)
	return e != nil && o.isPresent(e)
}

// recognize returns the outdated peer that has sent the HELLO of c, or nil. It also notes which
// outdated peers the sender has replaced.
func (o *Overlay) recognize(c *conn) *outdated {
	e := o.outdatedAt(c.peer, c.addr)
	started := o.present.add(-min(c.hello.Uptime, time.Duration(startMoment)))
	if e != nil && started <= e.startedBy {
		return e
	}
	if !c.out && !isLink(c.purpose) {
		return nil // A peer that dials back for the doctor reports no uptime.
	}
	o.dropOutdated(e)
	for _, e := range o.outdated {
		if e.isReplacedBy(c) {
			e.heard = 0
		}
	}
	return nil
}

// isReplacedBy reports whether the far side of c, which is another process, has taken the place of e.
// Guests behind one NAT share an address, so only their names distinguish them.
func (e *outdated) isReplacedBy(c *conn) bool {
	if e.listens {
		return c.out && c.addr == e.Addr
	}
	return c.addr.Addr() == e.Addr.Addr() && c.name == e.Name
}

// turnAway ends c, whose far side is e.
func (o *Overlay) turnAway(c *conn, e *outdated) {
	e.heard = o.present
	e.listens = e.listens || c.out
	if p := o.at(c.addr); p != nil && c.out {
		o.name(p, c.peer, c.name)
	}
	if c.out && !isLink(c.purpose) {
		o.close(c, wire.ReasonProbed)
	} else {
		o.close(c, wire.ReasonVersion)
	}
	if p := o.at(c.addr); p != nil && p.id == c.peer && !p.joined {
		o.remove(p)
	}
}

// heardOutdated handles an announcement if it is from an outdated peer, and reports whether it was.
func (o *Overlay) heardOutdated(addr netip.AddrPort, a *wire.Announcement) bool {
	e := o.outdatedAt(a.ID, addr)
	switch {
	case e == nil:
		return false
	case a.Leaving:
		e.heard = 0
	default:
		e.heard = o.present
	}
	return true
}

// missedOutdated notes that an outdated peer has stopped, if its host says so in answer to the dial
// c. A timeout proves nothing, because a packet may have been lost.
func (o *Overlay) missedOutdated(c *conn, reason wire.Reason) {
	vacant := c.hello == nil && loud(reason) && reason != wire.ReasonUnreached
	if e := o.outdatedAt(c.peer, c.addr); e != nil && e.listens && vacant {
		e.heard = 0
	}
}

// probeOutdated probes the outdated peers whose last probe is oldest. It is called once a second.
func (o *Overlay) probeOutdated() {
	for range outdatedProbes {
		var next *outdated
		for _, e := range o.outdated {
			due := !e.sender && o.isPresent(e) && o.since(e.probed) >= retryAlone
			if due && (next == nil || e.probed < next.probed) {
				next = e
			}
		}
		if next == nil {
			return
		}
		next.probed = o.present
		o.dialPeer(&peer{addr: next.Addr, id: next.ID, name: next.Name, by: "passive"}, wire.PurposeProbe)
	}
}
