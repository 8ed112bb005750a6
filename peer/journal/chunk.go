package journal

import (
	"cmp"
	"time"
)

// Chunk is a part of the log, with frames side by side.
type Chunk struct {
	number      uint32        // its rank among the chunks; below middle, it is filled backward with history
	buf         []byte        // the frames; it never outgrows its capacity
	entries     []Entry       // the messages, in the order in which they came
	opened      time.Duration // when it was begun
	newest      time.Duration // when the newest of its messages was published
	protectedAt time.Duration // if readers wait for its history, it counts as published at this time
	before      tally         // the messages that were added at its end of the log before it was begun
	bytesBefore int           // the bytes that were added at its end of the log before it was begun
	own         int           // how many of its messages were published here
	timely      bool          // one of its messages was not delayed (evict.go)
}

// Entry is one message in the log.
type Entry struct {
	Seq       uint64
	Published time.Duration
	Before    time.Duration // when its origin's previous message was published, at the latest
	Held      time.Duration // by how much Published is later than the best guess of its publication
	Prev      Place         // of the message of its origin that came before it
	off, size uint32        // its frame in buf
	body      uint32        // length
	serial    uint32        // its origin's,
	Slot      uint16        // like this
	Hops      uint16        // links travelled to here
	head      uint16        // length of the body's wire.Head; 0 if it has none
	Flags     Flags
}

// Flags say what kind of message it is.
type Flags uint8

const (
	Own    Flags = 1 << iota // it was published here
	Late                     // it came when it had expired, and is not for local readers
	Traced                   // it carries its publisher's context
	Old                      // it came as history
	Detour                   // it was new, but did not come over the tree all the way
	parsed                   // its head is more than a simple topic
	paged                    // it lies in a page, and points to no other

	HeldBack // it was held back while its publisher was off or alone
)

// weight is how many bytes the messages count.
func (c *Chunk) weight() int { return len(c.buf) + len(c.entries)*EntryBytes }

// bounds are the place of its first message, and that behind its last. Indexes of history count down from middle.
func (c *Chunk) bounds() (first, end Place) {
	if n := uint32(len(c.entries)); c.number < middle {
		return Place{c.number, middle - n}, Place{c.number, middle}
	}
	return Place{c.number, 0}, Place{c.number, uint32(len(c.entries))}
}

// entry is the message at a place within its bounds.
func (c *Chunk) entry(p Place) *Entry {
	if c.number < middle {
		return &c.entries[middle-1-p.Index]
	}
	return &c.entries[p.Index]
}

// Text is what was published.
func (c *Chunk) Text(e *Entry) []byte {
	end := e.off + e.size - 1
	return c.buf[end-e.body : end : end]
}

// Frame is the message as other peers get it.
func (c *Chunk) Frame(e *Entry) []byte { return c.buf[e.off : e.off+e.size] }

// countFrom is how many of the chunk's messages lie at p or after it. Those that were published here count only with own.
func (c *Chunk) countFrom(p Place, own bool) int {
	first, end := c.bounds()
	if !p.Before(end) {
		return 0
	}
	if p.Before(first) {
		p = first
	}
	n := int(end.Index - p.Index)
	switch {
	case own || c.own == 0:
		return n
	case p == first:
		return n - c.own
	}
	for ; p != end; p.Index++ {
		if c.entry(p).Flags&Own != 0 {
			n--
		}
	}
	return n
}

// Place is where a message is in the log. The zero Place is before all messages.
type Place struct{ chunk, Index uint32 }

// Before reports whether p comes before q.
func (p Place) Before(q Place) bool {
	return p.chunk < q.chunk || p.chunk == q.chunk && p.Index < q.Index
}

func (p Place) compare(q Place) int {
	return cmp.Or(cmp.Compare(p.chunk, q.chunk), cmp.Compare(p.Index, q.Index))
}

const (
	// middle divides the numbers of chunks: those of history count down from it, and the others up.
	middle = 1 << 31

	chunkMax = 256 << 10
	chunkMin = 4 << 10
	// headMax is the longest header of a MSG, and the newline after its body.
	headMax = 160
	// EntryBytes is what keeping a message takes beside its frame.
	EntryBytes = 64
	// chunkShare of the retention window is how long a chunk takes messages, and chunkShare of the log's limit is how large
	// it may be.
	chunkShare = 16
	// burstChunk is the time within which a burst fills the largest chunk.
	burstChunk = 100 * time.Millisecond
)

// Frames are frames that lie side by side in the log.
type Frames struct {
	chunk    *Chunk
	from, to uint32
}

// Add adds the frame of a message. It reports false if that does not follow the others.
func (f *Frames) Add(c *Chunk, e *Entry) bool {
	switch {
	case f.chunk == nil:
		f.chunk, f.from = c, e.off
	case f.chunk != c || f.to != e.off:
		return false
	}
	f.to = e.off + e.size
	return true
}

// Take returns them as one piece, and leaves none.
func (f *Frames) Take() (b []byte) {
	if f.chunk != nil {
		b = f.chunk.buf[f.from:f.to:f.to]
	}
	*f = Frames{}
	return b
}
