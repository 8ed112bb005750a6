package mqtt

import (
	"sync"
	"time"
)

// While a peer is paused, its kernel still accepts connections. Their clients give up, and connect to another peer. When this one
// goes on, such a CONNECT would take the client ID from the living connection.

const (
	// pausedAfter without a tick, the server counts as paused, and for so long again.
	pausedAfter = tick * 3 / 2
	// hangUpWithin is how long CONNECT then waits to see whether its client has gone.
	hangUpWithin = 100 * time.Millisecond
)

// pauseDetector notices pauses.
type pauseDetector struct {
	mu            sync.Mutex
	last, resumed time.Time
}

// beat reports whether the server has just been paused. Each tick calls it.
func (p *pauseDetector) beat() (paused bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	if !p.last.IsZero() && now.Sub(p.last) > pausedAfter {
		p.resumed = now
	}
	p.last = now
	return now.Sub(p.resumed) < pausedAfter
}

// isAbandoned reports whether a client has sent only CONNECT to a paused server, and hung up. The other transports cannot get so far.
func (in *input) isAbandoned() bool {
	c := in.client
	if c.socket.transport != overTCP || !c.server.pauseDetector.beat() {
		return false
	}
	_ = c.socket.SetReadDeadline(time.Now().Add(hangUpWithin)) // it fails only if Read does
	return isHangUp(in.reader.Peek())
}
