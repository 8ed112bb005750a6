package transport

import (
	"time"

	"hearsay/internal/core/wire"
	"hearsay/peer/keys"
)

// Inbox delivers the inputs that were too large for a quick turn, or that arrived while the event loop was busy. The loop
// passes each one to Take.
func (l *Links) Inbox() <-chan *Input { return l.inbox }

// turnSize is how many bytes of input one turn processes before it performs their effects. It is large enough that a busy loop
// writes in large batches. It is small enough that a message is not delayed by later messages. Each read counts as at least
// smallRead bytes.
const turnSize = readSize

// quickTurn processes a small input on the reader goroutine if the event loop is idle, and reports whether it did. Waking the
// loop costs more than such a turn, and would add latency to a message at every hop.
func (l *Links) quickTurn(b *Input) bool {
	if b.n >= smallRead/2 || b.end != "" || b.conn.handedOver.Load() > 0 {
		return false
	}
	return l.shell.Try(func(now time.Time) { l.take(now, b) })
}

// Take processes b, and then further waiting inputs up to a total of turnSize bytes.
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

// take passes one input to the core.
func (l *Links) take(now time.Time, b *Input) {
	defer b.release()
	c := b.conn
	if b.end != "" {
		l.openConns--
	}
	if l.conns[c.id] != c {
		return // the connection is closing, and its reader is draining it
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

// logBroken reports a connection that was closed because it sent invalid data.
func (l *Links) logBroken(c *conn, err error) {
	l.observer.ConnFailed(c.id, err)
	if err == keys.ErrOtherKey {
		l.observer.MetOtherKey(remoteOf(c.net))
		return
	}
	l.shell.Warn("closed a connection for what it sent (`hearsay status` counts all by reason)", "addr", c.net.RemoteAddr().String(), "err", err)
}

// turnAway closes a connection without an answer, as if the network had lost its first frame.
func (l *Links) turnAway(now time.Time, c *conn) {
	delete(l.conns, c.id)
	c.flush(true)
	l.shell.Mesh.Closed(now, c.id, wire.ReasonTimeout)
}

// renew begins a new epoch, because frames on c have shown that another peer impersonates this one.
func (l *Links) renew(now time.Time, c *conn) {
	remedy := "a key keeps strangers out (`hearsay keygen`)"
	if l.cfg.Keys != nil {
		remedy = "it has a key of this mesh: give a new one to all others"
	}
	l.shell.Warn("a peer publishes under this peer's identity, and some of this one's messages may not get through; "+remedy, "heard_from", c.name, "addr", c.net.RemoteAddr().String())
	l.cfg.Renew(now)
}
