package plumtree

import (
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/send/replica"
	"hearsay/internal/core/wire"
)

// A PONG shows only that a neighbor has our messages in memory. That is too little for a peer that
// has no disk and exits soon. A neighbor may offer commits: it then confirms on request that the
// messages are on enough disks (package replica). Such a peer requests a commit after each PONG,
// and counts only the committed messages as acknowledged.

// commitLink is the state of our requests for commits at one neighbor.
type commitLink struct {
	disks     int    // disks is how many disks a commit needs. It is 0 if we request no commits.
	committed uint64 // committed counts our own messages that the neighbor has committed.
}

// TakeCommitNote handles a neighbor's note about commits. A commit confirms that our messages are
// on enough disks, and not only in the neighbor's memory. The note either offers commits and says
// how many disks one needs, or reports the sequence number up to which our messages are committed.
//
// After an offer, only committed messages count as acknowledged by that neighbor. So call this
// method only if this peer waits for commits (replica.CommitRole.Awaits).
func (t *Tree) TakeCommitNote(conn wire.Conn, note wire.Note) {
	h := &t.handoff
	l := t.link(conn)
	switch {
	case l == nil:
	case note.Kind == replica.NoteCommits:
		l.handoff.commit.disks = int(min(note.Count, maxCommitDisks))
		h.awaitsCommits = true
	case note.Subject == journal.Publisher(h.self.ID) && note.Count <= h.self.Upto:
		l.handoff.commit.committed = h.inEarlierEpochs() + note.Count
		h.confirm(l)
	}
}

// maxCommitDisks bounds the number that a neighbor reports. We use it only in an error's text.
const maxCommitDisks = 255

// Uncommitted reports whether a neighbor has received messages of this peer, but has not yet
// confirmed that they are on enough disks. It returns that neighbor's link and the number of disks
// that it needs, or zeros.
func (t *Tree) Uncommitted() (conn wire.Conn, disks int) {
	for _, l := range t.links {
		if n := &l.handoff; n.answeredOwn > max(n.acknowledged(), t.handoff.confirmed) {
			return l.conn, n.commit.disks
		}
	}
	return 0, 0
}

// acknowledged counts our own messages that the neighbor has confirmed. If it offers commits, they
// must be on disk. Otherwise it is enough that the neighbor has read them.
func (n *handoffLink) acknowledged() uint64 {
	if n.commit.disks == 0 {
		return n.answeredOwn
	}
	return min(n.answeredOwn, n.commit.committed)
}

// inEarlierEpochs counts the messages that this process has published under earlier origin IDs. A
// peer takes a new ID, and numbers its messages from 1 again, after a forgery or a revert to a
// snapshot.
func (h *handoff) inEarlierEpochs() uint64 { return h.stats.Published - h.self.Upto }

// requestCommit asks the neighbor on l to commit the unacknowledged messages that it has read.
// Pings go out every second, so a request that has failed is repeated without a timer.
func (h *handoff) requestCommit(l *link) {
	n := &l.handoff
	earlier := h.inEarlierEpochs()
	after := max(n.acknowledged(), h.confirmed, earlier)
	if n.answeredOwn <= after {
		return
	}
	messages := replica.Range{
		Publisher: journal.Publisher(h.self.ID),
		First:     after - earlier + 1,
		Last:      n.answeredOwn - earlier,
	}
	h.send(l, wire.AppendNote(nil, messages.Note(replica.NoteCommit)))
}
