package mesh

import (
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/overlay"
	"hearsay/peer/planted"
	"hearsay/peer/plumtree"
	"hearsay/peer/wire"
)

// Transient messages travel in a second lane: another plumtree.Tree, with a short log and an origin of its own, over the same links
// and toward the same root. So order, repair, tracing and backpressure are those of events, and neither lane evicts or holds
// back the other.
//
// The lane opens with the first transient message: at its publisher, and then at each peer that gets a frame of it. Until then
// it costs nothing. Its frames stand between LANE 1 and LANE 0. Neighbors of earlier releases are not part of it, and never get
// a transient message as an event instead: one forgotten program would evict the events of all.

const (
	// TransientRetain is how long transient messages are kept: it outlasts the repair of a broken tree, and a short cut.
	TransientRetain = 30 * time.Second
	// TransientShare of Config.RetainBytes is what they may take besides.
	TransientShare = 4
	// laneEpoch tells the origin of a peer's transient messages from that of its events.
	laneEpoch = 1 << 63
)

var (
	enterLane = wire.AppendLane(nil, true)
	leaveLane = wire.AppendLane(nil, false)

	errNoLane = errors.New("a peer of an earlier release has no transient messages")
)

// lane is the state of the second lane.
type lane struct {
	tree   *plumtree.Tree // nil until it opens
	self   wire.Origin
	sealer wire.Sealer
	links  []*laneLink // of any release
	parent wire.Conn
}

// laneLink is what the lane must know of a link, also before it opens.
type laneLink struct {
	conn    wire.Conn
	started time.Time // when the far side did
	sender  bool      // that only publishes
	capable bool      // it has noted that it takes the lane's frames
	full    bool
	inside  bool // its frames belong to the lane now
}

func (a *lane) renew(id wire.ID, epoch uint64) {
	a.self = wire.NewOrigin(id, epoch^laneEpoch)
	a.sealer = wire.NewSealer(a.self)
}

func (a *lane) link(conn wire.Conn) *laneLink {
	for _, l := range a.links {
		if l.conn == conn {
			return l
		}
	}
	return nil
}

// PublishTransient is Publish for a transient message, as number NextTransient of origin TransientSelf. If headed, body begins
// with the result of wire.AppendHead, and the seal is written into it. Its age counts from when it was accepted.
func (m *Mesh) PublishTransient(now, accepted time.Time, body []byte, headed bool, parent wire.Context) error {
	if m.cfg.Older {
		return errNoLane
	}
	m.openLane(now)
	if headed {
		m.lane.sealer.Seal(body, m.NextTransient())
	}
	return m.lane.tree.PublishSince(now, accepted, body, parent)
}

// PublishTransientUntraced is PublishTransient for a message with a head that is never traced.
func (m *Mesh) PublishTransientUntraced(now time.Time, body []byte) error {
	if m.cfg.Older {
		return errNoLane
	}
	m.openLane(now)
	m.lane.sealer.Seal(body, m.NextTransient())
	return m.lane.tree.PublishUntraced(now, body)
}

// TransientSelf is the origin of the transient messages that are published here, and NextTransient the number of the next.
func (m *Mesh) TransientSelf() wire.Origin { return m.lane.self }
func (m *Mesh) NextTransient() uint64 {
	if m.lane.tree == nil {
		return 1
	}
	return m.lane.tree.Next()
}

// FlushTransient is Flush for the first n transient messages, which have been published or are about to be.
func (m *Mesh) FlushTransient(now time.Time, n uint64) {
	if n > 0 {
		m.openLane(now)
		m.lane.tree.Flush(now, n)
	}
}

// ConfirmedTransient is how many of this peer's transient messages a long-running peer is known to have.
func (m *Mesh) ConfirmedTransient() uint64 {
	if m.lane.tree == nil {
		return 0
	}
	return m.lane.tree.Confirmed()
}

// openLane makes the second tree, unless it is there. It has a source of chance of its own, so that it changes no other draw.
func (m *Mesh) openLane(now time.Time) {
	a := &m.lane
	if a.tree != nil {
		return
	}
	c := &m.cfg
	a.tree = plumtree.New(plumtree.Config{
		Self: a.self, Name: c.Name, Started: m.started, Retain: TransientRetain, RetainBytes: c.laneBytes(),
		Flood: c.Flood, Sample: c.Sample, Admit: c.Admit, SendOnly: c.SendOnly,
	}, rand.New(rand.NewPCG(journal.Publisher(a.self), 1)))
	a.tree.Log().Join(a.self)
	m.Log().Attach(a.tree.Log())
	m.Log().Advance(now)
	a.tree.Advance(now)
	if m.keeper.leaving {
		a.tree.Leaving(now)
	}
	for _, l := range a.links {
		a.join(now, l)
	}
}

