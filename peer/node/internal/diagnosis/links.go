package diagnosis

import (
	"context"
	"time"

	"hearsay/peer/internal/doctor"
	"hearsay/peer/node/internal/shell"
	"hearsay/peer/overlay"
	"hearsay/peer/wire"
)

// LinkLines is how many links are logged in shell.WarnEvery: a peer that starts among others, or loses many, changes some dozens.
const LinkLines = 128

// LinkUp notes a new link, and reports whether it is the only one.
func (m *Monitor) LinkUp(e *overlay.Effect) (first bool) {
	m.explainReach()
	first = m.linked()
	m.logLink(e)
	return first
}

// LinkDown notes the end of a link, and reports whether it was the only one.
func (m *Monitor) LinkDown(e *overlay.Effect) (last bool) {
	last = m.unlinked()
	m.changes.linkEnded(time.Now(), e)
	m.logLink(e)
	m.noteLoss(e)
	m.noteEviction(e)
	if e.Reason == wire.ReasonKey && m.cfg.Keys != nil {
		m.nameStranger(e.Link.Addr, true)
	}
	return last
}

// logLink tells of a link that came up or went down. A stranger can link and leave as often as it likes.
func (m *Monitor) logLink(e *overlay.Effect) {
	ok, left := m.linkLines.Take(time.Now(), LinkLines)
	if !ok {
		return
	}
	args := []any{"peer", e.Link.Name, "id", e.Link.ID.Short(), "addr", e.Link.Addr.String(), "dir", shell.Direction(e.Link.Out)}
	what := "link up"
	if e.Action == overlay.Down {
		what, args = "link down", append(args, "reason", e.Reason)
	}
	if left > 0 {
		args = append(args, "unlogged_before", left)
	}
	m.shell.Log.InfoContext(shell.InTrace(context.Background(), e.Link.Context), what, args...)
}

// noteLoss notes the end of a link, and warns if links come and go.
func (m *Monitor) noteLoss(e *overlay.Effect) {
	if !doctor.Broke(e.Reason) {
		return
	}
	now := m.shell.Now()
	tree := m.shell.Mesh.Status(now).Tree
	m.flaps.Lost(doctor.Loss{
		Peer: e.Link.ID, Name: e.Link.Name, Addr: e.Link.Addr, Reason: e.Reason, Up: e.Link.Since, Down: now,
		Missing: tree.Missing + tree.Awaited, Received: tree.Delivered + tree.History,
	})
	f, flapping := m.flaps.Explain(now)
	if !flapping {
		return
	}
	if due, _ := m.flapLines.Take(now, 1); due {
		m.logFinding(f)
	}
}

// noteEviction notes the end of a link, and warns if peers keep evicting each other.
func (m *Monitor) noteEviction(e *overlay.Effect) {
	if e.Reason != wire.ReasonRoom {
		return
	}
	now := m.shell.Now()
	m.evictions.Evicted(now, e.Link.ID, e.Link.Name, e.Link.Out)
	f, evicting := m.evictions.Explain(now)
	if !evicting {
		return
	}
	if due, _ := m.evictionLines.Take(now, 1); due {
		m.logFinding(f)
	}
}
