package overlay

import (
	"slices"
	"time"

	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// A peer's "line" is its connection to the network, and a "narrow" line has low bandwidth. If the receiver on a link measures
// low bandwidth, the narrow line may be at either end. A peer whose own line is saturated must become a leaf of the broadcast
// tree. Otherwise its line carries each message several times, and fast peers have to wait for it.
//
//   - We suspect our line if a link has a backlog and we have just measured low bandwidth. We also suspect it if two neighbors
//     with a backlog report low bandwidth. One such neighbor is not enough, because every parent of a slow peer has one.
//   - The suspicion is confirmed if the round-trip times of all our other links have grown too.
//   - A leaf adds leafHops to its beacons on all links except its parent link. Neighbors then choose it as their parent only if
//     they have no other path.
//   - A leaf that receives duplicates closes its other links that have a backlog. Each of those links has queued a megabyte
//     that also arrives on the parent link, and only closing the link discards that queue.

const (
	// leafFor is how long we remain a leaf of the broadcast tree, relaying for no other peer, after our network connection
	// was last saturated. The time is long because bandwidth seldom changes, and each new detection delays other peers for
	// up to two seconds. The value is a guess. Becoming a leaf is counted under the limit "narrow-line".
	leafFor = 10 * time.Minute
	// leafHops is the penalty that a peer with a saturated connection adds to the hop count of the root beacons that it
	// forwards, so that neighbors choose another parent. It exceeds the length of a detour around one peer in a mesh of
	// 10,000 peers.
	leafHops = 8
	// shedEvery is the minimum interval between two rounds of closing links that have a backlog. Neighbors that have no other
	// path reconnect.
	shedEvery = time.Minute
)

// line tracks the state of this peer's own connection to the network.
type line struct {
	narrowAt time.Time // when we last measured low bandwidth
	fullAt   time.Time // when we last found the connection saturated
	shedAt   time.Time // when we last closed links because they had a backlog
}

// Narrow records that this peer has just measured low bandwidth on incoming data.
func (o *Overlay) Narrow(now time.Time) { o.line.narrowAt = now }

// NeighborIsNarrow records whether the neighbor on a link has reported low bandwidth.
func (o *Overlay) NeighborIsNarrow(id wire.Conn, narrow bool) {
	if c := o.conn(id); c != nil {
		c.backlog.narrow = narrow
	}
}

// IsLeaf reports whether this peer has found its own line saturated, and so avoids relaying.
func (o *Overlay) IsLeaf() bool { return o.isLeaf() }

func (o *Overlay) isLeaf() bool { return o.now.Sub(o.line.fullAt) < leafFor }

// judgeLine decides whether our own network connection is saturated. It is called when the next pings are due.
func (o *Overlay) judgeLine() {
	count, outbound := o.findBacklogs()
	if planted.On(planted.IgnoreFullLine) {
		return
	}
	measured := o.now.Sub(o.line.narrowAt)
	suspect := count > 0 && measured < SilentFor || outbound >= 2
	wasLeaf := o.isLeaf()
	alone := o.degree() == 1 // with one link, the bottleneck may be at the neighbor, and no other link competes for it
	quick := func(c *conn) bool { return c.state == up && !c.backlog.isSlowed() }
	if suspect && !alone && !slices.ContainsFunc(o.conns, quick) {
		o.line.fullAt = o.now
	}
	if !wasLeaf && o.isLeaf() {
		o.counts.limit("narrow-line")
		o.root.becomeLeaf(o)
	}
	// Report congestion to the broadcast layer. For a leaf, a recent measurement of low bandwidth is enough: flow control
	// keeps its queues short, so its connection can be saturated without any backlog.
	if alone && suspect || o.isLeaf() && (suspect || measured < pingEvery) {
		o.effect(Effect{Action: Congested})
	}
}

// findBacklogs updates backlog.found on every link. count is the number of links with a backlog. outbound is the number of
// those links whose neighbor has reported low bandwidth.
func (o *Overlay) findBacklogs() (count, outbound int) {
	for _, c := range o.conns {
		c.backlog.found = c.state == up && len(c.backlog.unanswered) > 0 && o.now.Sub(c.heard) < pingEvery
		if c.backlog.found {
			count++
		}
		if c.backlog.found && c.backlog.narrow {
			outbound++
		}
	}
	return count, outbound
}

// Shed closes the links that have a backlog, except for the parent link. Call it when the peer is Congested and receives
// duplicates. It acts only on a leaf, and at most once in shedEvery.
func (o *Overlay) Shed(now time.Time) {
	o.begin(now)
	defer o.settle()
	if !o.isLeaf() || o.now.Sub(o.line.shedAt) < shedEvery {
		return
	}
	for _, c := range o.conns {
		if c.state == up && c.backlog.found && c.id != o.root.way && !c.stopping() {
			o.line.shedAt = o.now
			o.close(c, wire.ReasonSlow)
		}
	}
}

// becomeLeaf sends a beacon with the leaf's hop penalty, so that our children choose another parent immediately. If we are the
// root, it sends a new beacon, because only a new beacon is forwarded and can show the children other paths.
func (r *root) becomeLeaf(o *Overlay) {
	if o.IsRoot() {
		r.beacon(o)
	} else if r.id != "" {
		r.flood(o, wire.Root{ID: r.id, Seq: r.seq, Hops: r.hops}, nil)
	}
}

// beaconFor returns the beacon b as it is sent on c. A leaf adds leafHops on every link except its parent link.
func (r *root) beaconFor(o *Overlay, c *conn, b wire.Root) wire.Root {
	if o.isLeaf() && c.id != r.way {
		b.Hops = min(b.Hops+leafHops, wire.MaxHops)
	}
	return b
}
