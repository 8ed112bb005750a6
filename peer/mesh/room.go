package mesh

import (
	"cmp"
	"math"

	"hearsay/peer/internal/values"
	"hearsay/peer/wire"
)

// Each peer learns how much the smallest table of values in the mesh holds, and refuses to set more. It tells each neighbor the
// least that it knows by itself and by its other links, with the distance. When that peer has gone, the word goes round until it
// has come maxRoomHops links. A neighbor of an earlier release says nothing, and is judged by the size of its log.

const (
	// noteRoom says that a peer Subject links behind the sender holds Count bytes of values.
	noteRoom    = wire.NoteKind("room")
	maxRoomHops = 32
)

// room is such a note. The zero value is none.
type room struct {
	bytes int
	hops  uint64
}

// roomLink is what the two ends of a link have told each other.
type roomLink struct{ heard, told room }

func (r room) note() wire.Note {
	return wire.Note{Kind: noteRoom, Subject: r.hops, Count: uint64(r.bytes)}
}

// takeRoom takes a note, and reports whether it is of that kind. No peer holds less than one with the smallest log.
func (m *Mesh) takeRoom(l *noteLink, note wire.Note) bool {
	if note.Kind != noteRoom {
		return false
	}
	l.room.heard = room{max(int(min(note.Count, math.MaxInt)), values.HeldBeside(0)), min(note.Subject, maxRoomHops) + 1}
	m.shareRoom()
	return true
}

// leastRoom is the smallest table that is known without a link, which may be nil.
func (m *Mesh) leastRoom(without *noteLink) room {
	least := room{bytes: m.Log().ValueTable().Holds()}
	for _, l := range m.noteLinks {
		r := cmp.Or(l.room.heard, room{values.HeldBeside(l.window().Bytes), 1})
		counts := l != without && l.ready && !l.visits() && r.hops <= maxRoomHops
		if counts && cmp.Or(cmp.Compare(r.bytes, least.bytes), cmp.Compare(r.hops, least.hops)) < 0 {
			least = r
		}
	}
	return least
}

// shareRoom is called when a link has come, has gone, or has told its room.
func (m *Mesh) shareRoom() {
	if m.cfg.Older {
		return
	}
	m.Log().ValueTable().Fit(m.leastRoom(nil).bytes)
	for _, l := range m.noteLinks {
		if least := m.leastRoom(l); l.ready && l.upgraded && least != l.room.told {
			l.room.told = least
			m.sendNotes(l.conn, []wire.Note{least.note()})
		}
	}
}

// firstRoom is the note for a new link. There is none if the size of the log tells the same.
func (m *Mesh) firstRoom(l *noteLink) []wire.Note {
	l.room.told = m.leastRoom(l)
	if l.room.told == (room{bytes: values.HeldBeside(m.cfg.RetainBytes)}) && m.cfg.DiskBytes == 0 {
		return nil
	}
	return []wire.Note{l.room.told.note()}
}
