package transport

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/internal/core/member/gauge"
	"hearsay/internal/core/wire"
	"hearsay/peer/internal/shell/disk"
	"hearsay/peer/internal/shell/loop"
	"hearsay/peer/internal/sys/quickio"
	"hearsay/peer/keys"
)

const (
	// readSize is the buffer size of a large read, which fits a few hundred short messages. A connection with little incoming
	// traffic uses a buffer of smallRead bytes.
	readSize  = 64 << 10
	smallRead = 4 << 10
	// quickBytes is the most bytes that the event loop writes to a socket directly. Larger writes go to the writer goroutine,
	// which can run on another processor.
	quickBytes = 4 << 10
	// headroom is the free space at the start of a read buffer. The incomplete frame from the previous read is copied there.
	headroom = wire.MaxLine
	// lingerFor is how long a connection that we are closing may take to drain, so that the remote peer can read our last
	// frames. Closing a socket with unread incoming data resets the connection, which can destroy those frames (RFC 1122
	// section 4.2.2.13). lingerBytes is the most incoming data that is read during that time.
	lingerFor   = time.Second
	lingerBytes = 256 << 10
)

// Input is the result of one read from a connection.
type Input struct {
	conn    *conn          // the connection that was read
	at      time.Time      // when the read returned
	waited  time.Duration  // how long the read took
	samples []gauge.Sample // the sizes and durations of the socket reads beneath TLS, for measuring bandwidth
	buf     []byte         // headroom bytes of free space, followed by the data
	n       int            // the length of the data, which starts at buf[headroom]
	end     wire.Reason    // why the connection ended after this data; empty if it is still open
	err     *wire.Error    // set if the connection ended because the remote peer failed the key check
}

var smallInputs, largeInputs = sync.Pool{New: func() any { return &Input{buf: make([]byte, headroom+smallRead)} }},
	sync.Pool{New: func() any { return &Input{buf: make([]byte, headroom+readSize)} }}

func (c *Input) release() {
	c.conn, c.end, c.err = nil, "", nil
	if len(c.buf) == headroom+smallRead {
		smallInputs.Put(c)
	} else {
		largeInputs.Put(c)
	}
}

// conn is one TCP connection: a reader, a writer, and the queue between the loop and the writer.
type conn struct {
	id  wire.Conn // the core's ID for the connection
	net net.Conn

	underlay *quickio.Underlay // the socket beneath TLS; nil unless this is a keyed TCP connection

	// Only the event loop accesses these fields.
	partial    []byte         // the beginning of a frame whose end has not been read yet
	unflushed  queue          // frames queued in this iteration of the event loop; Flush hands them to the writer
	dirty      bool           // the connection is in Links.dirty, and awaits Flush
	full       bool           // the core was told that the send queue is full
	hungUp     bool           // the core no longer needs the connection, so Flush closes it
	keyChecked bool           // checkKey has verified the remote peer's identity from its first frame
	abrupt     bool           // close without lingering; set before the writer is told to close
	name       string         // the neighbor's name; empty until the connection is a link
	checkup    *checkup       // nil unless the connection comes from `hearsay doctor`
	gate       gate           // nil unless a simulated network must approve the connection's first frame
	outside    error          // why the remote address of an accepted connection is outside the perimeter, or nil
	quick      quickio.Writer // writes from the event loop without blocking
	joined     []byte         // a buffer in which writeQuickly concatenates the unflushed frames
	flushedAt  time.Time      // when a keyed connection was last flushed
	inBurst    bool           // that flush followed the previous one within burstGap

	// handedOver counts this connection's reads that are waiting for the event loop.
	// While it is positive, the reader goroutine must not process a later read itself (quickTurn), because that would reorder the data.
	handedOver atomic.Int32

	mu      sync.Mutex // guards pending, writing and closing
	pending queue      // flushed frames that the writer has not taken yet
	writing int        // bytes that the writer has taken and not written yet
	closing bool       // the writer closes the connection once pending is written

	wake chan struct{} // signals the writer that it has work
	done chan struct{} // closed when the reader has ended
}

