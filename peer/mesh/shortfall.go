package mesh

import (
	"time"

	"hearsay/internal/lack"
	"hearsay/peer/wire"
)

// A peer has caught up when it has all that its own limits let it keep. That can be a small part of what its neighbors hold. So each
// answer to the note "tell" comes with the size of the log, and a wait reports the difference.

const (
	// noteTell is the broadcast's question for all marks.
	noteTell wire.NoteKind = "tell"
	// noteLogSize describes the sender's log. Count is its messages, Subject its bytes, and Age that of its oldest message.
	noteLogSize wire.NoteKind = "logsize"
)

// holding is what a neighbor's log had when it last answered. The zero value means that it has not said, as before release 0.7.0.
type holding struct {
	told   bool
	count  uint64
	bytes  uint64
	oldest time.Duration // when its oldest message was published
}

// takeHolding answers the note "tell", which the broadcast takes too. It reports whether a note is a neighbor's answer.
func (m *Mesh) takeHolding(l *noteLink, note wire.Note) bool {
	switch log := m.Log(); note.Kind {
	case noteTell:
		bytes, _ := log.Size()
		m.sendNotes(l.conn, []wire.Note{{Kind: noteLogSize, Count: log.Count(), Subject: uint64(bytes), Age: log.Reach(log.Now()).Oldest}})
	case noteLogSize:
		l.holding = holding{told: true, count: note.Count, bytes: note.Subject, oldest: m.age() - note.Age}
		return true
	}
	return false
}

// Shortfall says what this peer does not keep of a neighbor's log, because its own limits are smaller. It is for a peer that has just
// caught up. Of several such neighbors it describes the one that holds most.
func (m *Mesh) Shortfall() (worst lack.Shortfall) {
	for _, l := range m.noteLinks {
		s := m.shortfallBeside(l)
		if l.stays() && s.Any() && (!worst.Any() || s.Messages > worst.Messages) {
			worst = s
		}
	}
	return worst
}

func (m *Mesh) shortfallBeside(l *noteLink) lack.Shortfall {
	log := m.Log()
	bytes, limit := log.Size()
	s := lack.Shortfall{
		Neighbor: l.name,
		Own:      lack.Limits{Retain: m.cfg.Retain, Bytes: limit},
		Theirs:   lack.Limits{Retain: l.window().Retain, Bytes: l.logBytes()},
	}
	shorter := s.Own.Retain < s.Theirs.Retain
	smaller := limit < s.Theirs.Bytes
	full := !isClearlyLess(bytes, limit)
	held := l.holding
	if !held.told {
		s.ByAge = shorter
		s.BySize = smaller && (full || log.Horizon() > m.age()-m.cfg.Retain)
		return s
	}
	if held.count <= log.Count() {
		return s
	}
	s.Held = held.count
	s.Messages = held.count - log.Count()
	s.ByAge = shorter && held.oldest < m.age()-m.cfg.Retain
	s.BySize = smaller && (full || log.Horizon() >= held.oldest || held.bytes > uint64(limit))
	return s
}
