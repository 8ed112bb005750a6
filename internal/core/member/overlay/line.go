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
//   - A root that is a leaf gives up its place in the tree in the same way. Its one link without the penalty leads to a
//     neighbor that is no leaf, and the tree grows from there.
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
	// probeWait is how long we wait for the pongs after a report of Strained. A link that has not answered by then is slowed.
	probeWait = 20 * time.Millisecond
	// stuckAfter is how long a ping must wait to show a longer queue than a send window causes.
	stuckAfter = 400 * time.Millisecond
	// settlesIn is how long the tree may take to settle around a new leaf.
	settlesIn = 2 * beaconEvery
	// shedEvery is the minimum interval between two rounds of closing links that have a backlog. Neighbors that have no other
	// path reconnect.
	shedEvery = time.Minute
)

// line tracks the state of this peer's own connection to the network.
type line struct {
	narrowAt time.Time // when we last measured low bandwidth
	fullAt   time.Time // when we last found the connection saturated
	leafAt   time.Time // when we last became a leaf
	shedAt   time.Time // when we last closed links because they had a backlog
	probedAt time.Time // when Strained last pinged all links
	detours  uint64    // see Detours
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
	alone := o.degree() == 1 // with one link, the bottleneck may be at the neighbor, and no other link competes for it
	quick := func(c *conn) bool { return c.state == up && !c.backlog.isSlowed() }
	if suspect && !alone && !slices.ContainsFunc(o.conns, quick) {
		o.onLineFull()
	}
	// Report congestion to the broadcast layer. For a leaf, a recent measurement of low bandwidth is enough: flow control
	// keeps its queues short, so its connection can be saturated without any backlog.
	if alone && suspect || o.isLeaf() && (suspect || measured < pingEvery) {
		o.effect(Effect{Action: Congested})
	}
}

// onLineFull makes this peer a leaf, or keeps it one.
func (o *Overlay) onLineFull() {
	wasLeaf := o.isLeaf()
	o.line.fullAt = o.now
	if !wasLeaf {
		o.line.leafAt = o.now
		o.counts.limit("narrow-line")
		o.root.becomeLeaf(o)
	}
}

// Strained raises the suspicion of our line without a backlog, which a send window hides. Call it repeatedly while messages
// wait for a line that was measured as narrow. It reports whether the line is ours, or cannot be told from our only
// neighbor's. The first call pings all links, and a later one judges their round trips.
func (o *Overlay) Strained(now time.Time) (ours bool) {
	o.begin(now)
	defer o.settle()
	quick := func(c *conn) bool {
		overdue := !c.pinged.IsZero() && o.now.Sub(c.pinged) >= probeWait
		return c.state == up && !overdue && !c.backlog.isSlowedLately()
	}
	switch probed := o.now.Sub(o.line.probedAt); {
	case planted.On(planted.IgnoreFullLine):
		return false
	case o.isLeaf():
	case probed > pingEvery:
		o.probeLinks()
		return false
	case probed < probeWait:
		return false
	case o.degree() == 1:
		return true
	case slices.ContainsFunc(o.conns, quick):
		return false
	}
	o.onLineFull()
	return true
}

func (o *Overlay) probeLinks() {
	o.line.probedAt = o.now
	for _, c := range o.conns {
		if c.state == up && c.pinged.IsZero() {
			o.ping(c)
		}
	}
}

// StayLeaf keeps a leaf a leaf. Call it while the line is free only because the neighbors withhold messages.
func (o *Overlay) StayLeaf() {
	if o.isLeaf() {
		o.line.fullAt = o.now
	}
}

// Detours counts how often a neighbor's distance from the root has grown. That neighbor may have lost its path, and may
// depend on this peer long before it chooses it as its parent.
func (o *Overlay) Detours() uint64 { return o.line.detours }

// noteDistance is called for each beacon that arrives on c.
func (o *Overlay) noteDistance(c *conn, b *wire.Root) {
	if b.ID != o.root.id {
		return
	}
	if c.id != o.root.way && b.Hops > c.backlog.distance {
		o.line.detours++
	}
	c.backlog.distance = b.Hops
}

// NeighborIsLeaf records whether the neighbor on a link has found its own line saturated.
func (o *Overlay) NeighborIsLeaf(now time.Time, id wire.Conn, leaf bool) {
	c := o.conn(id)
	if c == nil || c.backlog.leaf == leaf {
		return
	}
	o.begin(now)
	defer o.settle()
	c.backlog.leaf = leaf
	if o.IsRoot() && o.isLeaf() {
		o.root.becomeLeaf(o)
	}
}

// deputy returns the link through which a root reaches all others. was is the link so far, or zero. A leaf avoids a
// neighbor that is a leaf too, because no peer would follow that neighbor.
func (r *root) deputy(o *Overlay, was wire.Conn) wire.Conn {
	relays := func(c *conn) bool { return c.state == up && !c.backlog.leaf && !c.asSender }
	if c := o.conn(was); !o.isLeaf() || c == nil || relays(c) {
		return was
	}
	if i := slices.IndexFunc(o.conns, relays); i >= 0 {
		return o.conns[i].id
	}
	return was
}

// LeastRTT returns the shortest round trip of a link so far.
func (o *Overlay) LeastRTT(id wire.Conn) time.Duration {
	if c := o.conn(id); c != nil {
		return c.backlog.leastRTT
	}
	return 0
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
	o.shed(now, shedEvery, func(c *conn) bool { return c.backlog.found })
}

// ShedStuck is like Shed, for a peer that is Strained. It does not wait for the periodic pings to find a backlog.
// A new leaf may shed every second, because its parent can change again while the tree settles. It reports whether it closed a link.
func (o *Overlay) ShedStuck(now time.Time) (closed bool) {
	before := o.degree()
	every := shedEvery
	if now.Sub(o.line.leafAt) < settlesIn {
		every = pingEvery
	}
	o.shed(now, every, func(c *conn) bool { return c.backlog.found || !c.pinged.IsZero() && now.Sub(c.pinged) >= stuckAfter })
	return o.degree() < before
}

func (o *Overlay) shed(now time.Time, every time.Duration, hasBacklog func(*conn) bool) {
	o.begin(now)
	defer o.settle()
	if !o.isLeaf() || o.now.Sub(o.line.shedAt) < every {
		return
	}
	for _, c := range o.conns {
		if c.state == up && hasBacklog(c) && c.id != o.root.way && !c.stopping() {
			o.line.shedAt = o.now
			o.close(c, wire.ReasonSlow)
		}
	}
}

// becomeLeaf sends a beacon with the leaf's hop penalty, so that our children choose another parent immediately. If we are the
// root, it sends a new beacon, because only a new beacon is forwarded and can show the children other paths.
func (r *root) becomeLeaf(o *Overlay) {
	if o.IsRoot() {
		r.head(o)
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
