package base

import (
	"maps"
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/lab/internal/fleet"
	"hearsay/peer/node"
)

const (
	// leftAfter is how long a visitor (a peer that the lab did not start) may have no link before it counts as having
	// left. This does not apply if a partition explains the missing links.
	leftAfter = 5 * time.Second
	// maxOwnIDs limits how many peer IDs the fleet remembers as its own. The oldest is dropped first. The IDs of ended
	// peers must be kept too, because neighbors report a link for seconds after its peer has died. That link would
	// otherwise look like one to a peer from outside.
	maxOwnIDs = 4096
	// These timeouts apply when the lab attaches to peers that another tool starts, such as Docker Compose. The lab may
	// see a link to a new peer before it discovers that peer's container. It waits meetWithin before it treats such a
	// peer as an outsider (a visitor), or meetOthersWithin if the peer's name does not look like a replica's.
	meetWithin       = 30 * time.Second
	meetOthersWithin = 3 * time.Second
)

// roster tracks visitors: peers that the lab did not start, and that it knows only from the links which its own peers
// report. Places.Mu guards it.
type roster struct {
	attached bool           // the fleet does not start the peers, so it discovers them late
	ownIDs   []string       // the IDs of the fleet's own runs, newest last
	reports  map[int]report // keyed by peer number
	seats    []Visitor      // the visitors, in the order of their numbers
	unseated []string       // names of visitors beyond fleet.MaxVisitors
	network  fleet.Network  // a copy of Fleet.Network
}

// report lists the links from one run of a peer to nodes outside the fleet.
type report struct {
	run   int
	links []node.LinkStatus
}

// Visitor is a node that the fleet did not start.
type Visitor struct {
	fleet.Peer
	Neighbor int // the peer that is linked to the visitor and reported Addr; 0 if there is none now

	linked time.Time // when the visitor last had a link, or was behind a partition
	// witnesses lists the peers that last had links to the visitor and were not partitioned from it. If those links end
	// while these peers keep running, the visitor must have left.
	witnesses []int
	unlinked  bool // the visitor has no link on its side
}

// Attached records that the peers are started by something other than the fleet.
func (b *Places[R]) Attached() {
	b.Mu.Lock()
	defer b.Mu.Unlock()
	b.roster.attached = true
}

// NoteLinks records the links in a peer's status.
func (b *Places[R]) NoteLinks(peer int, links []node.LinkStatus) {
	b.Mu.Lock()
	defer b.Mu.Unlock()
	i, there := b.Find(peer)
	if !there {
		return
	}
	r := &b.roster
	if r.reports == nil {
		r.reports = map[int]report{}
	}
	r.reports[peer] = report{b.List[i].Info.Run, slices.DeleteFunc(slices.Clone(links), func(l node.LinkStatus) bool { return r.owns(l.ID) })}
}

// Visitors returns the fleet's visitors. See fleet.Visitors.
func (b *Places[R]) Visitors() (list []fleet.Peer) {
	all, _ := b.visitors(false)
	for _, v := range all {
		list = append(list, v.Peer)
	}
	return list
}

// visitors updates and returns the list of peers that the lab did not start. unseated names those that exceed
// fleet.MaxVisitors. An unknown peer is normally listed only after a delay, in case it is a replica that the lab has
// yet to discover. If promptly is true, there is no delay.
func (b *Places[R]) visitors(promptly bool) (all []Visitor, unseated []string) {
	b.Mu.Lock()
	defer b.Mu.Unlock()
	maps.DeleteFunc(b.roster.reports, func(peer int, told report) bool {
		i, there := b.Find(peer)
		return !there || !b.List[i].Info.Alive || b.List[i].Info.Run != told.run
	})
	b.roster.update(time.Now(), promptly)
	return slices.Clone(b.roster.seats), slices.Clone(b.roster.unseated)
}

// began records the peer ID of a process that belongs to the fleet, so that it is not mistaken for an outside peer.
func (r *roster) began(id string) {
	r.ownIDs = append(r.ownIDs, id)
	r.ownIDs = r.ownIDs[max(0, len(r.ownIDs)-maxOwnIDs):]
}

