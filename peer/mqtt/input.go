package mqtt

import (
	"cmp"
	"context"
	"errors"
	"net"
	"sync/atomic"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/internal/sys/quickio"
	"hearsay/peer/mqtt/internal/refusal"
	"hearsay/peer/mqtt/internal/transport"
	"hearsay/peer/mqtt/internal/wait"
)

// input reads a client's packets from the socket, and enforces the keep-alive. It belongs to the client's reader goroutine.
type input struct {
	client   *client
	reader   packet.Reader
	socket   lookahead
	deadline time.Time   // when the current read times out; zero if it never does
	upload   *upload     // the current packet if it is large, and otherwise nil
	isOpen   bool        // The limits for CONNECT no longer apply.
	ended    atomic.Bool // The reader goroutine has stopped reading. Other goroutines may check this field.
}

func (in *input) init(c *client) {
	in.client = c
	in.socket = lookahead{socket: quickio.ReaderOf(c.socket.Conn), total: &c.server.aheadBytes}
	in.reader = packet.Reader{From: in, Limit: transport.MaxConnect, Large: largeConnect, Gather: in.gather}
}

// open replaces the size and time limits for CONNECT with those for an accepted connection.
func (in *input) open() {
	c := in.client
	in.isOpen = true
	in.reader.Version = c.version
	in.reader.Limit = c.server.gate.MaxPacket
	in.reader.Large = largePacket
	in.reader.Skips = c.foreignBridge.detected
	in.deadline = time.Time{}
	_ = c.socket.SetReadDeadline(in.deadline) // If this fails, Read fails too.
}

// gather reads the rest of a large packet. The packet is valid until the next one is read, or free
// is called.
func (in *input) gather(start []byte, size int) ([]byte, error) {
	c := in.client
	if in.isOpen {
		in.upload = c.server.uploads.begin(c, size, len(start))
		return in.upload.gather(c.ctx, start, size)
	}
	ctx, cancel := context.WithDeadline(c.ctx, in.deadline)
	defer cancel()
	in.upload = c.server.connects.begin(c, size, len(start))
	return in.upload.gather(ctx, start, size)
}

// free returns the shared memory of the last packet. Call it before a wait that only this client has.
func (in *input) free() {
	if in.upload != nil {
		in.upload.end()
		in.upload = nil
	}
}

// isUploading reports whether a client that has logged in is within a large packet.
func (in *input) isUploading() bool { return in.upload != nil && in.isOpen }

// patience returns how long the client may be silent within a large packet.
func (in *input) patience() time.Duration {
	return min(cmp.Or(in.client.keepAlive, transport.StallFor), transport.StallFor)
}

// Read implements io.Reader for the packet.Reader, which calls it only when no complete packet is buffered. Read first flushes the
// output, so the responses to several packets are written together.
func (in *input) Read(b []byte) (int, error) {
	c := in.client
	if c.filterCount.Load() > 0 {
		c.out.FlushAside()
	} else {
		c.out.Flush(transport.WriteSize)
	}
	switch {
	case in.isUploading():
		in.setDeadline(time.Now().Add(in.patience()))
	case c.keepAlive > 0:
		in.setDeadline(time.Now().Add(c.keepAlive))
	case in.isOpen && !in.deadline.IsZero():
		in.setDeadline(time.Time{})
	}
	if c.ctx.Err() != nil { // The new deadline may have undone interrupt.
		return 0, errBroken
	}
	n, err := in.socket.Read(b)
	c.server.counts.in.Bytes.Add(uint64(n))
	return n, err
}

// endsWithin waits for at most the given time, and reports whether the client's packets are followed by the end of the connection.
func (in *input) endsWithin(patience time.Duration) bool {
	_ = in.client.socket.SetReadDeadline(time.Time{}) // Undo an interrupt that came just after CONNECT. If this fails, Read fails too.
	return in.socket.endsWithin(patience)
}

// seesGoodbye reports whether the packets that were read ahead include a normal DISCONNECT.
func (in *input) seesGoodbye() bool {
	ahead := net.Buffers(append([][]byte{in.reader.Unread()}, in.socket.chunks...))
	r := packet.Reader{From: &ahead, Version: in.reader.Version, Limit: largePacket, Skips: true}
	var p packet.Packet
	for r.Read(&p) == nil {
		if p.Type == packet.Disconnect {
			return p.Reason == packet.Success
		}
	}
	return false
}

func (in *input) setDeadline(t time.Time) {
	in.deadline = t
	_ = in.client.socket.SetReadDeadline(t) // If this fails, Read fails too.
}

// interrupt ends the current read without closing the socket. Any goroutine may call it, once the connection must end.
func (in *input) interrupt() {
	_ = in.client.socket.SetReadDeadline(time.Unix(1, 0)) // If this fails, Read fails too.
}

// readFirst reads the first packet, and gives up at in.deadline. If that has passed during a pause of the process, the packet may
// be waiting in the socket, so it gets a little more time.
func (in *input) readFirst(p *packet.Packet) error {
	reading, stop := context.WithCancel(context.Background())
	ended := make(chan struct{})
	watchdog := time.AfterFunc(time.Until(in.deadline), func() {
		defer close(ended)
		if !in.client.server.pauseDetector.wasPaused() || wait.Sleep(reading, pausedAfter) {
			in.interrupt()
		}
	})
	err := in.read(p)
	stop()
	if !watchdog.Stop() {
		<-ended
	}
	return err
}

// read reads one packet. The error is a refusal, or errBroken.
func (in *input) read(p *packet.Packet) error {
	c := in.client
	in.free()
	err := in.reader.Read(p)
	if err == nil {
		if in.isOpen && p.Type != packet.Publish {
			in.free() // Only a payload points into the packet.
		}
		c.server.counts.in.Packets.Add(1)
		return nil
	}
	return in.explain(err)
}

// explain turns the error of a read into a refusal, or errBroken.
func (in *input) explain(err error) error {
	c := in.client
	if bad, ok := errors.AsType[*packet.Error](err); ok {
		if bad.Reason == packet.TooLarge && c.accepted.Load() {
			return tooLarge(bad.Text)
		}
		return refusal.Of(err)
	}
	switch deadline := in.deadline; {
	case deadline.IsZero() || time.Now().Before(deadline):
		return errBroken
	case in.isUploading():
		return refusal.New(refusal.CauseStalled, packet.KeepAliveTimeout, "the client has stopped in the middle of a large packet: check its network")
	case c.accepted.Load():
		return refusal.New(refusal.CauseKeepAlive, packet.KeepAliveTimeout, "the client has been silent for %v, one and a half times its keep-alive", c.keepAlive)
	}
	return refusal.New(refusal.CauseSlowConnect, 0, "CONNECT has not arrived within %v: is this an MQTT client, and does it use the right transport?", transport.ConnectWithin)
}
