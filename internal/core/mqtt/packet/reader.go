package packet

import "io"

const (
	// smallBuffer is a Reader's initial buffer size, and so the memory cost of an idle connection.
	smallBuffer = 512
	// busyBuffer is the size to which the buffer grows for many small packets. After a large packet, the buffer shrinks to
	// this size.
	busyBuffer = 32 << 10
	// maxPublishHead is the most bytes from the start of a PUBLISH to the end of its packet ID.
	// It adds up the fixed header, the topic's length field, the longest topic, and the ID.
	maxPublishHead = 5 + 2 + 0xFFFF + 2
)

// Reader reads packets from a stream. Its buffer grows only when received bytes have filled it, never because of the length
// that a packet declares.
type Reader struct {
	From    io.Reader
	Version Version
	Limit   int // Limit is the maximum packet size in bytes.
	// If Skips is true, a PUBLISH above Limit is not an error. Read returns its flags, topic and ID, and discards the rest.
	Skips   bool
	Skipped int // Skipped is the size of the last packet if Read discarded its payload, and otherwise 0.

	// If Gather is not nil, Read calls it for each packet above Large bytes, when half of Large has
	// arrived. It gets those bytes, reads the rest from the stream, and returns the whole packet.
	Gather func(start []byte, size int) ([]byte, error)
	Large  int

	// Lenient makes Read accept invalid strings, and a PUBLISH whose properties cannot be parsed. A client needs that,
	// because the broker would resend the same message on each new connection.
	Lenient bool
	// Flaw is the parse error that Lenient has ignored in the properties of the last packet. It is nil if there was none.
	Flaw *Error

	buffer []byte
	start  int // start is the offset of the first byte in buffer that is not decoded yet.
}

// Read reads the next packet into p. The payload is valid until the next call. The error comes from the stream, or is an
// *Error.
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
			return r.decode(p, rest[:size])
		}
		p.Payload = nil
		if r.Gather != nil && size > r.Large && len(rest) >= r.Large/2 {
			whole, err := r.Gather(rest, size)
			if err != nil {
				return err
			}
			r.start = len(r.buffer)
			return r.decode(p, whole)
		}
		if err := r.fill(size); err != nil {
			return err
		}
	}
}

func (r *Reader) decode(p *Packet, whole []byte) error {
	d := decoder{rest: whole, version: r.Version, lenient: r.Lenient}
	err := d.packet(p)
	r.Flaw = d.flaw
	return err
}

// skip discards an oversized PUBLISH. It buffers only the beginning of the packet.
func (r *Reader) skip(p *Packet, size int) error {
	*p = Packet{}
	head := min(size, maxPublishHead)
	for len(r.buffer)-r.start < head {
		if err := r.fill(head); err != nil {
			return err
		}
	}
	// Decode the packet as MQTT 3.1.1, which has no properties. They are not needed, and may extend beyond the buffered bytes.
	d := decoder{rest: r.buffer[r.start:][:head], version: V311, lenient: r.Lenient}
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

// fill reads from the stream once. size is the size of the next packet, or 0 if that is unknown.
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

// Buffered reports whether bytes of the next packet are already in the buffer.
func (r *Reader) Buffered() bool { return r.start < len(r.buffer) }

// RetainedIsNext reports whether the buffer has the start of a PUBLISH with the flag RETAIN.
func (r *Reader) RetainedIsNext() bool {
	return r.Buffered() && Type(r.buffer[r.start]>>4) == Publish && r.buffer[r.start]&1 != 0
}

// Unread returns the buffered bytes that follow the last packet. They are valid until the next Read.
func (r *Reader) Unread() []byte { return r.buffer[r.start:] }

// Peek blocks until at least one byte of the next packet is buffered. Any error comes from the stream.
func (r *Reader) Peek() error {
	if r.Buffered() {
		return nil
	}
	return r.fill(0)
}
