package plumtree

import (
	"time"

	"hearsay/internal/core/log/lack"
	"hearsay/internal/core/wire"
)

// word asks the neighbors for their current high-water marks, so that Tree.Judge decides from fresh
// information whether we have all messages. A neighbor's answer is called its word. Asking is
// necessary for two reasons. A broken link looks like an idle one for three seconds. And an eager
// link does not announce the messages that are queued for it.
//
//   - For a verdict we send each neighbor the note "tell". The neighbor sends all its marks, and
//     then the note "told". Each link has at most one open request, which serves all waiting
//     verdicts.
//   - A link without notes brings no answer, as at a send-only peer. Any frame on it shows at
//     least that the link works.
//   - We stop waiting for a neighbor after 30 seconds, or when its link ends. The verdict then
//     reports the cause lack.Unreached.
//   - Once a second, we send a lagging neighbor the marks of the messages queued for it, as rumors
//     (SKIP frames). The neighbor forwards them, so all peers behind a slow link know that they
//     lag.
type word struct {
	*shared
	push     *push
	announce *announcer

	startedAt  instant // startedAt is when this peer began to look for neighbors.
	unlinkedAt instant // unlinkedAt is when a link to a neighbor last ended.
	cutOffAt   instant // cutOffAt is when a link last ended while we were waiting for its marks.
	wanted     instant // Each neighbor must report its marks after this time.
	lagAt      instant // lagAt is when we next send our marks to the neighbors that are behind.
}

// wordLink is the state of our requests for one neighbor's marks.
type wordLink struct {
	askedAt instant // askedAt is when we last asked the neighbor for its marks.
	heardAt instant // We know all marks that the neighbor had at this time.
}

const (
	// noteTell asks a neighbor for all its high-water marks. The neighbor sends them, and then
	// noteTold.
	noteTell wire.NoteKind = "tell"
	noteTold wire.NoteKind = "told"
	// tellLagEvery is how often we send our marks to a neighbor that is behind.
	tellLagEvery = time.Second
)

// Describe records the properties that the neighbor on conn has reported about itself.
// From then on, the link carries notes.
func (t *Tree) Describe(conn wire.Conn, far lack.Neighbor) {
	if l := t.link(conn); l != nil {
		l.far = far
		l.takesNotes = true
		t.push.onDescribed(l)
	}
}

// TakeNote handles a note from conn if the note concerns the broadcast, and reports whether it did.
func (t *Tree) TakeNote(conn wire.Conn, note wire.Note) bool {
	l := t.link(conn)
	switch {
	case l == nil:
		return false
	case note.Kind == noteEarlier:
		l.in.earlier = note.Age
	case note.Kind == noteAged:
		l.in.aged = note.Age
	case note.Kind == noteAway:
		l.away = min(max(l.started-(t.now-note.Age), 0), t.cfg.Retain)
	case note.Kind == noteHeld:
		l.late.in = lateness{late: note.Count > 0, held: note.Age}
	case note.Kind == noteTell:
		t.word.announce.tellAll(l)
		t.send(l, wire.AppendNote(nil, wire.Note{Kind: noteTold}))
	case note.Kind == noteTold:
		l.word.heardAt = l.word.askedAt
		t.word.noteMarks(l)
	default:
		return false
	}
	return true
}

// noteMarks saves the high-water marks that the neighbor on l has just reported, as the targets
// that a complete read must reach. It keeps an earlier target that we have not reached yet. If we
// are at 70 and the target is 80, a new report of 95 changes nothing. Otherwise each request would
// raise the target, and a lagging peer would never reach it.
func (w *word) noteMarks(l *link) {
	for _, o := range w.origins {
		if v := l.view(o); v.atWord <= l.after(o) {
			v.atWord = v.has
		}
	}
}

// onBytes is called when any data arrives on l. On a link without notes, that counts as an
// answer.
func (w *word) onBytes(l *link) {
	if l.ready && !l.takesNotes {
		l.word.heardAt = w.now
	}
}

func (w *word) linkDown(l *link) {
	if !l.counts() {
		return
	}
	w.unlinkedAt = w.now
	if l.word.heardAt < w.wanted {
		w.cutOffAt = w.now
	}
}

// heardSince checks whether every neighbor has reported its high-water marks since time at, and
// asks those that have not. The verdict is Wait while an answer is outstanding. It has the cause
// Unreached if a neighbor has not answered within 30 seconds, or has disconnected first.
func (w *word) heardSince(at instant) (v lack.Verdict) {
	if w.cutOffAt >= at {
		v.Cause = lack.Unreached
	}
	for _, l := range w.links {
		switch {
		case l.sender, l.far.Visitor, l.word.heardAt >= at:
		case w.now-max(at, l.transit.linkedAt) < unclaimedPatience:
			v.Wait = true
			w.wanted = max(w.wanted, at)
		default:
			v.Cause = lack.Unreached
		}
	}
	return v
}

// askAt returns when to ask the neighbor on l for its marks.
func (w *word) askAt(l *link) instant {
	open := l.word.askedAt > l.word.heardAt
	if open || l.word.heardAt >= w.wanted || !l.counts() || !l.takesNotes {
		return never
	}
	return max(w.now, w.wanted)
}

// advance sends the requests for marks and the lag reports that are due. Lag reports need no
// deadline, because pings wake the event loop every second.
func (w *word) advance() {
	tellsLag := w.now >= w.lagAt
	if tellsLag {
		w.lagAt = w.now + tellLagEvery
	}
	for _, l := range w.links {
		if w.now >= w.askAt(l) {
			l.word.askedAt = w.now
			w.send(l, wire.AppendNote(nil, wire.Note{Kind: noteTell}))
		}
		if tellsLag && l.takesNotes && l.full && w.push.open(l) {
			w.tellLag(l)
		}
	}
}

// tellLag sends SKIP frames with the marks of the messages that are still queued for l. It leaves
// out origins that the neighbor does not know, because a SKIP would make the neighbor treat their
// messages as history.
func (w *word) tellLag(l *link) {
	for _, o := range w.origins {
		v := l.view(o)
		if !v.fresh() && o.Upto > max(v.sent, v.repair.rumor) {
			v.repair.rumor = o.Upto
			w.tellClock(l)
			w.send(l, wire.AppendSkip(nil, w.clock(o.Published), w.mark(l, &o.Origin, o.Upto)))
		}
	}
}
