package mesh

import (
	"time"

	"hearsay/internal/core/wire"
)

// A HOLD frame slows publishers down, but does not say for whom. If the backpressure lasts, the
// name of the slow machine follows the same path, so that each throttled peer can report it.

const (
	// noteSlow is a text (wire.AppendTextNotes): the name of the machine that causes the sender's
	// backpressure. Its last Count is slowItself or slowBehind.
	noteSlow wire.NoteKind = "slow"

	slowItself = 1
	slowBehind = 2

	// noteSlowing tells the slow machine itself. Its Count is 1 if only transient messages are slowed down.
	noteSlowing wire.NoteKind = "slowing"
	// slowingEvery is how often noteSlowing is repeated, and slowingFor how long one remains valid.
	slowingEvery = 2 * time.Second
	slowingFor   = throttledAfter * recoveryShare

	// throttledAfter is how much backpressure must add up before it is reported. A burst on a fast
	// network causes much less.
	throttledAfter = 5 * time.Second
	// recoveryShare makes a pause in the backpressure count half. So backpressure that comes and goes
	// adds up if it is on for over a third of the time, and a report ends ten seconds after it.
	recoveryShare = 2
	// maxThrottleStep limits how much the time between two turns counts. Pings cause a turn every
	// second, so a longer step means that this peer was paused.
	maxThrottleStep = 2 * time.Second
)

// Throttle describes lasting backpressure. The zero value means that there is none.
type Throttle struct {
	Machine string // the name of the machine that cannot keep up
	// Behind is true if the slow machine may also be one that gets its messages through Machine.
	// Peers up to release 0.11.0 pass backpressure on without a name.
	Behind    bool
	Transient bool // only the publishers of transient messages are slowed down
}

// throttleWatch adds up the backpressure at this peer.
type throttleWatch struct {
	cause    Throttle      // the cause of most of the recent backpressure
	lead     time.Duration // how much longer that cause has applied than others, up to throttledAfter
	level    time.Duration // from 0 to throttledAfter
	at       time.Time     // when level was updated
	held     bool          // there was backpressure at that time
	reported bool          // level has reached throttledAfter, and has not returned to 0
	toldAt   time.Time     // when the last noteSlowing was sent

	own      Throttle  // what a neighbor's last noteSlowing said about this peer
	ownUntil time.Time // when that note expires
}

// throttleLink holds the last noteSlow that was received on a link, and the last one that was sent.
type throttleLink struct {
	received, sent Throttle
	text           wire.NoteText
}

// Throttle returns the cause of the backpressure that has been slowing publishers down for some seconds.
func (m *Mesh) Throttle() Throttle {
	w := &m.throttle
	switch {
	case w.reported:
		return w.cause
	case m.Log().Now().Before(w.ownUntil):
		return w.own
	}
	return Throttle{}
}

// tendThrottle runs in each turn, after the broadcast has updated its backpressure.
func (m *Mesh) tendThrottle() {
	w := &m.throttle
	conn, lags := m.tree.HeldBy()
	transient := conn == 0 && m.lane.tree != nil
	if transient {
		conn, lags = m.lane.tree.HeldBy()
	}
	if conn == 0 && !w.held && w.level == 0 {
		return
	}
	from := m.noteLink(conn)
	now := m.Log().Now()
	heldFor := w.advance(now, from != nil)
	if from == nil {
		return
	}
	cause := m.slowMachine(from, lags)
	cause.Transient = transient
	w.weigh(cause, heldFor)
	if cause != w.cause {
		return
	}
	if w.level >= throttledAfter/2 { // early enough for the name to arrive before the neighbors report
		m.shareThrottle(from)
	}
	isNeighbor := lags && !m.overlay.IsLeaf()
	if w.reported && isNeighbor && from.ready && now.Sub(w.toldAt) >= slowingEvery {
		w.toldAt = now
		note := wire.Note{Kind: noteSlowing}
		if transient {
			note.Count = 1
		}
		m.sendNotes(from.conn, []wire.Note{note})
	}
}

// advance returns how long there has been backpressure since the last call.
func (w *throttleWatch) advance(now time.Time, held bool) (heldFor time.Duration) {
	step := min(now.Sub(w.at), maxThrottleStep)
	if w.held {
		heldFor = step
	} else {
		step = -step / recoveryShare
	}
	w.level = min(max(w.level+step, 0), throttledAfter)
	w.lead = min(w.lead, w.level)
	w.reported = w.level == throttledAfter || w.reported && w.level > 0
	w.at = now
	w.held = held
	return heldFor
}

// weigh changes the cause only when another one has applied for longer. Otherwise a fast machine
// that lags for a moment would be named in place of the slow one.
func (w *throttleWatch) weigh(cause Throttle, heldFor time.Duration) {
	switch {
	case cause == w.cause:
		w.lead += heldFor
	case w.lead > heldFor && !w.cause.Behind: // A name is always better than a direction.
		w.lead -= heldFor
	default:
		w.cause = cause
		w.lead = 0
	}
}

// takeSlowing handles a noteSlowing, and reports whether the note was one.
func (m *Mesh) takeSlowing(note wire.Note) bool {
	if note.Kind != noteSlowing {
		return false
	}
	m.throttle.own = Throttle{Machine: m.cfg.Name, Transient: note.Count == 1}
	m.throttle.ownUntil = m.Log().Now().Add(slowingFor)
	return true
}

// slowMachine returns the cause of the backpressure from a link. lags is true if that link itself has the backlog.
func (m *Mesh) slowMachine(from *noteLink, lags bool) Throttle {
	switch {
	case lags && m.overlay.IsLeaf(): // Our own line is the bottleneck of that link.
		return Throttle{Machine: m.cfg.Name}
	case lags:
		return Throttle{Machine: from.name}
	case from.throttle.received.Machine == "":
		return Throttle{Machine: from.name, Behind: true}
	}
	return from.throttle.received
}

// shareThrottle names the slow machine to all neighbors but the one from which the backpressure comes.
func (m *Mesh) shareThrottle(from *noteLink) {
	cause := m.throttle.cause
	last := uint64(slowItself)
	if cause.Behind {
		last = slowBehind
	}
	for _, l := range m.noteLinks {
		if l != from && l.ready && l.throttle.sent != cause {
			l.throttle.sent = cause
			m.sendNotes(l.conn, wire.AppendTextNotes(nil, noteSlow, cause.Machine, last))
		}
	}
}

// take handles a noteSlow. It returns false for any other note.
func (l *throttleLink) take(note wire.Note) bool {
	if note.Kind != noteSlow {
		return false
	}
	if name, complete := l.text.Add(note); complete {
		l.received = Throttle{Machine: wire.SanitizeName(name), Behind: note.Count == slowBehind}
	}
	return true
}
