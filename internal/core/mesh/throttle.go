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
	noteSlow   wire.NoteKind = "slow"
	slowItself               = 1
	slowBehind               = 2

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
	cause    Throttle      // the cause of the latest backpressure
	level    time.Duration // from 0 to throttledAfter
	at       time.Time     // when level was updated
	held     bool          // there was backpressure at that time
	reported bool          // level has reached throttledAfter, and has not returned to 0
}

// throttleLink holds the last noteSlow that was received on a link, and the last one that was sent.
type throttleLink struct {
	received, sent Throttle
	text           wire.NoteText
}

// Throttle returns the cause of the backpressure that has been slowing publishers down for some seconds.
func (m *Mesh) Throttle() Throttle {
	if !m.throttle.reported {
		return Throttle{}
	}
	return m.throttle.cause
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
	w.advance(m.Log().Now(), from != nil)
	if from == nil {
		return
	}
	w.cause = m.slowMachine(from, lags)
	if w.level >= throttledAfter/2 { // early enough for the name to arrive before the neighbors report
		m.shareThrottle(from)
	}
	w.cause.Transient = transient
}

func (w *throttleWatch) advance(now time.Time, held bool) {
	step := min(now.Sub(w.at), maxThrottleStep)
	if !w.held {
		step = -step / recoveryShare
	}
	w.level = min(max(w.level+step, 0), throttledAfter)
	w.reported = w.level == throttledAfter || w.reported && w.level > 0
	w.at = now
	w.held = held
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