// join makes a link a part of the lane, if both are ready for that.
func (a *lane) join(now time.Time, l *laneLink) {
	if a.tree == nil || !l.capable && !planted.On(planted.LaneToAll) {
		return
	}
	if l.sender {
		a.tree.SenderUp(now, l.conn)
	} else {
		a.tree.LinkUp(now, l.conn, now.Sub(l.started))
	}
	a.tree.Time(l.conn)
	a.tree.Full(now, l.conn, l.full)
	if l.conn == a.parent {
		a.tree.Follow(now, l.conn)
	}
}

// takeCan takes what the far side of a link can.
func (m *Mesh) takeCan(conn wire.Conn, can uint64) {
	l := m.lane.link(conn)
	if l == nil || l.capable || can&m.can()&wire.CanLanes == 0 {
		return
	}
	l.capable = true
	m.tree.Time(conn)
	m.lane.join(m.Log().Now(), l)
}

// follow tells the lane what the overlay has said of a link.
func (a *lane) follow(now time.Time, e *overlay.Effect) {
	switch e.Action {
	case overlay.Up:
		a.links = append(a.links, &laneLink{conn: e.Conn, started: now.Add(-min(e.Link.Uptime, wire.MaxTime))})
	case overlay.SenderUp:
		a.links = append(a.links, &laneLink{conn: e.Conn, sender: true})
	case overlay.Down, overlay.SenderDown:
		a.links = slices.DeleteFunc(a.links, func(l *laneLink) bool { return l.conn == e.Conn })
	case overlay.Toward:
		a.parent = e.Conn
	}
	if a.tree == nil {
		return
	}
	a.tree.Advance(now)
	switch e.Action {
	case overlay.Down, overlay.SenderDown:
		a.tree.LinkDown(now, e.Conn)
		a.tree.Log().Review()
	case overlay.Toward:
		a.tree.Follow(now, e.Conn)
	case overlay.Congested:
		a.tree.Congested(now)
	case overlay.Asked:
		a.tree.Asked(e.Conn)
	case overlay.Answered:
		a.tree.Answered(e.Conn, !e.Leaves)
	case overlay.Answers:
		a.tree.Answers(e.Conn, e.Leaves)
	}
}

// onLane takes a LANE.
func (m *Mesh) onLane(now time.Time, l *laneLink, enters bool) wire.Reason {
	if l == nil || !l.capable {
		return wire.ReasonFrame
	}
	m.openLane(now)
	l.inside = enters
	return ""
}

// addEffects gives the lane its turn, and puts what it asks for behind what the events have.
func (a *lane) addEffects(now time.Time, to *plumtree.Effects) {
	if a.tree == nil {
		return
	}
	a.tree.Advance(now)
	e := a.tree.Effects()
	a.tree.Log().News() // its readers learn of losses, and its neighbors need not
	for i, s := range e.Sends {
		if i == 0 || e.Sends[i-1].Conn != s.Conn {
			to.Sends = append(to.Sends, plumtree.Send{Conn: s.Conn, Frames: slices.Clip(enterLane)})
		}
		to.Sends = append(to.Sends, s)
		if i == len(e.Sends)-1 || e.Sends[i+1].Conn != s.Conn {
			to.Sends = append(to.Sends, plumtree.Send{Conn: s.Conn, Frames: slices.Clip(leaveLane)})
		}
	}
	for _, event := range e.Events {
		if event.Kind == plumtree.Published || event.Kind == plumtree.Processed {
			event.Transient = true
			to.Events = append(to.Events, event)
		}
	}
}

func (a *lane) deadline() time.Time {
	if a.tree == nil {
		return time.Time{}
	}
	return earliest(a.tree.Deadline(), a.tree.Log().Deadline())
}

// unsentTransient is how many transient messages do not count as sent. Only a peer that has started in order to send answers for them.
func (m *Mesh) unsentTransient() uint64 {
	if m.lane.tree == nil || !m.cfg.SendOnly && !m.cfg.ShortLived {
		return 0
	}
	return m.lane.tree.Unsent()
}

// laneHandedOn reports whether a neighbor has this peer's own transient messages, or none could take them.
func (m *Mesh) laneHandedOn() bool {
	a := &m.lane
	if a.tree == nil {
		return true
	}
	taker := slices.ContainsFunc(a.links, func(l *laneLink) bool { return l.capable && !l.sender })
	return m.unsentTransient() == 0 && (a.tree.Unheard() == 0 || !taker)
}

// maxLaneWithDisk is room for two of the largest MQTT payloads, which a large folder allows.
const maxLaneWithDisk = 128 << 20

func (c *Config) laneBytes() int {
	if c.DiskChosen {
		return int(min(c.DiskBytes/TransientShare, maxLaneWithDisk))
	}
	return c.RetainBytes / TransientShare
}
