package transport

import (
	"net/netip"
	"time"

	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/wire"
)

// Perform carries out an action that the membership protocol (package overlay) has requested, such as a dial or a send.
func (l *Links) Perform(e *overlay.Effect) {
	switch e.Action {
	case overlay.Dial:
		l.dial(e.Conn, e.Addr)
	case overlay.Send:
		l.Send(e.Conn, e.Frame)
	case overlay.Hangup:
		l.finish(e.Conn)
	case overlay.Up:
		if c := l.conns[e.Conn]; c != nil {
			c.name = e.Link.Name
		}
	case overlay.Resolve:
		l.resolver.resolve()
	}
}

// SendDatagram sends an announcement to the address to, or to the multicast group if to is invalid.
func (l *Links) SendDatagram(data []byte, to netip.AddrPort) { l.announcer.send(data, to) }

// Send queues frame on the connection id. Flush sends it at the end of this iteration of the event loop.
func (l *Links) Send(id wire.Conn, frame []byte) {
	c := l.conns[id]
	if c == nil {
		return // the connection ended earlier in this turn
	}
	c.unflushed.push(frame)
	if !c.dirty {
		c.dirty = true
		l.dirty = append(l.dirty, c)
	}
}

// hangup closes a connection after its queued frames are written, or cancels a dial.
func (l *Links) hangup(id wire.Conn) {
	if cancel := l.dialling[id]; cancel != nil {
		delete(l.dialling, id)
		cancel()
	}
	c := l.conns[id]
	if c == nil {
		return
	}
	delete(l.conns, id)
	c.hungUp = true
	// If many connections are open, close this one without draining it, so that closing connections cannot use up maxConns.
	c.abrupt = l.openConns > maxConns/2
	if !c.dirty {
		c.dirty = true
		l.dirty = append(l.dirty, c)
	}
}

// Flush sends the frames that Send has queued, in one batch per connection.
// It reports whether it closed a link because the link's queue was too long.
func (l *Links) Flush() (ended bool) {
	for i, c := range l.dirty {
		l.dirty[i] = nil
		c.dirty = false
		if c.underlay != nil {
			c.noteFlush(l.shell.Now())
		}
		queued := c.flush(c.hungUp)
		if c.hungUp {
			continue
		}
		if queued > hardMark {
			delete(l.conns, c.id)
			_ = c.net.Close()
			l.closed[wire.ReasonSlow]++
			l.shell.Mesh.Closed(l.shell.Now(), c.id, wire.ReasonSlow)
			ended = true
			continue
		}
		if !c.full && queued > highMark {
			c.full = true
			l.shell.Mesh.Full(l.shell.Now(), c.id, true)
		}
	}
	l.dirty = l.dirty[:0]
	return ended
}

// drained tells the protocol core that c can take more data. The writer goroutine calls it when its queue has shrunk to lowMark.
func (l *Links) drained(c *conn) {
	l.shell.Tell(func(now time.Time) {
		if c.full && l.conns[c.id] == c {
			c.full = false
			l.shell.Mesh.Full(now, c.id, false)
		}
	})
}
