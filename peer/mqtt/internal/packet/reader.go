package packet

import "io"

const (
	// smallBuffer is what a Reader begins with, and so what a quiet connection costs.
	smallBuffer = 512
	// busyBuffer is up to where it grows for many small packets, and the most that it keeps after a large one.
	busyBuffer = 32 << 10
	// maxPublishHead is the most that a PUBLISH has up to its packet ID: the fixed header, and the longest topic.
	maxPublishHead = 5 + 2 + 0xFFFF + 2
)

// Reader takes packets from a stream. Its buffer grows only when bytes have filled it, never by what a packet claims.
type Reader struct {
	From    io.Reader
	Version Version
	Limit   int  // bytes of a packet
	Skips   bool // a larger PUBLISH is no error: Read gives its flags, topic and ID, and passes over the rest
	Skipped int  // the size of the last packet, if it was such a one

	// Lenient accepts any bytes in a text, and a PUBLISH whose properties cannot be read. A client needs that, because a broker would
	// send the same message on each new connection.
	Lenient bool
	// Flaw says why the properties of the last packet are incomplete. It is nil unless Lenient has accepted such a PUBLISH.
	Flaw *Error

	buffer []byte
	start  int // of what is not decoded yet
}

// Read reads the next packet into p. The payload is good until the next call. An error is the stream's, or an *Error.
func (r *Reader) Read(p *Packet) error {
	r.Skipped = 0
	r.Flaw = nil
	for {
		rest := r.buffer[r.start:]
		size, err := Size(rest)
		switch {
		case err != nil:
			return err
		case size > r.Limit && r.Skips && Type(rest[0]>>4) == Publish:
			return r.skip(p, size)
		case size > r.Limit:
			return tooLarge(size, r.Limit)
		case size > 0 && size <= len(rest):
			r.start += size
			d := decoder{rest: rest[:size], version: r.Version, lenient: r.Lenient}
			err := d.packet(p)
			r.Flaw = d.flaw
			return err
		}
		p.Payload = nil
		if err := r.fill(size); err != nil {
			return err
		}
	}
}

// skip passes over a PUBLISH, and never holds more than its beginning.
func (r *Reader) skip(p *Packet, size int) error {
	*p = Packet{}
	head := min(size, maxPublishHead)
	for len(r.buffer)-r.start < head {
		if err := r.fill(head); err != nil {
			return err
		}
	}
	d := decoder{rest: r.buffer[r.start:][:head], version: V311, lenient: r.Lenient} // which has no properties
	first := d.byte()
	d.varint()
	p.Type = Publish
	d.flags(p, first&0x0F)
	d.publish(p)
	p.Payload = nil
	if d.err != nil {
		return d.err
	}
	for left := size; left > 0; {
		if err := r.Peek(); err != nil {
			return err
		}
		passed := min(left, len(r.buffer)-r.start)
		r.start += passed
		left -= passed
	}
	r.Skipped = size
	return nil
}

// fill reads once. The size is that of the next packet, or 0 if it is unknown.
func (r *Reader) fill(size int) error {
	rest := r.buffer[r.start:]
	needed := max(size, busyBuffer)
	room := min(cap(r.buffer), needed)
	if len(r.buffer) == cap(r.buffer) {
		room = min(max(2*room, smallBuffer), needed)
	}
	switch {
	case room != cap(r.buffer):
		r.buffer = append(make([]byte, 0, room), rest...)
	case r.start > 0:
		r.buffer = append(r.buffer[:0], rest...)
	}
	r.start = 0
	n, err := r.From.Read(r.buffer[len(r.buffer):cap(r.buffer)])
	r.buffer = r.buffer[:len(r.buffer)+n]
	if n > 0 {
		return nil
	}
	return err
}

// Buffered reports whether bytes of a further packet have come.
func (r *Reader) Buffered() bool { return r.start < len(r.buffer) }

// Peek waits until that is so. The error is the stream's.
func (r *Reader) Peek() error {
	if r.Buffered() {
		return nil
	}
	return r.fill(0)
}
