package mesh

import (
	"time"

	"hearsay/internal/core/plumtree"
	"hearsay/internal/core/send/replica"
	"hearsay/internal/core/wire"
)

// canCompare is a capability bit in the Count of a wire.NoteCan. It means that the sender compares
// messages with their publisher, who can so detect that it was reverted to a snapshot.
const canCompare = canGauge << 1

// Forks is the part of a Mesh that concerns sequence numbers which this peer has used twice. It is a
// type of its own, because the methods of Mesh are public.
type Forks Mesh

// Fork describes a fork for the operator.
type Fork struct {
	Neighbor string // Neighbor is the name of the peer that has the other messages.
	Theirs   string // Theirs is the ID of the last of them.
}

// Found reports whether Take has a fork.
func (f *Forks) Found() bool { return plumtree.HasForks(f.tree) }

// Take returns the forks that were detected since the last call. The caller then checks [Mesh.Forged].
func (f *Forks) Take() (found []Fork) {
	for _, fork := range plumtree.TakeForks(f.tree) {
		found = append(found, Fork{(*Mesh)(f).nameOf(fork.Conn), wire.MessageID(fork.Origin, fork.Theirs)})
	}
	return found
}

// IsRepeating reports whether NextRepeat may have a message, now or later.
func (f *Forks) IsRepeating() bool { return plumtree.IsRepeating(f.tree) }

// NextRepeat implements outbox.Repeater.
func (f *Forks) NextRepeat() (plumtree.Repeat, bool) { return plumtree.NextRepeat(f.tree) }

// PublishRepeat implements outbox.Repeater.
func (f *Forks) PublishRepeat(now time.Time, r plumtree.Repeat) error {
	if r.Headed {
		f.sealer.Seal(r.Body, f.tree.Next())
	}
	return plumtree.PublishLate(f.tree, now, r.Published, r.Body)
}

// takeForkNote reports whether a note needs no further handling. It drops a neighbor's confirmation of
// copies while that may concern other messages. Package replica then asks again.
func (m *Mesh) takeForkNote(conn wire.Conn, note wire.Note) bool {
	if note.Kind == wire.NoteCan && note.Count&canCompare != 0 {
		plumtree.Compares(m.tree, conn)
	}
	return plumtree.TakeForkNote(m.tree, conn, note) || replica.Confirms(note) && !plumtree.MayConfirm(m.tree, conn)
}
