package plumtree

import (
	"math"
	"math/rand/v2"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/wire"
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

// instant is a time as the core keeps it: since this peer started. What is older is negative.
type instant = time.Duration

const (
	never   instant = math.MaxInt64 // later than any time
	unknown instant = -never / 2    // long ago
)

// Tree is one peer's part in the broadcast. One goroutine owns it.
//
// Its driver says what happened, then takes Effects and performs them, and calls Advance at Deadline. Only Effects moves
// the cursors of links, so it must be called after any of the others.
type Tree struct {
	cfg   Config
	rng   *rand.Rand
	spans *rand.Rand // names spans; apart from rng, so that whether they are recorded decides nothing
	now   instant

	log     journal.Log
	origins []*origin // in the order in which we met them, since that of a map must not reach the wire
	byName  map[wire.Origin]*origin
	seated  int // origins that have a seat
	self    *origin
	links   []*link // in the order in which they came up
	way     *link   // leads to the root; nil if there is none

	behind []*origin // of which something is missing
	late   lateness
	busy   instant // when a message last came that was late

	leaving bool          // we stop once all that comes before due is handed on
	due     journal.Place // the end of what we are answerable for in the log
	held    bool          // publishers are held back, since a peer cannot keep up
	paceAt  instant       // while we are held back, nothing is published before

	shortLived bool   // we stop, and have not run for longRunning
	heard      uint64 // how many of our own messages some other peer has read
	confirmed  uint64 // and how many a long-running one has
	flushing   uint64 // and for how many a caller waits

	isForged bool    // a neighbor has messages of ours that are not ours
	beginsAt instant // when this epoch began, or may begin

	history history
	ihaveAt instant // when marks are due
	lull    instant // how long after a message they are
	sweepAt instant // when to look for what has expired

	stats Stats
	out   Effects // since the last call of Effects,
	given Effects // which returned these
}

// New returns the state of a peer that has published and heard nothing.
func New(cfg Config, rng *rand.Rand) *Tree {
	t := &Tree{
		cfg: cfg, rng: rng, spans: rand.New(rand.NewPCG(rng.Uint64(), rng.Uint64())),
		log: journal.New(cfg.Started, cfg.RetainBytes, cfg.Retain), history: history{due: never}, ihaveAt: never, lull: lullMin, beginsAt: -renewEvery,
		byName: map[wire.Origin]*origin{}, stats: Stats{Dropped: map[string]uint64{}, Limits: map[string]uint64{}},
	}
	t.self = t.meet(cfg.Self, cfg.Name)
	t.self.Own = true
	if cfg.History {
		t.log.Since = unknown
	}
	return t
}

// Log is what readers on this machine read.
func (t *Tree) Log() *journal.Log { return &t.log }

// at converts a time; when converts it back.
func (t *Tree) at(x time.Time) instant   { return x.Sub(t.cfg.Started) }
func (t *Tree) when(x instant) time.Time { return t.cfg.Started.Add(x) }
func (t *Tree) jitter(d instant) instant { return instant(t.rng.Int64N(int64(d) + 1)) }

func (t *Tree) expired(published instant) bool { return t.now-published > t.cfg.Retain }

// Advance lets time pass. Effects does what is due then. Every method that is told the time calls it first.
func (t *Tree) Advance(now time.Time) { t.now = max(t.now, t.at(now)) }

// Receive takes a frame from conn; at is when its bytes arrived. It keeps none of the frame's memory. A reason that is not
// empty says what the far side did that no peer may; the caller closes the link. Frames from a link that is not up are
// ignored, since they were under way when it went down.
func (t *Tree) Receive(now time.Time, conn wire.Conn, f *wire.Frame, at time.Time) wire.Reason {
	t.Advance(now)
	l := t.link(conn)
	if l == nil {
		return ""
	}
	if !l.expects(f) {
		return wire.ReasonFrame
	}
	if t.cfg.SendOnly && !t.concernsSender(l, f) {
		return ""
	}
	switch f.Verb {
	case wire.VerbMsg:
		t.onMsg(l, &f.Msg, min(t.at(at), t.now))
	case wire.VerbIHave:
		t.onIHave(l, f.Marks)
	case wire.VerbGraft:
		t.onGraft(l, f.Marks)
	case wire.VerbFollow:
		l.follows, l.rewind = true, true
		t.tell(l, true) // or it would push what we have got from others
	case wire.VerbPrune:
		l.follows, l.grafted = false, false
		t.toldWithin(lullMin) // instead of messages
	case wire.VerbOrigin:
		c := f.Control.(*wire.Named)
		l.names = append(l.names, make([]named, max(0, c.Number+1-len(l.names)))...)
		l.names[c.Number] = named{name: c.Origin, publisher: c.Name}
		if o := t.byName[c.Origin]; o != nil {
			l.views[o.Slot].rumor = 0 // it may have forgotten the origin meanwhile
		}
	case wire.VerbGap, wire.VerbSkip, wire.VerbFloor:
		t.onUpTo(l, f.Verb, f.Marks[0], min(f.Time+l.offset, t.now))
	case wire.VerbHistory:
		t.onHistory(l, f.Marks)
	case wire.VerbOld:
		l.old, l.oldBefore = true, f.Time+l.offset
	case wire.VerbMore:
		t.onMore(l, f.Flag)
	case wire.VerbDone:
		l.lacksOld = !f.Flag
		t.confirm(l)
	case wire.VerbHold:
		l.holds = min(f.Hops, maxHold)
	case wire.VerbClock:
		l.clocked, l.offset = true, min(t.at(at), t.now)-f.Time
	default:
		return wire.ReasonFrame
	}
	return ""
}

// Deadline is when Advance must be called next.
func (t *Tree) Deadline() time.Time {
	d := min(t.history.due, t.sweepAt, t.ihaveAt)
	for _, o := range t.behind {
		d = min(d, o.due)
	}
	for _, l := range t.links {
		d = min(d, t.pingAt(l))
		if l.wantsSlice && !l.full {
			d = min(d, max(t.now, l.sliceAt))
		}
		if l.full || !t.pushes(l) {
			continue
		}
		if l.rewind {
			d = min(d, l.rewindAt)
		} else if _, e := t.log.Next(&l.at); e != nil { // it did not get everything in its last turn
			d = min(d, max(t.now, l.pushAt))
		}
	}
	return t.when(d)
}

// Effects returns what is to be done since the last call of Effects, and lets every link have a slice of what its far side
// lacks. While one that is not full is behind, another call returns the next slice. What it returns is good until the next
// call; the bytes that it refers to are good for ever.
func (t *Tree) Effects() *Effects {
	for i := len(t.behind) - 1; i >= 0; i-- { // some are found
		if o := t.behind[i]; o.due <= t.now {
			t.onDue(o)
		}
	}
	if t.now >= t.history.due {
		t.askHistory()
	}
	if t.now >= t.sweepAt {
		t.sweep()
	}
	t.tellMarks()
	for _, l := range t.links {
		open := t.pushes(l) && !l.full
		if open && l.rewind && t.now >= l.rewindAt {
			t.rewindLink(l)
		}
		if open && !l.rewind && t.now >= l.pushAt {
			t.push(l)
		}
		if l.wantsSlice && !l.full && t.now >= l.sliceAt {
			t.sendHistory(l)
		}
		t.measureLag(l)
	}
	t.hold()
	t.out, t.given = t.given, t.out
	clear(t.out.Sends)
	clear(t.out.Events)
	t.out.Sends, t.out.Events = t.out.Sends[:0], t.out.Events[:0]
	return &t.given
}
