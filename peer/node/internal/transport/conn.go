package transport

import (
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"hearsay/peer/internal/disk"
	"hearsay/peer/internal/gauge"
	"hearsay/peer/internal/loop"
	"hearsay/peer/internal/quickio"
	"hearsay/peer/keys"
	"hearsay/peer/wire"
)

const (
	// readSize is how much one read takes at most: a few hundred short messages. A connection on which little
	// comes has a smaller buffer.
	readSize  = 64 << 10
	smallRead = 4 << 10
	// quickBytes is the most that a turn writes itself. Larger pieces are worth a second processor.
	quickBytes = 4 << 10
	// headroom is room before what is read, for the beginning of a frame that the read before has left.
	headroom = wire.MaxLine
	// lingerFor is how long a connection that we gave up may take to drain, so that the far side reads
	// our last words: closing while bytes of theirs are unread would reset the connection and destroy
	// them (RFC 1122 section 4.2.2.13). lingerBytes is how much of theirs is read meanwhile.
	lingerFor   = time.Second
	lingerBytes = 256 << 10
)

// Input is what one read brought.
type Input struct {
	conn    *conn          // where it came from
	at      time.Time      // when the read returned
	waited  time.Duration  // how long the read took
	samples []gauge.Sample // the reads beneath TLS of which it consists
	buf     []byte         // headroom, and then the bytes
	n       int            // bytes in buf, from headroom on
	end     wire.Reason    // why the connection ended behind them; empty if it goes on
	err     *wire.Error    // set if the connection ended because the far side is not a member of a keyed mesh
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
	id  wire.Conn // the core's name for it
	net net.Conn

	// The loop owns these.
	partial    []byte         // the beginning of a frame whose end has not been read yet
	unflushed  queue          // frames of this turn, which its end hands to the writer
	dirty      bool           // it is in the list of those that Flush hands over
	full       bool           // the core was told that its queue is full
	hungUp     bool           // the core is done with it, so Flush has it closed
	keyChecked bool           // checkKey has checked its first frame
	abrupt     bool           // it closes without lingering; set before the writer is told to close
	name       string         // the neighbor's name; empty until it is a link
	checkup    *checkup       // nil unless `peer doctor` asks
	gate       gate           // nil unless a lab waits for the first frame
	quick      quickio.Writer // writes from the loop, without waiting
	joined     []byte         // this turn's frames in one piece, for quick

	// handedOver counts reads on their way to the loop. A later one must not overtake them by quickTurn.
	handedOver atomic.Int32

	mu      sync.Mutex // guards pending, writing and closing
	pending queue      // frames that were handed over, and that the writer has not taken yet
	writing int        // bytes that the writer has taken and not written yet
	closing bool       // the writer closes the connection once pending is written

	wake chan struct{} // holds a token if the writer has work
	done chan struct{} // closed when the reader has ended
}

func newConn(id wire.Conn, c net.Conn) *conn {
	made := &conn{id: id, net: c, wake: make(chan struct{}, 1), done: make(chan struct{})}
	made.quick.Attach(c)
	return made
}

// frames returns what was read, behind the beginning of a frame that the read before has left.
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

// keep keeps the beginning of a frame for the next read. Its length was checked when it was decoded, so
// there is less than one frame of it.
func (c *conn) keep(rest []byte) {
	c.partial = append(c.partial[:0], rest...)
}

// flush hands the frames of this turn to the writer. It reports how much is queued now.
func (c *conn) flush(hangup bool) (queued int) {
	if !hangup && c.writeQuickly() {
		return 0
	}
	if hangup {
		_ = c.net.SetWriteDeadline(time.Now().Add(lingerFor)) // the writer may be stuck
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

// writeQuickly writes a few frames at once, if the writer has nothing to do, and reports whether all of them went. To wake the
// writer costs more than the write.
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
	c.unflushed.drop(c.quick.Write(c.joined))
	return c.unflushed.bytes == 0
}

// write is the writer: it writes all that is queued at once, and again. It ends when it was told to
// hang up, or when the connection fails; the reader notices either.
func (c *conn) write(drained func(*conn)) {
	var taken queue
	var scratch net.Buffers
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
			err := keys.WriteAll(c.net, scratch)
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

// isClosing reports whether the connection was given up.
func (c *conn) isClosing() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.closing
}

// closeWrite closes our half, and leaves the reader lingerFor to see the far side do the same.
func (c *conn) closeWrite() {
	_ = c.net.SetReadDeadline(time.Now().Add(lingerFor))
	if half, ok := c.net.(interface{ CloseWrite() error }); ok && !c.abrupt && half.CloseWrite() == nil {
		return
	}
	_ = c.net.Close()
}

// read is the reader: it hands over what comes, one chunk for each read, and ends with one that says why.
// Handing over blocks while the loop is behind, which holds the far side back by TCP's own means. It stops
// early when the node does.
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
				err = errors.Join(err, errors.New("it goes on after it was closed"))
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
			if err == nil { // closing while something is unread would destroy what we have just written
				_, _ = io.Copy(io.Discard, c.net)
			}
			return
		}
		if err != nil {
			return
		}
	}
}

// endOf names why reading ended.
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

// gate is an accepted connection that needs to know who dialled it. With a key, only the node can read that.
type gate interface {
	// Admit reports whether the node may answer.
	Admit(*wire.Hello) bool
}

// admits shows the first frame of a connection to its gate, if it has one.
func (c *conn) admits(frames []byte) bool {
	if c.gate == nil {
		return true
	}
	var f wire.Frame
	if used, err := wire.Decode(frames, &f); used == 0 || err != nil {
		return true // there is more to come, or the core finds the same error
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
