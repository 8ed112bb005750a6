package transport

import (
	"time"

	"hearsay/peer/keys"
	"hearsay/peer/wire"
)

// Inbox has the inputs that are too large for a quick turn, or found the loop busy. The loop passes each to Take.
func (l *Links) Inbox() <-chan *Input { return l.inbox }

// turnSize is how many bytes one turn takes before it performs what they ask for: enough that a busy loop writes
// large pieces, few enough that a message is not held up by those behind it. A read counts as smallRead at least.
const turnSize = readSize

// quickTurn takes a turn for a small read on the reader's own goroutine, if the loop is waiting. It reports whether it did. To
// wake the loop costs more than such a turn, and a message would pay for it at every hop.
func (l *Links) quickTurn(b *Input) bool {
	if b.n >= smallRead/2 || b.end != "" || b.conn.handedOver.Load() > 0 {
		return false
	}
	return l.shell.Try(func(now time.Time) { l.take(now, b) })
}

// Take takes b and what others have read.
func (l *Links) Take(b *Input) {
	for size := 0; ; {
		size += max(b.n, smallRead)
		b.conn.handedOver.Add(-1)
		l.take(l.shell.Now(), b)
		if size >= turnSize {
			return
		}
		select {
		case b = <-l.inbox:
		default:
			return
		}
	}
}

// take hands what was read to the core.
func (l *Links) take(now time.Time, b *Input) {
	defer b.release()
	c := b.conn
	if b.end != "" {
		l.openConns--
	}
	if l.conns[c.id] != c {
		return // hung up meanwhile; its reader is draining
	}
	frames := c.frames(b)
	if !c.admits(frames) {
		l.turnAway(now, c)
		return
	}
	used, err := 0, l.checkKey(c, b, frames)
	if err != nil {
		l.shell.Mesh.Break(now, c.id, wire.ReasonKey)
	} else if used, err = l.shell.Mesh.Receive(now, c.id, frames, b.at); l.shell.Mesh.Forged() {
		l.renew(now, c)
	}
	if err != nil {
		l.logBroken(c, err)
		return
	}
	for _, s := range b.samples {
		l.shell.Mesh.Measure(now, c.id, s.Bytes, s.Waited)
	}
	if len(b.samples) == 0 && len(frames) > b.n && used < len(frames) {
		l.shell.Mesh.Measure(now, c.id, b.n, b.waited)
	}
	c.keep(frames[used:])
	if b.end == "" {
		return
	}
	delete(l.conns, c.id)
	c.flush(true)
	l.shell.Mesh.Closed(now, c.id, b.end)
}

// logBroken tells of a connection that was closed for what it sent.
func (l *Links) logBroken(c *conn, err error) {
	l.observer.ConnFailed(c.id, err)
	if err == keys.ErrOtherKey {
		l.observer.MetOtherKey(remoteOf(c.net))
		return
	}
	l.shell.Warn("closed a connection for what it sent (`peer status` counts all by reason)", "addr", c.net.RemoteAddr().String(), "err", err)
}

// turnAway closes a connection without an answer, as if the network had lost its first frame.
func (l *Links) turnAway(now time.Time, c *conn) {
	delete(l.conns, c.id)
	c.flush(true)
	l.shell.Mesh.Closed(now, c.id, wire.ReasonTimeout)
}

// renew begins a new epoch, since somebody speaks in this peer's name, as c has shown.
func (l *Links) renew(now time.Time, c *conn) {
	remedy := "a key keeps strangers out (`peer keygen`)"
	if l.cfg.Keys != nil {
		remedy = "it has a key of this mesh: give a new one to all others"
	}
	l.shell.Warn("a peer speaks in this one's name, and some of this one's messages may not get through; "+remedy, "heard_from", c.name, "addr", c.net.RemoteAddr().String())
	l.cfg.Renew(now)
}
