package node

import (
	"time"

	"hearsay/internal/outbox"
	"hearsay/peer/internal/loop"
	"hearsay/peer/keys"
	"hearsay/peer/wire"
)

// turnSize is how many bytes one turn takes before it performs what they ask for: enough that a busy loop writes
// large pieces, few enough that a message is not held up by those behind it. A read counts as readLittle at least.
const turnSize = readSize

// run is the goroutine of the loop.
func (n *Node) run() {
	loop.Run(n.shell.Loop, n.inbox, n.takeTurn)
	// Done is closed by now. Otherwise a reader that wakes would take the end for its own Close, and leave its backlog.
	for _, s := range n.subs.All() {
		s.end(ErrClosed)
	}
}

// beginTurn has the core follow a wall clock that was set.
func (n *Node) beginTurn() {
	ahead := n.shell.Clock.WallAhead()
	if ahead.Abs() < time.Second { // what is left of a sleep
		ahead = 0
	}
	n.shell.Mesh.Log().FollowClock(ahead)
}

// quickTurn takes a turn for a small read on the reader's own goroutine, if the loop is waiting. It reports whether it did. To
// wake the loop costs more than such a turn, and a message would pay for it at every hop.
func (n *Node) quickTurn(b *input) bool {
	if b.n >= readLittle/2 || b.end != "" || b.conn.handedOver.Load() > 0 {
		return false
	}
	return n.shell.Try(func(now time.Time) { n.take(now, b) })
}

// endTurn does what is due, and what the core asks for. It returns the time until the next deadline.
func (n *Node) endTurn() time.Duration {
	now := n.shell.Now()
	if d := n.shell.Mesh.Deadline(); !d.IsZero() && !d.After(now) {
		n.shell.Mesh.Advance(now)
	}
	if n.folder.TakeStored(now) {
		n.evidence.retention.nextLook = 0
	}
	n.sender.Publish()
	n.sender.Tend(now)
	n.perform()
	n.tendValues()
	n.tendTransient()
	n.sender.EndFlushes()
	n.folder.Fetch()
	n.noteEvicted()
	n.watchRetention(now)
	return n.untilDeadline()
}

func (n *Node) untilDeadline() time.Duration {
	wait := time.Hour
	if n.sender.Busy() {
		wait = outbox.RetryEvery
	}
	if d := n.shell.Mesh.Deadline(); !d.IsZero() {
		wait = min(wait, d.Sub(n.shell.Now()))
	}
	if at := n.folder.Deadline(); !at.IsZero() {
		wait = min(wait, at.Sub(n.shell.Now()))
	}
	if at := n.sender.Deadline(); !at.IsZero() {
		wait = min(wait, at.Sub(n.shell.Now()))
	}
	if at := n.subs.Deadline(); !at.IsZero() {
		wait = min(wait, at.Sub(n.shell.Now()))
	}
	return wait
}

// takeTurn takes b and what others have read.
func (n *Node) takeTurn(b *input) {
	for size := 0; ; {
		size += max(b.n, readLittle)
		b.conn.handedOver.Add(-1)
		n.take(n.shell.Now(), b)
		if size >= turnSize {
			return
		}
		select {
		case b = <-n.inbox:
		default:
			return
		}
	}
}

// take hands what was read to the core.
func (n *Node) take(now time.Time, b *input) {
	defer b.release()
	c := b.conn
	if b.end != "" {
		n.open--
	}
	if n.conns[c.id] != c {
		return // hung up meanwhile; its reader is draining
	}
	frames := c.frames(b)
	if !c.admits(frames) {
		n.turnAway(now, c)
		return
	}
	used, err := 0, n.checkKey(c, b, frames)
	if err != nil {
		n.shell.Mesh.Break(now, c.id, wire.ReasonKey)
	} else if used, err = n.shell.Mesh.Receive(now, c.id, frames, b.at); n.shell.Mesh.Forged() {
		n.renew(now, c)
	}
	if err != nil {
		n.logBroken(c, err)
		return
	}
	c.keep(frames[used:])
	if b.end == "" {
		return
	}
	delete(n.conns, c.id)
	c.flush(true)
	n.shell.Mesh.Closed(now, c.id, b.end)
}

// logBroken tells of a connection that was closed for what it sent.
func (n *Node) logBroken(c *conn, err error) {
	n.noteDetail(c.id, err)
	if err == keys.ErrOtherKey {
		n.nameStranger(remoteOf(c.net), false)
		return
	}
	n.shell.Warn("closed a connection for what it sent (`peer status` counts all by reason)", "addr", c.net.RemoteAddr().String(), "err", err)
}