func newConn(id wire.Conn, c net.Conn) *conn {
	made := &conn{id: id, net: c, wake: make(chan struct{}, 1), done: make(chan struct{})}
	made.quick.Attach(c)
	return made
}

// frames returns the data of b, preceded by the incomplete frame that was left over from the previous read.
func (c *conn) frames(b *Input) []byte {
	switch n := len(c.partial); {
	case n == 0:
		return b.buf[headroom : headroom+b.n]
	case n <= headroom:
		copy(b.buf[headroom-n:], c.partial)
		c.partial = c.partial[:0]
		return b.buf[headroom-n : headroom+b.n]
	}
	c.partial = append(c.partial, b.buf[headroom:headroom+b.n]...)
	return c.partial
}

// keep saves an incomplete frame for the next read. The decoder has checked its length, so it is shorter than the largest
// frame.
func (c *conn) keep(rest []byte) {
	c.partial = append(c.partial[:0], rest...)
}

// flush sends the frames in c.unflushed, either directly or through the writer goroutine.
// If hangup is true, the connection is closed after them. It returns the number of bytes that are still queued.
func (c *conn) flush(hangup bool) (queued int) {
	if !hangup && c.writeQuickly() {
		return 0
	}
	if hangup {
		_ = c.net.SetWriteDeadline(time.Now().Add(lingerFor)) // The deadline frees a writer that is blocked on the socket.
	}
	c.mu.Lock()
	c.unflushed.moveTo(&c.pending)
	c.closing = c.closing || hangup
	queued = c.pending.bytes + c.writing
	c.mu.Unlock()
	select {
	case c.wake <- struct{}{}:
	default:
	}
	return queued
}

// writeQuickly writes a small amount of data directly to the socket if the writer goroutine is idle. It reports whether all
// unflushed frames were written. Waking the writer would cost more than such a write.
func (c *conn) writeQuickly() bool {
	if c.unflushed.bytes > quickBytes {
		return false
	}
	c.mu.Lock()
	idle := c.pending.bytes == 0 && c.writing == 0 && !c.closing
	c.mu.Unlock()
	if !idle {
		return false
	}
	c.joined = c.joined[:0]
	for _, b := range c.unflushed.slices {
		c.joined = append(c.joined, b...)
	}
	if c.underlay != nil {
		c.encryptQuickly()
	} else {
		c.unflushed.drop(c.quick.Write(c.joined))
	}
	return c.unflushed.bytes == 0
}

// write is the writer goroutine. It repeatedly writes everything that is queued in one batch. It ends when it is told to close
// the connection, or when a write fails. The reader goroutine notices both cases.
func (c *conn) write(drained func(*conn)) {
	var taken queue
	var scratch net.Buffers
	writeAll := quickio.WriterOf(c.net)
	if c.underlay != nil {
		writeAll = c.encryptAll
	} else if writeAll == nil {
		writeAll = func(slices net.Buffers) error { return keys.WriteAll(c.net, slices) }
	}
	for {
		select {
		case <-c.wake:
		case <-c.done:
			return
		}
		for {
			c.mu.Lock()
			c.pending, taken = taken, c.pending
			c.writing = taken.bytes
			hangup := c.closing
			c.mu.Unlock()
			if taken.bytes == 0 {
				if hangup {
					c.closeWrite()
					return
				}
				break
			}
			scratch = append(scratch[:0], taken.slices...)
			err := writeAll(scratch)
			clear(scratch)
			c.mu.Lock()
			wasOver := c.pending.bytes+c.writing > lowMark
			c.writing = 0
			isLow := c.pending.bytes <= lowMark
			c.mu.Unlock()
			taken.reset()
			if err != nil {
				_ = c.net.Close()
				return
			}
			if wasOver && isLow {
				drained(c)
			}
		}
	}
}

