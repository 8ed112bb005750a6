package overlay

import (
	"slices"
	"time"

	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// The root beacon tells whether a mesh is whole, as the root bridge of 802.1D does for a network. The peer with the
// lowest ID, the root, floods a numbered beacon over links. A peer that gets it is connected with the root, so two peers
// that get the beacons of different roots are in different parts.
//
// A peer passes on every new beacon, whether it follows that root or not. So within a connected part all peers have seen
// the beacons of all that think they are its root. If a peer names a root whose beacons we have not seen, that peer is
// in another part.

const (
	// beaconEvery is the root's pace. It bounds how long a split that could be healed stays unnoticed.
	beaconEvery = 2 * time.Second
	// rootFor is how long we follow a root without hearing a beacon: three of them.
	rootFor = 3 * beaconEvery
	// rootJitter spreads what many peers would do at the same time.
	rootJitter = time.Second
	// electWithin is how long a peer waits at most for another one to become the root.
	electWithin = 500 * time.Millisecond
	// aloneFor is how long a peer without links looks for others before it becomes its own root.
	aloneFor = 1500 * time.Millisecond
	// staleBeacons is how many beacons a link may be behind and still lead to the root. The parent link may be further
	// behind while they wait in its queues (backlog.go).
	staleBeacons = 2
	// maxSeen bounds the roots whose newest beacon we remember. We remember them so that a dead root's beacons that
	// still go round do not bring it back. Where hundreds start at the same time and cannot hear each other, many take
	// themselves for the root; with room for 16 of them, forgotten beacons went round for ever.
	maxSeen = 256
	// maxBeacon is the highest number that we believe: seventy thousand years of beacons. If a liar could use a higher
	// one, the root itself could never overtake it.
	maxBeacon = 1 << 40
)

// root is the root that we follow. Its timer rings when we send our next beacon, if we are the root; when we have not
// heard the root for too long; or when we become the root, if there is none.
type root struct {
	id    wire.ID // empty while there is none
	seq   uint64  // of its newest beacon
	heard time.Time
	own   uint64 // the number of our last beacon
	seen  []sighting
	hops  int       // links between it and us
	way   wire.Conn // the link that leads to it, or to all others if we are the root; zero if there is no link
	// former is our last parent, if that link has made room for another and no beacon has come since.
	former wire.ID
}

// sighting is the newest beacon of one root, and the link that first brought it.
type sighting struct {
	id  wire.ID
	seq uint64
	at  time.Time
	by  wire.Conn
}

// IsRoot reports whether this peer is the root of its part.
func (o *Overlay) IsRoot() bool { return o.root.id == o.cfg.ID }

// RootDistance returns the number of links between this peer and its root.
func (o *Overlay) RootDistance() int { return o.root.hops }

func (r *root) ring(o *Overlay) {
	switch {
	case r.id == o.cfg.ID:
		r.beacon(o)
	case r.id == "":
		r.become(o)
	default:
		r.expire(o)
		o.rejoin(r.former)
	}
	r.former = ""
}

// expire stops following a root that we no longer hear. If we have just seen another one, which we did not follow since
// its ID was higher, we follow that. Otherwise we may become the root.
func (r *root) expire(o *Overlay) {
	if planted.On(planted.NeverElect) {
		o.set(rootTimer, rootFor)
		return
	}
	gone := r.id
	r.id, r.seq = "", 0
	var next *sighting
	for i := range r.seen {
		s := &r.seen[i]
		// A root from before our last beacon has given way to ours, or has ended. It would send no beacon for us to follow.
		recent := !s.at.Before(r.heard) && o.now.Sub(s.at) < beaconEvery+rootJitter
		if recent && s.id > gone && s.id < o.cfg.ID && (next == nil || s.id < next.id) {
			next = s
		}
	}
	if next == nil {
		o.set(rootTimer, o.between(0, electWithin))
		return
	}
	r.follow(o, next.id, next.seq)
}

// become makes us the root.
func (r *root) become(o *Overlay) {
	r.id = o.cfg.ID
	r.own++ // those who lost a link with us ignore our next beacon; see lost
	r.head(o)
	r.changed(o)
	r.beacon(o)
	o.hasten(searchTimer, o.jitter(probeEvery)) // until now it was another one that looked for other parts
}

// changed tells of another root. Two parts may have become one: a candidate that could not be reached is worth a try.
func (r *root) changed(o *Overlay) {
	for _, p := range o.peers {
		if p.dead && o.degree() > 0 {
			o.hint(p, hintWithin)
		}
	}
	o.holdDown.cancel()
	o.shuffleSoon(o.jitter(shuffleMin))
	o.event(Event{Kind: Rooted, Start: o.now, End: o.now, Peer: r.id})
	o.news()
}

// beacon floods our next beacon, and announces it to the peers that no link reaches.
func (r *root) beacon(o *Overlay) {
	r.own++
	r.seq, r.heard = r.own, o.now
	o.set(rootTimer, beaconEvery)
	r.flood(o, wire.Root{ID: r.id, Seq: r.seq}, nil)
	o.effect(Effect{Action: Announce, Why: "beacon"})
}

// flood sends a beacon on all links but one.
func (r *root) flood(o *Overlay, b wire.Root, but *conn) {
	frame := wire.AppendRoot(nil, b)
	for _, c := range o.conns {
		switch {
		case c.state != up || c == but || c.asSender:
		case o.isLeaf():
			o.send(c, wire.AppendRoot(nil, r.beaconFor(o, c, b)))
		default:
			o.send(c, frame)
		}
	}
}

// linked tells a new neighbor the root. This is how two parts become one.
func (r *root) linked(o *Overlay, c *conn) {
	r.head(o)
	if r.id != "" {
		o.send(c, wire.AppendRoot(nil, r.beaconFor(o, c, wire.Root{ID: r.id, Seq: r.seq, Hops: r.hops})))
	} else {
		o.hasten(rootTimer, o.between(0, electWithin))
	}
}

// lost gives up a root to which our own link broke, and does not come back to it for its last beacon, which may still go
// round. If it lives, the one after that comes by another way.
func (r *root) lost(o *Overlay, c *conn, reason wire.Reason) {
	if c.id == r.way {
		r.head(o)
		if reason == wire.ReasonRoom {
			r.awaitBeacon(o, c.peer)
		}
	}
	if !loud(reason) && reason != wire.ReasonGoodbye && reason != wire.ReasonTimeout {
		return
	}
	if i := slices.IndexFunc(r.seen, func(s sighting) bool { return s.id == c.peer }); i >= 0 {
		r.seen[i].seq, r.seen[i].at = r.seen[i].seq+1, time.Time{}
	}
	if c.peer == r.id {
		r.expire(o)
	}
}

// onGoodbye gives up a root that announces its end and is no neighbor. Otherwise we would name it to each newcomer, which would
// follow it for six seconds and name it to the next. If the datagram was forged, the root's next beacon brings it back.
func (r *root) onGoodbye(o *Overlay, id wire.ID) {
	if id != r.id || o.linkTo(id) != nil {
		return
	}
	r.expire(o)
	if r.id == "" {
		// Its neighbors begin the election. If all peers did, a large mesh would have thousands of roots.
		o.set(rootTimer, beaconEvery+o.jitter(rootJitter))
	}
}

// newest is the number of the newest beacon that we have seen of a root, or zero.
func (r *root) newest(id wire.ID) uint64 {
	for _, s := range r.seen {
		if s.id == id {
			return s.seq
		}
	}
	return 0
}

// see remembers a beacon. When there is no place left, the link that brought the most roots loses the oldest of them, so
// that a neighbor that invents roots only pushes out its own.
func (r *root) see(o *Overlay, id wire.ID, seq uint64, by wire.Conn) {
	if i := slices.IndexFunc(r.seen, func(s sighting) bool { return s.id == id }); i >= 0 {
		r.seen[i].seq, r.seen[i].at = seq, o.now
		return
	}
	if len(r.seen) == maxSeen {
		o.counts.limit("roots")
		victim, most := 0, 0
		for i, s := range r.seen {
			brought := 0
			for _, t := range r.seen {
				if t.by == s.by {
					brought++
				}
			}
			if s.id != r.id && (brought > most || brought == most && s.at.Before(r.seen[victim].at)) {
				victim, most = i, brought
			}
		}
		r.seen = slices.Delete(r.seen, victim, victim+1)
	}
	r.seen = append(r.seen, sighting{id, seq, o.now, by})
}

// follow makes id the root that we follow.
func (r *root) follow(o *Overlay, id wire.ID, seq uint64) {
	changed := r.id != id
	r.id, r.seq, r.heard = id, seq, o.now
	r.former = ""
	o.set(rootTimer, rootFor+o.between(0, rootJitter))
	if changed {
		r.changed(o)
	}
}

func (o *Overlay) onRoot(c *conn, f *wire.Root) {
	r := &o.root
	if f.Seq > maxBeacon {
		o.counts.limit("beacons")
		return
	}
	if f.ID == o.cfg.ID {
		// Our own beacon comes round. If its number is above ours, somebody has invented it, and we overtake it.
		r.own = max(r.own, f.Seq)
		return
	}
	was, isNew := r.id, f.Seq > r.newest(f.ID)
	if isNew {
		r.see(o, f.ID, f.Seq, c.id)
	}
	switch {
	case r.id != "" && f.ID > r.id:
		// The neighbor that leads to our root follows a higher one, so ours is gone. All change in the time that the beacon
		// takes, and the tree stays whole. (802.1w has this for an inferior BPDU on the root port.)
		if c.id == r.way && f.Hops < wire.MaxHops && !o.IsRoot() {
			r.expire(o)
		}
	case !isNew:
	case f.ID > o.cfg.ID:
		r.become(o) // it does not know of us
	default:
		o.mix.beforeBeacon(o, f.ID)
		r.follow(o, f.ID, f.Seq)
	}
	hops := wire.MaxHops // we do not lead to it
	if f.ID == r.id {
		c.beacon = *f
		r.head(o)
		hops = r.hops
	}
	if isNew || f.ID == r.id && f.ID != was { // those who follow our old root by way of us leave it, too
		but := c
		if f.Hops > hops {
			but = nil // it is farther from the root, so it may follow us, although a quicker path has brought it the beacon
		}
		r.flood(o, wire.Root{ID: f.ID, Seq: f.Seq, Hops: hops}, but)
	}
}

// bypasses reports whether both ends of a link reach the root without it. Such a link lies on a cycle, so its end splits nothing.
func (r *root) bypasses(c *conn) bool {
	fresh := c.beacon.ID == r.id && c.beacon.Seq+staleBeacons >= r.seq
	return fresh && c.id != r.way && c.beacon.Hops <= r.hops && r.hops < wire.MaxHops
}

// head chooses the link that leads to the root: to the neighbor that has the fewest links between the root and itself. As
// long as no neighbor has brought a beacon, as when the root has died, one is as good as another. Of several it is the
// lowest ID, so that peers that lose their way at once follow the same one.
func (r *root) head(o *Overlay) {
	var way *conn
	least := 0
	for _, c := range o.conns {
		if c.state != up {
			continue
		}
		hops := wire.MaxHops
		allowed := uint64(staleBeacons)
		if c.id == r.way {
			allowed += c.backlog.beacons()
		}
		if c.beacon.ID == r.id && c.beacon.Seq+allowed >= r.seq {
			hops = c.beacon.Hops
		}
		if way == nil || hops < least || hops == least && c.peer < way.peer {
			way, least = c, hops
		}
	}
	was := r.way
	r.way = 0
	if way != nil {
		r.way, r.hops = way.id, min(least+1, wire.MaxHops)
	}
	if o.IsRoot() {
		r.hops = 0 // its neighbors will follow it; until they do, it stays in the tree that there was
		if slices.ContainsFunc(o.conns, func(c *conn) bool { return c.id == was && c.state == up }) {
			r.way = was
		}
	}
	if r.way != was {
		o.effect(Effect{Action: Toward, Conn: r.way})
	}
}
