package overlay

import (
	"slices"
	"time"

	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// A link with a backlog has a narrow line at one of its ends. A peer behind such a line must be a leaf of the tree. Otherwise the line
// carries each message several times, and fast peers wait for it.
//
//   - The line is ours if all our other links are slowed down too. One outbound backlog shows too little, unless we are a leaf and
//     it is on the parent link: every parent of a slow peer has one.
//   - A leaf adds leafHops to the beacons on all links but its parent link, so neighbors follow it only if they have no other path.
//     The root keeps the link that brings most.
//   - A leaf whose line carries duplicates closes its other links that have a backlog. Each has queued a megabyte that crosses the
//     parent link too, and only its end takes that back.

const (
	// inflowMin is how many bytes the links with a backlog must bring between two pings, so that it counts as inbound: 128 kbit/s.
	inflowMin = 16 << 10
	// fullFor is how long after such a finding a backlog is still blamed on our line. Now and then a ping finds the line free.
	fullFor = 10 * time.Second
	// leafFor is how long we stay a leaf ("narrow-line"). Lines seldom change, and each new finding takes up to two seconds, in
	// which we hold up others. It is an honest guess.
	leafFor = 10 * time.Minute
	// leafHops is more than a detour around one peer takes in a mesh of ten thousand.
	leafHops = 8
	// shedEvery is how often links are closed for their backlog, at most. Neighbors that have no other path come back.
	shedEvery = time.Minute
)

// line is what we know of our own access line.
type line struct {
	fullAt time.Time // when it was last found full
	shedAt time.Time // when we last closed links for their backlog
}

func (o *Overlay) isLeaf() bool { return o.now.Sub(o.line.fullAt) < leafFor }

// judgeLine finds out whether our own line is full. It is called when the next pings are due.
func (o *Overlay) judgeLine() {
	busiest, count, inflow := o.findBacklogs()
	wasLeaf := o.isLeaf()
	parent := o.conn(o.root.way)
	suspect := inflow >= inflowMin || count >= 2 || wasLeaf && parent != nil && parent.backlog.found
	if !suspect || planted.On(planted.IgnoreFullLine) {
		return
	}
	alone := o.degree() == 1 // the line may be the neighbor's, and no other link could share it
	quick := func(c *conn) bool { return c.state == up && !c.backlog.isSlowed() }
	if !alone && !slices.ContainsFunc(o.conns, quick) {
		o.line.fullAt = o.now
	}
	if !wasLeaf && o.isLeaf() {
		o.counts.limit("narrow-line")
		o.root.becomeLeaf(o, busiest)
	}
	if alone || o.now.Sub(o.line.fullAt) < fullFor {
		o.effect(Effect{Action: Congested})
	}
}

// findBacklogs marks the links that have one. It returns which of those has brought most, how many they are, and what all have brought.
func (o *Overlay) findBacklogs() (busiest *conn, count, inflow int) {
	for _, c := range o.conns {
		c.backlog.found = c.state == up && len(c.backlog.unanswered) > 0 && o.now.Sub(c.heard) < pingEvery
		if !c.backlog.found {
			continue
		}
		count++
		inflow += c.backlog.inflow
		if busiest == nil || c.backlog.inflow > busiest.backlog.inflow {
			busiest = c
		}
	}
	return busiest, count, inflow
}

// Shed closes the links with a backlog, except for the parent link. It is for a peer that is Congested by duplicates.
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

// becomeLeaf sends a beacon, so that our children leave us at once. Only a new one is passed on, and shows them other paths.
func (r *root) becomeLeaf(o *Overlay, busiest *conn) {
	if o.IsRoot() && r.way != busiest.id {
		r.way = busiest.id
		o.effect(Effect{Action: Toward, Conn: r.way})
	}
	if o.IsRoot() {
		r.beacon(o)
	} else if r.id != "" {
		r.flood(o, wire.Root{ID: r.id, Seq: r.seq, Hops: r.hops}, nil)
	}
}

// toldTo returns a beacon as it goes out on a link.
func (r *root) toldTo(o *Overlay, c *conn, b wire.Root) wire.Root {
	if o.isLeaf() && c.id != r.way {
		b.Hops = min(b.Hops+leafHops, wire.MaxHops)
	}
	return b
}
