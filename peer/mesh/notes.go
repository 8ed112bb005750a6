package mesh

import (
	"slices"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/overlay"
	"hearsay/peer/wire"
)

// noteLink is one neighbor in the exchange of notes, by which readers learn whether they have missed something.
type noteLink struct {
	conn     wire.Conn
	started  time.Time // when the neighbor did
	upgraded bool      // it has sent a note, so it understands ours
	ready    bool      // it has said what it has
	stale    bool      // it missed news while it was not ready

	savesFor time.Duration // how long its disk keeps messages; 0 if it has none

	// opening is what it noted before it was ready. A neighbor vouches for the mesh's memory only together with its marks.
	// Otherwise a link that breaks between the two would leave a promise without the messages.
	opening []receivedNote

	keeperLink
}

type receivedNote struct {
	wire.Note
	at time.Time
}

// notesUp begins the exchange on a new link. Its frames must go out before those of the broadcast: see wire.Note.
func (m *Mesh) notesUp(now time.Time, e *overlay.Effect) {
	if m.cfg.SendOnly {
		return
	}
	l := &noteLink{conn: e.Conn, started: now.Add(-min(e.Link.Uptime, wire.MaxTime))}
	m.noteLinks = append(m.noteLinks, l)
	m.sendNotes(e.Conn, append(m.Log().Notes(), m.valueNotes(l)...))
}

// notesDown ends the exchange. What the neighbor has announced may never come now.
func (m *Mesh) notesDown(conn wire.Conn) {
	m.noteLinks = slices.DeleteFunc(m.noteLinks, func(l *noteLink) bool { return l.conn == conn })
	m.Log().Review()
}

// takeNote looks at a frame of the broadcast, and reports whether it was a note.
func (m *Mesh) takeNote(conn wire.Conn, f *wire.Frame, at time.Time) bool {
	note, isNote := f.Note()
	endsMarks := f.Verb == wire.VerbIHave && len(f.Marks) == 0
	if !isNote && !endsMarks {
		return false
	}
	i := slices.IndexFunc(m.noteLinks, func(l *noteLink) bool { return l.conn == conn })
	if i < 0 {
		return isNote
	}
	l := m.noteLinks[i]
	l.upgraded = l.upgraded || isNote
	switch {
	case isNote && l.takeValueNote(note, at):
	case isNote && l.ready:
		m.learn(l, note, at)
	case isNote && len(l.opening) < journal.MaxNotes:
		l.opening = append(l.opening, receivedNote{note, at})
	case endsMarks && !l.ready:
		m.notesReady(l)
	}
	return isNote
}

// notesReady takes a neighbor's word, now that it has said what it has.
func (m *Mesh) notesReady(l *noteLink) {
	l.ready = true
	for _, note := range l.opening {
		m.learn(l, note.Note, note.at)
	}
	l.opening = nil
	if !l.upgraded {
		m.Log().LearnUptime(l.started)
	} else if l.stale {
		m.sendNotes(l.conn, m.Log().Notes())
	}
	m.Log().Review()
}

// shareNews tells the neighbors what the log has learned.
func (m *Mesh) shareNews() {
	m.meetNeighbors()
	news := m.Log().News()
	if len(news) == 0 {
		return
	}
	for _, l := range m.noteLinks {
		if !l.ready {
			l.stale = true
		} else if l.upgraded {
			m.sendNotes(l.conn, news)
		}
	}
}

func (m *Mesh) sendNotes(conn wire.Conn, notes []wire.Note) {
	var frames []byte
	for _, note := range notes {
		frames = wire.AppendNote(frames, note)
	}
	m.out.Overlay = append(m.out.Overlay, overlay.Effect{Action: overlay.Send, Conn: conn, Frame: frames})
}
