package plumtree

import (
	"time"

	"hearsay/internal/core/wire"
)

// In the tree for transient messages, a link to a neighbor that has measured a narrow line has an
// acknowledged send window. Without it, a megabyte would wait in the link's queue. Beacons, PRUNE and
// alarms would wait behind it, and a sieve could not recall it.
//
//   - After each quarter of the window we send the note "tick", which the neighbor answers with "tock".
//   - The window is what the neighbor acknowledges in an eighth of a second, and at least 32 KiB. So on
//     a line that is in fact fast, it doubles with each round trip.
//   - On a busy processor, a round trip can take longer than that. So the window also doubles if
//     messages have waited for a second, unless the neighbor is sure of its narrow line.
type windowLink struct {
	on   bool
	sure bool    // See Line.Sure.
	leaf bool    // See Line.Full.
	span instant // The window covers this time.

	sent, ticked, acked uint64 // These count the bytes of messages.
	fitted              uint64 // fitted is the value of sent after the last message that fitted the window.

	size      uint64  // size is the window that the last span has earned.
	spanAt    instant // spanAt is when the current span began.
	spanAcked uint64  // spanAcked is the value of acked at that time.

	stalled     bool    // The cursor waits for the next tock.
	behind      bool    // The cursor has stalled, and has not reached the end of the log since.
	behindSince instant // behindSince is valid while behind is true.
}

// Line is what a neighbor has measured of its network connection.
type Line struct {
	Narrow bool
	Sure   bool          // so many measurements agree that a busy processor cannot explain them
	Full   bool          // the bottleneck is at the neighbor's end
	RTT    time.Duration // the link's shortest round trip
}

const (
	// noteTick has the number of bytes sent in Count. Its Subject is 1 if messages have waited for strainAfter.
	noteTick wire.NoteKind = "tick"
	// noteTock repeats the Count of a noteTick.
	noteTock wire.NoteKind = "tock"

	minWindow  = 32 << 10 // 130 ms at 2 Mbit/s
	maxWindow  = 64 << 20
	windowSpan = 125 * time.Millisecond
	// strainAfter is how long messages must wait for the window to show that the link is too slow for them.
	strainAfter = 250 * time.Millisecond
	// doubtAfter is how long messages wait for the window of a neighbor that is not sure of its line.
	doubtAfter = time.Second
)

// SetLine records what the neighbor on conn has measured.
func (t *Tree) SetLine(conn wire.Conn, line Line) {
	l := t.link(conn)
	if l == nil || !l.sieve.capable {
		return
	}
	w := &l.window
	w.on = line.Narrow
	w.sure = line.Narrow && line.Sure
	w.leaf = line.Full
	w.span = windowSpan + 2*line.RTT
	w.stalled = false
}

// TakeStrain reports whether a neighbor has said since the last call that messages wait for our line.
func (t *Tree) TakeStrain() bool {
	strained := t.strained
	t.strained = false
	return strained
}

// GetsDuplicates reports whether a message has lately arrived twice.
func (t *Tree) GetsDuplicates() bool {
	return t.stats.Duplicates > 0 && t.now-t.repair.duplicateAt < congestedFor
}

func (t *Tree) onTick(l *link, note wire.Note) {
	t.strained = t.strained || note.Subject == 1
	t.sendNotes(l, wire.Note{Kind: noteTock, Count: note.Count})
}

func (w *windowLink) limit() uint64 {
	return min(max(minWindow, w.size, w.acked-w.spanAcked), maxWindow)
}

// fits reports whether the window has room for a message.
func (w *windowLink) fits() bool { return !w.on || w.sent-w.acked < w.limit() }

// fitsReserve reports whether a second window has room. That one begins behind the last message that
// fitted, because the first may have shrunk far below what is in flight.
func (w *windowLink) fitsReserve() bool { return w.sent-max(w.acked, w.fitted) < w.limit() }

func (w *windowLink) onSent(bytes int) {
	fits := w.fits()
	w.sent += uint64(bytes)
	if fits {
		w.fitted = w.sent
	}
}

func (w *windowLink) onStalled(now instant) {
	if !w.behind {
		w.behindSince = now
	}
	w.behind = true
	w.stalled = true
}

func (w *windowLink) onCaughtUp() { w.behind = false }

func (w *windowLink) isBehindFor(d, now instant) bool { return w.behind && now-w.behindSince >= d }

// tick returns a noteTick, if one is due.
func (w *windowLink) tick(now instant) (note wire.Note, due bool) {
	if !w.on || w.sent-w.ticked < w.limit()/4 {
		return note, false
	}
	w.ticked = w.sent
	note = wire.Note{Kind: noteTick, Count: w.sent}
	if w.isBehindFor(strainAfter, now) {
		note.Subject = 1
	}
	return note, true
}

func (w *windowLink) onTock(count uint64, now instant) {
	before := w.limit()
	w.acked = min(max(w.acked, count), w.sent)
	w.stalled = false
	elapsed := now - w.spanAt
	if !w.on || elapsed < w.span {
		return
	}
	w.size = uint64(float64(w.acked-w.spanAcked) * float64(w.span) / float64(elapsed))
	if !w.sure && w.isBehindFor(doubtAfter, now) {
		w.size = max(w.size, 2*before)
	}
	w.spanAt = now
	w.spanAcked = w.acked
}