func (r *roster) owns(id string) bool { return slices.Contains(r.ownIDs, id) }

func (r *roster) update(now time.Time, promptly bool) {
	for i := range r.seats {
		r.seats[i].Neighbor = 0
	}
	// Refresh the known visitors first, so that a new visitor does not take the number of one that is still linked.
	r.eachLink(func(peer int, l node.LinkStatus) { r.refresh(now, peer, l) })
	r.unseated = nil
	r.eachLink(func(peer int, l node.LinkStatus) {
		if !r.refresh(now, peer, l) && (promptly || !r.mayBeReplica(l)) {
			r.seat(now, peer, l)
		}
	})
	for i := range r.seats {
		v := &r.seats[i]
		r.witness(v)
		if r.network.Cut() && len(v.witnesses) == 0 {
			v.linked = now
		}
		if now.Sub(v.linked) > leftAfter || r.owns(v.ID) {
			v.Alive = false
		}
		v.Beside = r.network.Beside[v.Number]
	}
}

// witness updates v.witnesses, the peers that last had links to v and were not partitioned from it.
func (r *roster) witness(v *Visitor) {
	var near []int
	for peer, told := range r.reports {
		linked := slices.ContainsFunc(told.links, func(l node.LinkStatus) bool { return l.ID == v.ID })
		if linked && !r.network.Apart(peer, v.Number) {
			near = append(near, peer)
		}
	}
	if len(near) > 0 {
		v.witnesses, v.unlinked = near, false
		return
	}
	v.witnesses = slices.DeleteFunc(slices.Clone(v.witnesses), func(peer int) bool {
		_, runs := r.reports[peer]
		return !runs || !v.unlinked && r.network.Apart(peer, v.Number) // a partition that began after the loss does not explain it
	})
	v.unlinked = true
}

func (r *roster) eachLink(do func(peer int, l node.LinkStatus)) {
	for _, peer := range slices.Sorted(maps.Keys(r.reports)) {
		for _, l := range r.reports[peer].links {
			if !r.owns(l.ID) {
				do(peer, l)
			}
		}
	}
}

func (r *roster) mayBeReplica(l node.LinkStatus) bool {
	age := time.Duration(l.SinceMS) * time.Millisecond
	return r.attached && (age < meetOthersWithin || age < meetWithin && strings.HasPrefix(l.Name, "peer-"))
}

// refresh records a link to a visitor that already has a number. It returns false if the visitor has none.
func (r *roster) refresh(now time.Time, peer int, l node.LinkStatus) bool {
	i := slices.IndexFunc(r.seats, func(v Visitor) bool { return v.Alive && v.ID == l.ID })
	if i < 0 {
		return false
	}
	v := &r.seats[i]
	v.linked = now
	if v.Neighbor == 0 {
		v.Neighbor = peer
		v.Addr = l.Addr
	}
	return true
}

// seat gives a new visitor a number. It prefers the number of an unlinked visitor with the same name, then the number of a
// visitor that has left, and then a new number.
func (r *roster) seat(now time.Time, peer int, l node.LinkStatus) {
	name := wire.SanitizeName(l.Name)
	i := slices.IndexFunc(r.seats, func(v Visitor) bool { return v.Name == name && v.Neighbor == 0 })
	if i < 0 {
		i = slices.IndexFunc(r.seats, func(v Visitor) bool { return !v.Alive })
	}
	if i < 0 && len(r.seats) == fleet.MaxVisitors {
		r.unseated = append(r.unseated, name)
		return
	}
	if i < 0 {
		i = len(r.seats)
		r.seats = append(r.seats, Visitor{})
	}
	r.seats[i] = Visitor{Neighbor: peer, linked: now, Peer: fleet.Peer{
		Number: fleet.FirstVisitor + i, Name: name, ID: l.ID, Addr: l.Addr, Run: r.seats[i].Run + 1, Alive: true, Visitor: true,
		Started: now.Add(-time.Duration(l.SinceMS) * time.Millisecond),
	}}
}