// isClosing reports whether the writer has been told to close the connection.
func (c *conn) isClosing() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.closing
}

// closeWrite closes the sending half of the connection. The reader goroutine then has lingerFor to see the remote peer close
// its half.
func (c *conn) closeWrite() {
	if c.underlay != nil && c.underlay.Block() != nil {
		_ = c.net.Close()
		return
	}
	_ = c.net.SetReadDeadline(time.Now().Add(lingerFor))
	if half, ok := c.net.(interface{ CloseWrite() error }); ok && !c.abrupt && half.CloseWrite() == nil {
		return
	}
	_ = c.net.Close()
}

// read is the reader goroutine. It passes one Input per read to the event loop. The last Input says why the connection ended.
// Passing an Input blocks while the loop is behind, so TCP flow control slows the remote peer down. read returns early when
// the node stops.
func (c *conn) read(quickTurn func(*Input) bool, brake *disk.Brake, inbox chan<- *Input, clock *loop.Clock, stop <-chan struct{}) {
	defer close(c.done)
	defer func() { _ = c.net.Close() }()
	pool, late := &smallInputs, 0
	from := quickio.ReaderOf(c.net)
	for {
		if pool == &largeInputs {
			brake.Wait()
		}
		b := pool.Get().(*Input)
		began := clock.Now()
		n, err := from.Read(b.buf[headroom:])
		b.conn, b.at, b.n = c, clock.Now(), n
		b.waited = b.at.Sub(began)
		b.samples = keys.AppendSamples(b.samples[:0], c.net)
		if pool = &smallInputs; n >= smallRead/2 {
			pool = &largeInputs
		}
		if c.isClosing() {
			if late += n; late > lingerBytes {
				err = errors.Join(err, errors.New("it keeps sending after it was closed"))
			}
		}
		if err != nil {
			b.end = endOf(err)
			b.err, _ = errors.AsType[*wire.Error](err)
		}
		if quickTurn(b) {
			continue
		}
		c.handedOver.Add(1)
		select {
		case inbox <- b:
		case <-stop:
			if err == nil { // closing with unread data would reset the connection and destroy what we just wrote
				_, _ = io.Copy(io.Discard, c.net)
			}
			return
		}
		if err != nil {
			return
		}
	}
}

// endOf converts a read error into the reason why the connection ended.
func endOf(err error) wire.Reason {
	var timeout net.Error
	switch {
	case errors.Is(err, io.EOF):
		return wire.ReasonEOF
	case connectionRefused(err):
		return wire.ReasonRefused
	case errors.As(err, &timeout) && timeout.Timeout():
		return wire.ReasonTimeout
	default:
		return wire.ReasonReset
	}
}

// gate is an optional interface of an accepted net.Conn.
// A simulated network (a lab) implements it to learn which peer has dialled, and to block the connection.
// It cannot read that from the traffic, because the HELLO frame is encrypted in a mesh with a key.
type gate interface {
	// Admit reports whether the node may answer the peer that sent this HELLO.
	Admit(*wire.Hello) bool
}

// admits passes the first frame of a connection to its gate, if it has one. It reports whether the connection may continue.
func (c *conn) admits(frames []byte) bool {
	if c.gate == nil {
		return true
	}
	var f wire.Frame
	if used, err := wire.Decode(frames, &f); used == 0 || err != nil {
		return true // the frame is incomplete, or the core will find the same error
	}
	g := c.gate
	c.gate = nil
	hello, ok := f.Control.(*wire.Hello)
	return !ok || g.Admit(hello)
}

func remoteOf(c net.Conn) netip.AddrPort {
	a, err := netip.ParseAddrPort(c.RemoteAddr().String())
	if err != nil {
		return netip.AddrPort{}
	}
	return netip.AddrPortFrom(a.Addr().Unmap(), a.Port())
}
