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

	"hearsay/peer/internal/doctor"
	"hearsay/peer/wire"
)

const (
	// dialFor gives a lost SYN, which is sent again after one second, a second chance.
	dialFor = 2 * time.Second
	// handshakeFor is a little more than peers wait for each other.
	handshakeFor = 2500 * time.Millisecond
	// gaveUpAfter tells a far side that hangs up at once from one that has waited for us in vain. A TLS handshake that
	// sticks ends after two seconds, at whichever side is first.
	gaveUpAfter = 1500 * time.Millisecond
	// maxRest bounds what is read after a handshake. A link of an older peer begins with its marks.
	maxRest = 1 << 20
	// winsockRefused is WSAECONNREFUSED. On Windows, no socket returns syscall.ECONNREFUSED.
	winsockRefused = syscall.Errno(10061)
)

// A talk is one connection with a deadline.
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

// allow sets the deadline. If that fails, the connection is closed, and the next read says so.
func (t *talk) allow(d time.Duration) { _ = t.conn.SetDeadline(time.Now().Add(d)) }

// write sends frames in one piece. If that fails, the next read says why.
func (t *talk) write(frames []byte) { _, _ = t.conn.Write(frames) }

func (t *talk) close() {
	t.unhook()
	_ = t.conn.Close()
}

// read returns the next frame, or why there is none.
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

// readHello returns the far side's HELLO, or why there is none.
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

// rest returns what comes until the far side hangs up, and whether the time ran out first.
func (t *talk) rest() (data []byte, late bool) {
	data, err := io.ReadAll(io.LimitReader(t.in, maxRest))
	return data, errors.Is(err, os.ErrDeadlineExceeded)
}

// dial connects from the address that a peer would use.
func (r *run) dial(ctx context.Context, to netip.AddrPort, within time.Duration) (net.Conn, error) {
	d := net.Dialer{Timeout: within, KeepAlive: -1}
	if slices.ContainsFunc(r.own, func(p netip.Prefix) bool { return p.Contains(r.source) && p.Contains(to.Addr()) }) {
		d.LocalAddr = net.TCPAddrFromAddrPort(netip.AddrPortFrom(r.source, 0))
	}
	return d.DialContext(ctx, "tcp", to.String())
}

// dialFailure names why TCP did not connect.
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

// greet dials a peer and sends frames that begin with HELLO. It returns the talk, to be closed, if a HELLO comes back.
// Otherwise p has the reason.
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
	if reason == wire.ReasonEOF && time.Since(begun)-p.Connect > gaveUpAfter {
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
