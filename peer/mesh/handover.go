package mesh

import (
	"cmp"
	"slices"
	"time"

	"hearsay/internal/lack"
	"hearsay/peer/internal/loss"
	"hearsay/peer/journal"
	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// Before a machine is retired, a neighbor must hold all that it has. Only that neighbor can know, by its own account. So the peer
// sends the note "takeover" again and again, with the size and the age of its log. The neighbor catches up as of the first of those
// notes, and answers each with how far it has come.

const (
	// noteTakeover asks that. Subject names the wait, Count is the bytes of the log, and Age the time of the oldest message to hold.
	// That is by the link's CLOCK, since an age would seem shorter by the time that a link holds the note up.
	noteTakeover wire.NoteKind = "takeover"

	// The answers repeat the Subject. Their Count is how many messages the neighbor lacks.
	noteHasAll  wire.NoteKind = "hasall"
	noteCopying wire.NoteKind = "copying"
	noteSaving  wire.NoteKind = "saving"  // it waits for its disk
	noteNoRoom  wire.NoteKind = "noroom"  // its limits are too small
	noteNoFiles wire.NoteKind = "nofiles" // its folder has lost files. Release 0.6.0 ignores this answer, and keeps waiting

	// takeoverEvery is how often a neighbor is asked, and half of it how often one is answered. An answer looks at all origins.
	takeoverEvery = 200 * time.Millisecond
)

// handoverLink is the exchange with one neighbor.
type handoverLink struct {
	askedAt time.Time
	answer  wire.Note // its last one; the Subject is the time of our wait

	takes      uint64        // the Subject of its own last question
	takesAsOf  time.Duration // when that first came
	answeredAt time.Time
}

// HandOver says whether a neighbor holds all messages and values that this peer had at a time, on a disk if this peer has one. It has
// the neighbors asked, so the caller asks again.
func (m *Mesh) HandOver(now, since time.Time) lack.Handover {
	m.pump(now)
	asOf := uint64(max(since.Sub(m.started).Milliseconds(), 0)) + 1
	m.handoverAsOf = max(m.handoverAsOf, asOf) // the latest wait serves the earlier ones
	best := lack.Handover{Obstacle: lack.NobodyThere}
	for _, l := range m.noteLinks {
		if !l.stays() {
			continue
		}
		if h := m.handOverTo(now, l, asOf); compareHandovers(h, best) < 0 {
			best = h
		}
	}
	return best
}

func (m *Mesh) handOverTo(now time.Time, l *noteLink, asOf uint64) lack.Handover {
	h := lack.Handover{Holder: l.conn}
	switch {
	case !m.shares(l, canTell):
		h.Obstacle = lack.OlderRelease
		return h
	case m.Log().Saves() && l.savesFor == 0:
		h.Obstacle = lack.NoDisk
		return h
	}
	if now.Sub(l.handover.askedAt) >= takeoverEvery {
		l.handover.askedAt = now
		m.sendNotes(l.conn, []wire.Note{m.takeoverNote(now)})
	}
	answer := l.handover.answer
	if answer.Subject < asOf {
		return h
	}
	h.Lacks = answer.Count
	switch answer.Kind {
	case noteHasAll:
		h.Done = true
	case noteSaving:
		h.Obstacle = lack.DiskBehind
	case noteNoRoom:
		h.Obstacle = lack.KeepsLess
	case noteNoFiles:
		h.Obstacle = lack.FilesLost
	}
	return h
}

// takeoverNote leaves out what the log has beyond its limit of bytes, and the age of its last eighth. That is about to go, and two full
// logs of one size differ by a chunk or a segment.
func (m *Mesh) takeoverNote(now time.Time) wire.Note {
	bytes, limit := m.Log().Size()
	oldest := max(m.age()-m.Log().Reach(now).Oldest, m.Log().Brink())
	return wire.Note{Kind: noteTakeover, Subject: m.handoverAsOf, Count: uint64(min(bytes, limit)), Age: m.tree.Shown(oldest)}
}

// compareHandovers puts the one first that is nearer to its end.
func compareHandovers(a, b lack.Handover) int {
	order := []lack.Obstacle{"", lack.DiskBehind, lack.FilesLost, lack.KeepsLess, lack.OlderRelease, lack.NoDisk, lack.NobodyThere}
	rank := func(h lack.Handover) int {
		if h.Done {
			return -1
		}
		return slices.Index(order, h.Obstacle)
	}
	return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(a.Lacks, b.Lacks))
}

// takeHandover takes a note of this exchange, and reports whether it is one.
func (m *Mesh) takeHandover(l *noteLink, note wire.Note) bool {
	switch note.Kind {
	case noteTakeover:
		m.answerTakeover(l, note)
	case noteHasAll, noteCopying, noteSaving, noteNoRoom, noteNoFiles:
		l.handover.answer = note
	default:
		return false
	}
	return true
}

func (m *Mesh) answerTakeover(l *noteLink, question wire.Note) {
	h := &l.handover
	if question.Subject != h.takes {
		h.takes = question.Subject
		h.takesAsOf = m.age()
	}
	if m.ran.Sub(h.answeredAt) < takeoverEvery/2 || m.keeper.leaving {
		return
	}
	h.answeredAt = m.ran
	answer := wire.Note{Subject: question.Subject}
	audit := &m.Log().Saving().Audit
	switch done, waitsForDisk := m.caughtUp(h.takesAsOf); {
	case !m.hasRoomFor(l, question):
		answer.Kind = noteNoRoom
	case done && (!m.Log().Saves() || audit.Intact(h.takesAsOf)), planted.On(planted.HandOverAtOnce):
		answer.Kind = noteHasAll
	case audit.Err != nil:
		answer.Kind = noteNoFiles
	case waitsForDisk:
		answer.Kind = noteSaving
	default:
		answer.Kind = noteCopying
	}
	if answer.Kind != noteHasAll {
		account := m.Account()
		answer.Count = account.Missing + account.Awaited
	}
	m.sendNotes(l.conn, []wire.Note{answer})
}

// hasRoomFor reports whether this peer keeps what the asker does, and for as long. It must have evicted nothing of that age,
// not even for messages that came late, or that the asker has yet to get.
func (m *Mesh) hasRoomFor(l *noteLink, question wire.Note) bool {
	_, limit := m.Log().Size()
	oldest := m.tree.Dated(l.conn, question.Age)
	if limit < l.logBytes() { // otherwise the last eighth allows for errors in ages
		oldest -= loss.Slack
	}
	fits := question.Count <= uint64(limit) && m.cfg.Retain >= l.retain && m.Log().Horizon() < oldest
	return fits && m.ValueState() != journal.ValuesOverflowed
}
