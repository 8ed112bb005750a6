package node

import (
	"time"

	"hearsay/internal/outbox"
	"hearsay/peer/keys"
	"hearsay/peer/mesh"
	"hearsay/peer/wire"
)

const (
	// turnSize is how many bytes one turn takes before it performs what they ask for: enough that a busy loop writes
	// large pieces, few enough that a message is not held up by those behind it. A read counts as readLittle at least.
	turnSize = readSize
	// turnCalls is how many calls it takes.
	turnCalls = 16
)

// loop owns n.mesh, n.conns and n.dialling. A turn takes what has come, lets the core think, and does what it asks for. While
// the loop waits, it lends all that to a reader: see quickTurn.
func (n *Node) loop() {
	defer n.timer.Stop()
	leave := n.leave
	var patience <-chan time.Time
	n.endTurn()
	for {
		var b *input
		var call func(time.Time)
		n.turn.Unlock()
		select {
		case <-leave:
			leave = nil
		case <-patience:
			n.turn.Lock()
			n.part()
			return
		case b = <-n.inbox:
		case call = <-n.calls:
		case <-n.outgoing.ready:
		case <-n.timer.C:
		}
		n.turn.Lock()
		n.checkClock()
		switch {
		case b != nil:
			n.takeTurn(b)
		case call != nil:
			call(n.clock.now())
			n.callMore()
		case leave == nil && !n.leaving:
			n.leaving = true
			patience = time.After(mesh.LeaveFor)
			n.releaseTokens()
			n.outgoing.close()
			n.mesh.Leaving(n.clock.now())
		}
		n.endTurn()
		if n.leaving && n.outgoing.HandedOn() {
			n.part()
			return
		}
	}
}

// quickTurn takes a turn for a small read on the reader's own goroutine, if the loop is waiting. It reports whether it did. To
// wake the loop costs more than such a turn, and a message would pay for it at every hop.
func (n *Node) quickTurn(b *input) bool {
	if b.n >= readLittle/2 || b.end != "" || b.conn.handedOver.Load() > 0 || !n.turn.TryLock() {
		return false
	}
	defer n.turn.Unlock()
	if n.leaving { // only the loop can end
		return false
	}
	n.checkClock()
	n.take(b)
	n.endTurn()
	return true
}

// endTurn does what is due, and what the core asks for.
func (n *Node) endTurn() {
	now := n.clock.now()
	if d := n.mesh.Deadline(); !d.IsZero() && !d.After(now) {
		n.mesh.Advance(now)
	}
	n.takeStored(now)
	n.outgoing.publish()
	n.outgoing.Tend(now)
	n.perform()
	n.tendValues()
	n.tendTransient()
	n.outgoing.EndFlushes()
	n.fetch()
	n.noteEvicted()
	n.watchRetention(now)
	n.timer.Reset(n.untilDeadline())
}

func (n *Node) untilDeadline() time.Duration {
	wait := time.Hour
	if n.outgoing.Busy() {
		wait = outbox.RetryEvery
	}
	if d := n.mesh.Deadline(); !d.IsZero() {
		wait = min(wait, d.Sub(n.clock.now()))
	}
	if s := n.store; s != nil && !s.valuesDue.IsZero() {
		wait = min(wait, s.valuesDue.Sub(n.clock.now()))
	}
	if at := n.outgoing.Deadline(); !at.IsZero() {
		wait = min(wait, at.Sub(n.clock.now()))
	}
	if at := n.subs.Deadline(); !at.IsZero() {
		wait = min(wait, at.Sub(n.clock.now()))
	}
	// Not 0: a timer that is due when it is set crashes the race detector in a synctest bubble (Go 1.26).
	return max(time.Nanosecond, wait)
}

// takeTurn takes b and what others have read.
func (n *Node) takeTurn(b *input) {
	for size := 0; ; {
		size += max(b.n, readLittle)
		b.conn.handedOver.Add(-1)
		n.take(b)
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

func (n *Node) callMore() {
	for range turnCalls - 1 {
		select {
		case f := <-n.calls:
			f(n.clock.now())
		default:
			return
		}
	}
}

// take hands what was read to the core.
func (n *Node) take(b *input) {
	defer b.release()
	c := b.conn
	if b.end != "" {
		n.open--
	}
	if n.conns[c.id] != c {
		return // hung up meanwhile; its reader is draining
	}
	now := n.clock.now()
	frames := c.frames(b)
	if !c.admits(frames) {
		n.turnAway(now, c)
		return
	}
	used, err := 0, n.checkKey(c, b, frames)
	if err != nil {
		n.mesh.Break(now, c.id, wire.ReasonKey)
	} else if used, err = n.mesh.Receive(now, c.id, frames, b.at); n.mesh.Forged() {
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
	n.mesh.Closed(now, c.id, b.end)
}

// logBroken tells of a connection that was closed for what it sent.
func (n *Node) logBroken(c *conn, err error) {
	n.noteDetail(c.id, err)
	if err == keys.ErrOtherKey {
		n.nameStranger(remoteOf(c.net), false)
		return
	}
	n.warn("closed a connection for what it sent (`peer status` counts all by reason)", "addr", c.net.RemoteAddr().String(), "err", err)
}
