package transport

import (
	"net/netip"
	"time"

	"hearsay/peer/overlay"
	"hearsay/peer/wire"
)

// Perform does what an effect of the overlay asks of the network.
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

// SendDatagram sends an announcement to one address, or without a valid one to the group.
func (l *Links) SendDatagram(data []byte, to netip.AddrPort) { l.announcer.send(data, to) }

// Send queues frame for the end of the turn.
func (l *Links) Send(id wire.Conn, frame []byte) {
	c := l.conns[id]
	if c == nil {
		return // it ended in this very turn
	}
	c.unflushed.push(frame)
	if !c.dirty {
		c.dirty = true
		l.dirty = append(l.dirty, c)
	}
}

// hangup closes a connection after what was sent on it, or gives up a dial.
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
	c.abrupt = l.openConns > maxConns/2 // strangers must not use them all up by being slow to leave
	if !c.dirty {
		c.dirty = true
		l.dirty = append(l.dirty, c)
	}
}

// Flush hands every link what this turn has for it, once. It reports whether a link ended.
func (l *Links) Flush() (ended bool) {
	for i, c := range l.dirty {
		l.dirty[i] = nil
		c.dirty = false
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

// drained is called by a writer whose queue has fallen below the low mark.
func (l *Links) drained(c *conn) {
	l.shell.Tell(func(now time.Time) {
		if c.full && l.conns[c.id] == c {
			c.full = false
			l.shell.Mesh.Full(now, c.id, false)
		}
	})
}
