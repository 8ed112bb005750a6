package transport

import (
	"net"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/peer/internal/sys/quickio"
	"hearsay/peer/keys"
)

// The event loop writes small amounts to a keyed TCP connection itself, as it does to a plain one.
//
// Invariant: while the writer goroutine is idle, the socket beneath TLS is in non-blocking mode, so
// no goroutine waits for it with a lock of TLS held. That begins after the writer's first batch,
// which has waited for the handshake.

// burstGap is the time within which a second flush counts as part of a burst. The writer goroutine
// then takes over, and puts the frames of several turns into one record. If the loop wrote each turn's
// frames itself, a burst of MQTT's retained messages would take two thirds longer.
const burstGap = 100 * time.Microsecond

// newKeyedConn returns a connection on which secure has put TLS.
func newKeyedConn(id wire.Conn, socket net.Conn, secure func(net.Conn) net.Conn) *conn {
	tcp, ok := socket.(*net.TCPConn)
	if !ok {
		return newConn(id, secure(socket))
	}
	underlay := quickio.NewUnderlay(tcp)
	c := newConn(id, secure(underlay))
	c.underlay = underlay
	return c
}

// noteFlush must precede each flush of a keyed TCP connection.
func (c *conn) noteFlush(now time.Time) {
	c.inBurst = now.Sub(c.flushedAt) < burstGap
	c.flushedAt = now
}

// encryptQuickly writes c.joined, which holds the unflushed frames, without blocking. The writer
// goroutine must be idle. Whatever is left for it to do remains in c.unflushed.
func (c *conn) encryptQuickly() {
	if c.inBurst || !c.underlay.Nonblocking() {
		return
	}
	if _, err := c.net.Write(c.joined); err != nil {
		return // TLS returns the same error to the writer goroutine, which closes the connection.
	}
	c.unflushed.reset()
	c.unflushed.countEncrypted(c.underlay.Unsent())
}

// encryptAll writes what encryptQuickly has left in the underlay, and then a batch of frames. Only
// the writer goroutine calls it.
func (c *conn) encryptAll(batch net.Buffers) error {
	if err := c.underlay.Block(); err != nil {
		return err
	}
	if err := keys.WriteAll(c.net, batch); err != nil {
		return err
	}
	c.underlay.Unblock()
	return nil
}
