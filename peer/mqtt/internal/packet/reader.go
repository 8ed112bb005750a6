package packet

import "io"

const (
	// smallBuffer is what a Reader begins with, and so what a quiet connection costs.
	smallBuffer = 512
	// busyBuffer is up to where it grows for many small packets, and the most that it keeps after a large one.
	busyBuffer = 32 << 10
)

// Reader takes packets from a stream. Its buffer grows only when bytes have filled it, never by what a packet claims.
type Reader struct {
	From    io.Reader
	Version Version
	Limit   int // bytes of a packet

	buffer []byte
	start  int // of what is not decoded yet
}

// Read reads the next packet into p. The payload is good until the next call. An error is the stream's, or an *Error.
func (r *Reader) Read(p *Packet) error {
	for {
		rest := r.buffer[r.start:]
		size, err := Size(rest)
		switch {
		case err != nil:
			return err
		case size > r.Limit:
			return tooLarge(size, r.Limit)
		case size > 0 && size <= len(rest):
			r.start += size
			return Decode(p, rest[:size], r.Version)
		}
		p.Payload = nil
		if err := r.fill(size); err != nil {
			return err
		}
	}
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
