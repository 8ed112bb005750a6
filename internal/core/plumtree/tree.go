package plumtree

import (
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// Config is what a Tree is told once.
type Config struct {
	Self        wire.Origin
	Name        string
	Started     time.Time     // when this peer started; it is owed what is published from then on
	Retain      time.Duration // how long messages are kept for those who missed them
	RetainBytes int           // and how many bytes of them; a message counts with what it takes to keep it
	History     bool          // readers are owed what was published before Started, too
	Flood       bool          // no link is ever pruned: what Plumtree is compared with
	SendOnly    bool          // only publish: take nothing from others
	// Sample decides whether a trace that begins here is recorded. It must be a function of its arguments alone. Nil is never.
	Sample func(parent wire.Context, trace wire.TraceID) bool
	// Admit has the last word on the trace of a message that is published here and that Sample chose. It may keep state, to
	// limit the rate of traces. Nil admits all.
	Admit func(now time.Time) bool
}

// Tree is one peer's part in the broadcast. One goroutine owns it.
//
// Its driver says what happened, then takes Effects and performs them, and calls Advance at Deadline. Only Effects moves
// the cursors of links, so it must be called after any of the others.
type Tree struct {
	shared
	table
	epoch epoch

	push     push
	repair   repair
	backfill backfill
	flow     flow
	handoff  handoff
	word     word

	given Effects // what the last call of Effects returned
}

// New returns the state of a peer that has published and heard nothing.
func New(cfg Config, rng *rand.Rand) *Tree {
	t := &Tree{
		shared: shared{
			cfg:   cfg,
			rng:   rng,
			spans: rand.New(rand.NewPCG(rng.Uint64(), rng.Uint64())),
			log:   journal.New(cfg.Started, cfg.RetainBytes, cfg.Retain),
			stats: Stats{Dropped: map[string]uint64{}, Limits: map[string]uint64{}},
		},
		table: table{byName: map[wire.Origin]*origin{}, room: maxOrigins},
		epoch: epoch{beginsAt: -renewEvery},
	}
	s := &t.shared
	t.push = push{shared: s}
	t.repair = repair{shared: s, push: &t.push, congestedAt: unknown, announce: announcer{shared: s, push: &t.push, due: never, delay: ihaveDelayMin}}
	t.backfill = backfill{shared: s, repair: &t.repair, due: never, linkedAt: unknown, pausedAt: never}
	t.flow = flow{shared: s, push: &t.push}
	t.handoff = handoff{shared: s, push: &t.push}
	t.word = word{shared: s, push: &t.push, announce: &t.repair.announce, unlinkedAt: unknown, cutOffAt: unknown, wanted: unknown}
	t.log.Consult(t.Judge)
	t.self = t.meet(cfg.Self, cfg.Name)
	t.self.Own = true
	t.self.Local = true
	if cfg.History {
		t.log.Since = unknown
	}
	return t
}

// Log is what readers on this machine read.
func (t *Tree) Log() *journal.Log { return &t.log }

// Advance lets time pass. Effects does what is due then. Every method that is told the time calls it first.
func (t *Tree) Advance(now time.Time) { t.now = max(t.now, t.at(now)) }

// LinkUp says that a link is up; uptime is the far peer's, from its handshake. Both sides begin by saying what they have.
func (t *Tree) LinkUp(now time.Time, conn wire.Conn, uptime time.Duration) {
	l := t.addLink(now, conn, uptime)
	t.handoff.linkUp(l)
	t.repair.linkUp(l)
	if t.cfg.SendOnly { // a far side that takes us for an ordinary peer must not hand its log on to us
		t.send(l, wire.AppendDone(nil, false))
	}
}

func (t *Tree) addLink(now time.Time, conn wire.Conn, uptime time.Duration) *link {
	t.Advance(now)
	l := &link{
		conn:    conn,
		started: t.now - min(uptime, wire.MaxTime),
		views:   make([]view, t.log.Slots()),
		seats:   new(int),
		out:     outbound{clockAt: unknown},
		transit: newTransit(t.now),
		late:    lateLink{unshared: t.at(t.log.Unshared())},
		word:    wordLink{askedAt: unknown, heardAt: unknown},
	}
	t.links = append(t.links, l)
	t.push.linkUp(l)
	t.backfill.linkUp(l)
	return l
}

// LinkDown says that a link is down. What it was asked for is asked of others at once.
func (t *Tree) LinkDown(now time.Time, conn wire.Conn) {
	t.Advance(now)
	l := t.link(conn)
	if l == nil {
		return
	}
	t.links = slices.DeleteFunc(t.links, func(x *link) bool { return x == l })
	for _, o := range t.origins {
		o.Announced(l.view(o).has, t.now) // so that readers are told if those messages never come
	}
	t.push.linkDown(l)
	t.repair.linkDown(l)
	t.backfill.linkDown(l)
	t.word.linkDown(l)
	t.noteNeighbors()
}

// Follow says that conn leads to the root from now on. If it is zero, there is no link.
func (t *Tree) Follow(now time.Time, conn wire.Conn) {
	t.Advance(now)
	parent := t.link(conn)
	former := t.push.setParent(parent)
	t.repair.onNewParent(parent, former)
}

// floodAfter is how long a lazy link waits before it begins to flood: time for the far side's marks, on a slow LAN too.
const floodAfter = 100 * time.Millisecond

// SetFlood changes Config.Flood while the peer runs. The tree is kept up during flooding, so it is there when flooding ends.
// It is meant for all peers at the same time, paused ones too, and so does not let time pass.
func (t *Tree) SetFlood(now time.Time, on bool) {
	for _, l := range t.links {
		if on && l.ready && !t.push.open(l) {
			t.repair.announce.tellAll(l) // or the far side would push old messages again
			t.push.floodFrom(l, t.at(now)+floodAfter)
		}
	}
	t.cfg.Flood = on
}

// Full says that what is queued for conn passed the shell's high mark, or has drained below its low mark. It changes no
// effects, so it may be called while they are being performed.
func (t *Tree) Full(now time.Time, conn wire.Conn, full bool) {
	t.Advance(now)
	if l := t.link(conn); l != nil {
		l.full = full
	}
}

// Eager reports whether conn gets messages, and not only marks.
func (t *Tree) Eager(conn wire.Conn) bool {
	l := t.link(conn)
	return l != nil && t.push.eager(l)
}

// Deadline is when Advance must be called next.
func (t *Tree) Deadline() time.Time {
	d := min(t.repair.deadline(), t.backfill.due, t.sweepAt)
	for _, l := range t.links {
		d = min(d, t.push.deadline(l), t.backfill.serveAt(l), t.handoff.pingAt(l), t.word.askAt(l))
	}
	return t.when(d)
}

// Effects returns what is to be done since the last call of Effects, and lets every link have a slice of what its far side
// lacks. While one that is not full is behind, another call returns the next slice. What it returns is good until the next
// call; the bytes that it refers to are good for ever.
func (t *Tree) Effects() *Effects {
	t.mend(t.log.Holed())
	t.repair.advance()
	t.backfill.advance()
	t.sweep()
	t.repair.announce.advance()
	for _, l := range t.links {
		t.push.advance(l)
		t.backfill.serve(l)
		t.flow.measure(l)
	}
	t.flow.advance()
	t.word.advance()
	t.log.Overdue(slices.ContainsFunc(t.repair.behind, t.isOverdue))
	t.out, t.given = t.given, t.out
	clear(t.out.Sends)
	clear(t.out.Events)
	t.out.Sends = t.out.Sends[:0]
	t.out.Events = t.out.Events[:0]
	return &t.given
}
