package node

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"time"

	"hearsay/peer/discovery"
	"hearsay/peer/node/internal/shell"
	"hearsay/peer/overlay"
	"hearsay/peer/wire"
)

const (
	// dialFor is how long a dial may take. On a LAN an answer takes a millisecond; a lost SYN is sent
	// again after one second (RFC 6298 section 2), so that twice that gives it a second chance.
	dialFor = 2 * time.Second
	// resolveFor is how long a look-up of the join list may take at first: a silent name must not hold up the others.
	resolveFor = 2 * time.Second
	// resolveSlowlyFor is the limit after a look-up that took so long. It outlasts the system's own failover, which waits
	// five seconds for each of three name servers.
	resolveSlowlyFor = 20 * time.Second
	// linkLines is how many links are logged in shell.ComplainEvery: a peer that starts among others, or loses many, changes some dozens.
	linkLines = 128
)

// perform does what the core asks for. It never blocks. Telling the core that a link is full or closed may make it
// ask for more, so it goes on until nothing is left; what is left to send is left for the next turn.
func (n *Node) perform() {
	for again := true; again; {
		e := n.shell.Mesh.Effects()
		n.noteEvents(e.Events)
		for i := range e.Overlay {
			n.performOverlay(&e.Overlay[i])
		}
		for _, d := range e.Datagrams {
			n.sendDatagram(d.Data, d.To)
		}
		for i := range e.Broadcast.Sends {
			s := &e.Broadcast.Sends[i]
			n.send(s.Conn, s.Frames)
		}
		n.observe(e)
		n.noteKeyed(e.Events)
		n.changes.observe(e.Events)
		n.watch.happened(n.shell.Mesh, e)
		again = len(e.Overlay)+len(e.Datagrams)+len(e.Events)+len(e.Announced) > 0
		n.shell.Mesh.Done()
		again = n.flush() || again
	}
	n.folder.Save()
	n.fillAll()
}

func (n *Node) performOverlay(e *overlay.Effect) {
	switch e.Action {
	case overlay.Dial:
		n.dial(e.Conn, e.Addr)
	case overlay.Send:
		n.send(e.Conn, e.Frame)
	case overlay.Hangup:
		n.finish(e.Conn)
	case overlay.Up:
		if c := n.conns[e.Conn]; c != nil {
			c.name = e.Link.Name
		}
		n.linked()
		n.folder.CompareWindow(e)
		n.watch.linked(e)
		n.logLink(e)
	case overlay.Down:
		n.unlinked()
		n.changes.linkEnded(time.Now(), e)
		n.watch.linked(e)
		n.logLink(e)
		n.noteLoss(e)
		n.noteEviction(e)
		if e.Reason == wire.ReasonKey && n.cfg.Keys != nil {
			n.nameStranger(e.Link.Addr, true)
		}
	case overlay.Resolve:
		n.resolve()
	}
}

// logLink tells of a link that came up or went down. A stranger can link and leave as often as it likes.
func (n *Node) logLink(e *overlay.Effect) {
	ok, left := n.links.Take(time.Now(), linkLines)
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
	n.shell.Log.InfoContext(InTrace(context.Background(), e.Link.Context), what, args...)
}

// send queues frame for the end of the turn.
func (n *Node) send(id wire.Conn, frame []byte) {
	c := n.conns[id]
	if c == nil {
		return // it ended in this very turn
	}
	c.outbox.push(frame)
	if !c.dirty {
		c.dirty = true
		n.dirty = append(n.dirty, c)
	}
}

// hangup closes a connection after what was sent on it, or gives up a dial.
func (n *Node) hangup(id wire.Conn) {
	if cancel := n.dialling[id]; cancel != nil {
		delete(n.dialling, id)
		cancel()
	}
	c := n.conns[id]
	if c == nil {
		return
	}
	delete(n.conns, id)
	c.hungup = true
	c.abrupt = n.open > maxConns/2 // strangers must not use them all up by being slow to leave
	if !c.dirty {
		c.dirty = true
		n.dirty = append(n.dirty, c)
	}
}

// flush hands every link what this turn has for it, once. It reports whether a link ended.
func (n *Node) flush() (ended bool) {
	for i, c := range n.dirty {
		n.dirty[i] = nil
		c.dirty = false
		queued := c.flush(c.hungup)
		if c.hungup {
			continue
		}
		if queued > hardMark {
			delete(n.conns, c.id)
			c.net.Close()
			n.rejected[wire.ReasonSlow]++
			n.shell.Mesh.Closed(n.shell.Now(), c.id, wire.ReasonSlow)
			ended = true
			continue
		}
		if !c.full && queued > highMark {
			c.full = true
			n.shell.Mesh.Full(n.shell.Now(), c.id, true)
		}
	}
	n.dirty = n.dirty[:0]
	return ended
}

