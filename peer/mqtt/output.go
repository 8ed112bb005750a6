package mqtt

import (
	"net"
	"slices"
	"sync"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/internal/sys/quickio"
)

const (
	// writeSize is how many bytes are written at once, and how many bytes of messages may wait for that. Then the sender waits.
	writeSize = 64 << 10
	// stallFor is how long a client may take for so many bytes. Then it is disconnected.
	stallFor = time.Minute
	// maxUnsentAnswers bounds the answers for a client that does not read. At the limit the server stops reading from it.
	maxUnsentAnswers = 1 << 16
)

// buffers are shared, so that an idle client has none.
var buffers = sync.Pool{New: func() any { return new([]byte) }}

// output gathers the packets for a client. Whoever calls flush writes them, unless another goroutine is doing that.
type output struct {
	conn    net.Conn
	quick   quickio.Writer // writes what conn takes without waiting
	counts  *traffic
	stalled func() // is called when the client has not read for stallFor

	mu      sync.Mutex
	written sync.Cond
	pending *[]byte // nil if there is nothing
	packets int     // how many those are
	answers int     // how many of the pending packets are no messages
	writing bool
	broken  bool  // a write has failed. The reader learns that by itself, after what the client has sent before
	failure error // of that write
	ended   bool  // the last packet is among them
}

// add gathers a packet, unless it has more than limit bytes. It never waits. It reports whether it is time to flush.
func (o *output) add(p *packet.Packet, v packet.Version, limit uint32) (fits, full bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.broken || o.ended {
		return true, false
	}
	if o.pending == nil {
		o.pending = buffers.Get().(*[]byte)
	}
	before := len(*o.pending)
	*o.pending = packet.Append(*o.pending, p, v)
	if uint32(len(*o.pending)-before) > limit {
		*o.pending = (*o.pending)[:before]
		return false, false
	}
	o.packets++
	if p.Type != packet.Publish {
		o.answers++
	}
	o.ended = p.Type == packet.Disconnect
	return true, len(*o.pending) >= writeSize
}

// flush writes what is gathered. If another goroutine does that, it waits only while more than most bytes are left.
func (o *output) flush(most int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for o.writing && (most == 0 || o.pending != nil && len(*o.pending) > most) {
		o.written.Wait()
	}
	if !o.writing {
		o.writing = true
		o.write()
	}
}

// flushAll reports whether the socket has taken all that was gathered.
func (o *output) flushAll() bool {
	o.flush(0)
	o.mu.Lock()
	defer o.mu.Unlock()
	return !o.broken && !o.ended
}

// flushAside is flush for the reader of a client that gets messages. Those may fill the socket, and a client may not read before it
// has written. So the reader must not wait for the socket.
func (o *output) flushAside() {
	o.mu.Lock()
	defer o.mu.Unlock()
	for o.writing && o.answers > maxUnsentAnswers {
		o.written.Wait()
	}
	if o.writing || o.pending == nil {
		return
	}
	b := o.pending
	n := o.quick.Write(*b)
	o.counts.bytes.Add(uint64(n))
	*b = slices.Delete(*b, 0, n)
	if len(*b) == 0 {
		recycle(o.take())
		return
	}
	o.writing = true
	go func() {
		o.mu.Lock()
		defer o.mu.Unlock()
		o.write()
	}()
}

// write writes until nothing is pending. The caller has the lock, and has set writing.
func (o *output) write() {
	for o.pending != nil {
		b := o.take()
		o.mu.Unlock()
		err := o.writeAll(*b)
		recycle(b)
		o.mu.Lock()
		if err != nil {
			o.failure = err
			o.broken = true
			o.pending = nil
		}
	}
	o.writing = false
	o.written.Broadcast()
}

// take returns what is pending, and counts it as sent.
func (o *output) take() *[]byte {
	b := o.pending
	o.pending = nil
	o.counts.packets.Add(uint64(o.packets))
	o.counts.bytes.Add(uint64(len(*b)))
	o.packets = 0
	o.answers = 0
	o.written.Broadcast()
	return b
}

func recycle(b *[]byte) {
	if *b = (*b)[:0]; cap(*b) <= 4*writeSize {
		buffers.Put(b)
	}
}

func (o *output) writeAll(b []byte) error {
	if b = b[o.quick.Write(b):]; len(b) == 0 {
		return nil
	}
	defer func() { _ = o.conn.SetWriteDeadline(time.Time{}) }()
	for len(b) > 0 {
		by := time.Now().Add(stallFor)
		_ = o.conn.SetWriteDeadline(by) // it fails only if Write does
		n, err := o.conn.Write(b[:min(len(b), writeSize)])
		if err != nil && !time.Now().Before(by) {
			o.stalled()
		}
		if err != nil {
			return err
		}
		b = b[n:]
	}
	return nil
}
