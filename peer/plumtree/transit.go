package plumtree

import (
	"time"

	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// A message's age is told by the far side's CLOCK. The time at which that arrives leaves out how long it was on its way: in a
// stalled link, or in the kernel of a paused peer. Such messages would seem newer than later ones that came by another link. So
// a CLOCK that is later than drift can explain moves the offset between the two clocks only by their usual drift. The first
// CLOCK after the stall corrects that guess.
//
// That offset is an upper bound: in doubt a message is younger. A message with a time to live needs a lower bound.
//
// A frame that comes behind a PONG was sent after our PING. So each CLOCK bounds the offset between the two clocks from both
// sides: by when it came, and by when that PING left. We keep the highest lower bound, which never makes a message too young,
// however the clocks drift. To keep it tight, a timed link gets a CLOCK behind a PONG now and then.
//
// The first bound comes before the first message. A second empty IHAVE answers the marks with which a link begins, as a PONG
// would, and a CLOCK follows it. An earlier CLOCK may be older than our end of the link.

const (
	// tightenEvery is how often a timed link gets a CLOCK behind a PONG. Clocks drift by a few milliseconds in that time.
	tightenEvery = 10 * time.Second
	// tightenAmongDisks is less than the time between two pings. Where peers have disks, times decide the order of a machine's
	// runs, and after ten quiet seconds a stall of one would pass for drift.
	tightenAmongDisks = 500 * time.Millisecond
	// leastStall is the shortest time on the way that is counted. Less is the round trip of a LAN.
	leastStall = 5 * time.Millisecond
)

// transit is what a link knows of the time that its frames spend on their way.
type transit struct {
	timed bool // the far side does its part

	linkedAt    instant // when our first marks left
	pingedAt    instant // when our last PING left
	sentAfter   instant // whatever comes from now on was sent after this
	offset      instant // from the far side's clock to ours, at least
	tightenedAt instant // when it last got a CLOCK behind a PONG

	shown      time.Duration // by its last CLOCK
	cameAt     instant       // when that came
	guessedFor time.Duration // for how long CLOCKs have been stalled, so that the offset has moved by the usual drift alone
	drift      drift
}

func newTransit(now instant) transit {
	return transit{linkedAt: now, sentAfter: unknown, offset: unknown, tightenedAt: unknown}
}

// onClock takes a CLOCK that shows a time, and has arrived at another.
func (l *link) onClock(shown time.Duration, at instant) {
	x := &l.transit
	offset := at - shown
	x.offset = min(max(x.offset, x.sentAfter-shown), offset)
	elapsed := max(shown-x.shown, 0)
	gain := offset - l.in.offset
	mayDriftFor := elapsed
	if at-x.cameAt >= clockEvery/2 { // it was not in one queue with the last CLOCK, so it may correct our guess
		mayDriftFor += x.guessedFor
	}
	switch {
	case !l.in.clocked:
	case gain <= mayDriftFor/driftShare+leastStall:
		x.drift.add(gain, mayDriftFor)
		x.guessedFor = 0
	default:
		x.guessedFor += elapsed
		// The far side's clock may also have stood still, as in a suspended machine. Then the lower bound catches up with it.
		offset = max(l.in.offset+x.drift.over(elapsed), x.offset)
	}
	x.shown = shown
	x.cameAt = at
	l.in.offset = offset
	l.in.clocked = true
}

// onMarksAnswered is called when the far side says that it has our first marks.
func (x *transit) onMarksAnswered() { x.sentAfter = max(x.sentAfter, x.linkedAt) }

// Time says that the far side of a link keeps the bounds on its clock tight, and expects the same.
func (t *Tree) Time(conn wire.Conn) {
	if l := t.link(conn); l != nil {
		l.transit.timed = true
	}
}

// Shown is a time of our log as our CLOCK shows it. A neighbor converts it with Dated.
func (t *Tree) Shown(at time.Duration) time.Duration { return t.clock(at) }

// Dated converts a time that the far side of conn has shown to that of our log. Before its first CLOCK that is our start, less the retention.
func (t *Tree) Dated(conn wire.Conn, shown time.Duration) time.Duration {
	if l := t.link(conn); l != nil && l.in.clocked {
		return shown + l.in.offset
	}
	return -t.cfg.Retain
}

// stalled reports whether what l brings now has been on its way for longer than usual.
func (l *link) stalled() bool { return l.transit.timed && l.in.offset-l.transit.offset > leastStall }

// publishedAt is when a message was published that has come at a time.
func (l *link) publishedAt(m *wire.Msg, at instant) instant {
	offset := l.in.offset
	if l.stalled() && wire.MayExpire(m.Body) && !planted.On(planted.IgnoreTransit) {
		offset = l.transit.offset
	}
	return min(m.Time+offset, at)
}

// noteStall has a message that was held up in its link count as a late arrival, whatever its age says. A reader may have left
// meanwhile, with a position that takes the message for read.
func (s *shared) noteStall(a *arrival) {
	if l := a.link; l.stalled() {
		s.log.HeldUp(a.Time+l.transit.offset, s.now)
	}
}

// answerMarks gives a timed link its first bound. A sender gets no messages, and needs none.
func (s *shared) answerMarks(l *link) {
	if l.transit.timed && !l.sender {
		s.send(l, wire.AppendIHave(nil, nil))
		s.tighten(l)
	}
}

// tighten sends a timed link our clock, whenever it was last told.
func (s *shared) tighten(l *link) {
	if l.transit.timed {
		l.out.clockAt = unknown
		s.tellClock(l)
	}
}

// tightenBehindPong is called when we have answered a ping.
func (s *shared) tightenBehindPong(l *link) {
	every := tightenEvery
	if s.policy().ordersRuns {
		every = tightenAmongDisks
	}
	if x := &l.transit; s.now-x.tightenedAt >= every {
		x.tightenedAt = s.now
		s.tighten(l)
	}
}