// drained is called by a writer whose queue has fallen below the low mark.
func (n *Node) drained(c *conn) {
	n.shell.Tell(func(now time.Time) {
		if c.full && n.conns[c.id] == c {
			c.full = false
			n.shell.Mesh.Full(now, c.id, false)
		}
	})
}

// dial opens a connection on a goroutine of its own; the overlay bounds how many.
func (n *Node) dial(id wire.Conn, addr netip.AddrPort) {
	ctx, cancel := context.WithTimeout(n.dials, dialFor)
	n.dialling[id] = cancel
	n.shell.Go(func() {
		defer cancel()
		c, err := n.network.Dial(ctx, addr)
		told := n.shell.Call(context.Background(), func(now time.Time) {
			if n.dialling[id] == nil {
				if err == nil {
					c.Close()
				}
				return // the core has given it up
			}
			delete(n.dialling, id)
			if err != nil {
				n.shell.Log.Debug("dial failed", "addr", addr.String(), "err", err)
				n.noteDialError(id, err)
				n.shell.Mesh.Closed(now, id, dialReason(err))
				return
			}
			n.adopt(id, n.cfg.Keys.Client(c))
			n.shell.Mesh.Opened(now, id, remoteOf(c))
		})
		if told != nil && err == nil {
			c.Close()
		}
	})
}

// dialReason tells a peer that is not there from one that cannot be reached.
func dialReason(err error) wire.Reason {
	if connectionRefused(err) {
		return wire.ReasonRefused
	}
	return wire.ReasonUnreached
}

// adopt starts the goroutines of a connection.
func (n *Node) adopt(id wire.Conn, nc net.Conn) {
	c := newConn(id, nc)
	n.conns[id] = c
	n.open++
	n.shell.Go(func() { c.read(n.quickTurn, n.folder.Brake(), n.inbox, n.shell.Clock, n.shell.Done()) })
	n.shell.Go(func() { c.write(n.drained) })
}

// accept takes what dials us.
func (n *Node) accept() {
	pause := time.Millisecond
	for {
		nc, err := n.listener.Accept()
		if err != nil {
			if errors.Is(err, net.ErrClosed) {
				return
			}
			// Out of file descriptors, most likely: others may free some.
			n.shell.Tell(func(time.Time) { n.shell.Warn("no connection can be accepted; will go on trying", "err", err) })
			select {
			case <-time.After(pause):
				pause = min(2*pause, time.Second)
				continue
			case <-n.shell.Done():
				return
			}
		}
		pause = time.Millisecond
		told := n.shell.Call(context.Background(), func(now time.Time) {
			if n.open >= maxConns {
				n.rejected[wire.ReasonBusy]++
				nc.Close()
				return
			}
			remote := remoteOf(nc)
			id := n.shell.Mesh.Accepted(now, remote)
			n.adopt(id, n.cfg.Keys.Server(nc))
			n.conns[id].gate, _ = nc.(gate)
		})
		if told != nil {
			nc.Close()
		}
	}
}

func remoteOf(c net.Conn) netip.AddrPort {
	a, err := netip.ParseAddrPort(c.RemoteAddr().String())
	if err != nil {
		return netip.AddrPort{}
	}
	return netip.AddrPortFrom(a.Addr().Unmap(), a.Port())
}

// resolve looks the join list up, on a goroutine of its own, one at a time.
func (n *Node) resolve() {
	if n.resolving {
		return
	}
	n.resolving = true
	limit := resolveFor
	if n.slowDNS {
		limit = resolveSlowlyFor
	}
	n.shell.Go(func() {
		begun := time.Now()
		ctx, cancel := context.WithTimeout(n.dials, limit)
		defer cancel()
		addrs, err := n.network.Resolve(ctx, n.cfg.Join)
		slow := time.Since(begun) >= resolveFor
		n.shell.Tell(func(now time.Time) {
			n.resolving = false
			n.slowDNS = slow
			if len(addrs) == discovery.MaxResolved {
				n.joinFull++
			}
			if err != nil {
				n.shell.Warn("--join: not all names can be resolved; will go on trying", "err", err)
			}
			n.evidence.solitude.Resolved(err)
			n.shell.Mesh.Joined(now, addrs)
			if slow && limit == resolveFor {
				n.resolve()
			}
		})
	})
}
