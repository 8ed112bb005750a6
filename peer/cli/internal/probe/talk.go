package probe

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/wire"
)

const (
	// dialFor is the dial timeout. It allows one retransmission of a lost SYN, which TCP sends after one second.
	dialFor = 2 * time.Second
	// handshakeFor is the handshake timeout. It is slightly longer than the timeout that peers use with each other.
	handshakeFor = 2500 * time.Millisecond
	// remoteTimeoutAfter tells apart two reasons why the remote side may close a connection during
	// the handshake. If it closes sooner than this, it has rejected us. If it closes later, it has
	// timed out waiting for our data, which happens after two seconds.
	remoteTimeoutAfter = 1500 * time.Millisecond
	// maxRest limits how many bytes the doctor reads after a handshake. A peer's answers are
	// far shorter.
	maxRest = 1 << 20
	// winsockRefused is WSAECONNREFUSED. On Windows, no socket returns syscall.ECONNREFUSED.
	winsockRefused = syscall.Errno(10061)
)

// A talk is one of the doctor's test connections to or from a peer. It has a deadline, and is
// closed when its context ends.
type talk struct {
	conn   net.Conn
	in     *bufio.Reader
	unhook func() bool
}

func newTalk(ctx context.Context, conn net.Conn, within time.Duration) *talk {
	t := &talk{conn: conn, in: bufio.NewReaderSize(conn, wire.MaxLine)}
	t.unhook = context.AfterFunc(ctx, func() { _ = conn.Close() })
	t.allow(within)
	return t
}

// allow sets the connection's deadline. That fails only if the connection is closed, which the next read reports.
func (t *talk) allow(d time.Duration) { _ = t.conn.SetDeadline(time.Now().Add(d)) }

// write sends frames in a single write. If the write fails, the next read reports the cause.
func (t *talk) write(frames []byte) { _, _ = t.conn.Write(frames) }

func (t *talk) close() {
	t.unhook()
	_ = t.conn.Close()
}

// read returns the next frame, or the reason why no frame could be read.
func (t *talk) read() (wire.Frame, wire.Reason) {
	var f wire.Frame
	line, err := t.in.ReadSlice('\n')
	if err == nil {
		_, err = wire.Decode(line, &f)
	}
	refusal, refused := errors.AsType[*wire.Error](err)
	switch {
	case err == nil:
		return f, ""
	case refused:
		return f, doctor.Refine(refusal.Reason, refusal.Detail)
	case len(line) > 0 && !errors.Is(err, io.EOF), errors.Is(err, bufio.ErrBufferFull):
		return f, wire.ReasonLine
	case errors.Is(err, os.ErrDeadlineExceeded):
		return f, wire.ReasonHandshake
	}
	return f, wire.ReasonEOF
}

// readHello returns the remote peer's HELLO frame, or the reason why none was received.
func (t *talk) readHello() (*wire.Hello, wire.Reason) {
	f, reason := t.read()
	switch {
	case reason != "":
		return nil, reason
	case f.Verb == wire.VerbClose:
		return nil, f.Control.(*wire.Close).Reason
	case f.Verb != wire.VerbHello:
		return nil, wire.ReasonFrame
	}
	return f.Control.(*wire.Hello), ""
}

// rest reads until the remote peer closes the connection. It returns the data, and whether the deadline passed first.
func (t *talk) rest() (data []byte, late bool) {
	data, err := io.ReadAll(io.LimitReader(t.in, maxRest))
	return data, errors.Is(err, os.ErrDeadlineExceeded)
}

// dial connects from the source address that a peer would use.
func (r *run) dial(ctx context.Context, to netip.AddrPort, within time.Duration) (net.Conn, error) {
	d := net.Dialer{Timeout: within, KeepAlive: -1}
	if slices.ContainsFunc(r.own, func(p netip.Prefix) bool { return p.Contains(r.source) && p.Contains(to.Addr()) }) {
		d.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(r.source, 0))
	}
	return d.DialContext(ctx, "tcp", to.String())
}

// dialFailure returns the reason why a TCP dial failed.
func dialFailure(err error) (reason wire.Reason, detail string) {
	errno, known := errors.AsType[syscall.Errno](err)
	switch {
	case !known:
		return wire.ReasonUnreached, ""
	case errno == syscall.ECONNREFUSED || errno == winsockRefused:
		return wire.ReasonRefused, ""
	}
	return wire.ReasonUnreached, errno.Error()
}

// greet dials a peer and sends frames, of which the first is a HELLO. If the peer answers with HELLO, greet returns the
// connection, which the caller must close. Otherwise it stores the reason in p and returns nil.
func (r *run) greet(ctx context.Context, p *doctor.Peer, frames []byte) (*talk, *wire.Hello) {
	begun := time.Now()
	conn, err := r.dial(ctx, p.Addr, dialFor)
	if err != nil {
		p.Reason, p.Detail = dialFailure(err)
		return nil, nil
	}
	p.Connect = time.Since(begun)
	t := newTalk(ctx, r.cfg.Keys.Client(conn), handshakeFor)
	t.write(frames)
	hello, reason := t.readHello()
	if reason == wire.ReasonEOF && time.Since(begun)-p.Connect > remoteTimeoutAfter {
		reason = wire.ReasonHandshake
	}
	if hello == nil {
		p.Reason = reason
		t.close()
		return nil, nil
	}
	return t, hello
}

func (r *run) hello(purpose wire.Purpose, port uint16, slots wire.Slots) []byte {
	return wire.AppendHello(nil, wire.Hello{Version: wire.Version, ID: r.id, Name: doctor.Caller, Port: port, Slots: slots, Purpose: purpose})
}
