package mqtt

import (
	"sync"
	"time"

	"hearsay/peer/mqtt/internal/transport"
	"hearsay/peer/mqtt/internal/wait"
)

// While a peer is paused, its kernel still accepts connections. Those clients time out, and connect to another peer. When the paused
// peer resumes, it must ignore their stale CONNECT packets, which would take over the clients' live connections.

const (
	// pausedAfter is the gap between two ticks from which the server concludes that its process was paused.
	// After it resumes, the server counts as recently paused for the same duration.
	pausedAfter = wait.Tick * 3 / 2
	// hangUpWithin is how long a recently paused server waits after CONNECT to see whether the client has closed the connection.
	hangUpWithin = 100 * time.Millisecond
)

// pauseDetector detects that the process was paused, from a gap between ticks.
type pauseDetector struct {
	mu            sync.Mutex
	last, resumed time.Time
}

// beat records that the server is running, and reports whether it was recently paused. Each tick calls it.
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

// isAbandoned reports whether the client sent CONNECT while the server was paused, and then closed the connection. Only plain TCP
// needs this check. With TLS or WebSocket, a client cannot send CONNECT before the server has answered the handshake.
func (in *input) isAbandoned() bool {
	c := in.client
	if c.socket.transport != transport.OverTCP || !c.server.pauseDetector.beat() {
		return false
	}
	_ = c.socket.SetReadDeadline(time.Now().Add(hangUpWithin)) // If this fails, Read fails too.
	return transport.IsHangUp(in.reader.Peek())
}
