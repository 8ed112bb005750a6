package journal

import (
	"fmt"
	"math"
	"slices"
	"time"

	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// Log holds messages as frames for other peers, in the order in which they came. They lie in chunks of memory: a frame is
// written once and never changed, so that every link sends the same bytes, and frames that follow each other are sent as
// one piece.
//
// Whole chunks are evicted: always the one whose newest message is the oldest. So history that arrives late does not take
// the place of newer messages.
type Log struct {
	Limit    int // in bytes
	Bytes    int // of messages
	Messages int
	Since    time.Duration // readers are owed what was published since then

	chunks  []*Chunk // chunks[i] has number first+i; nil once it is evicted
	first   uint32
	span    time.Duration // a chunk takes messages for so long, so that they expire together
	written int           // like Bytes, with what was evicted

	started time.Time     // what times are counted from
	retain  time.Duration // how long messages are kept
	origins []*Origin     // by slot; nil where one was forgotten
	free    []int         // slots that forgotten origins have left
	fetches int           // how often skipped messages were fetched, or given up

	// How far forgotten origins had come, by Publisher: the newer half in marks, the older one in former.
	marks, former map[uint64]mark
}

// Chunk is a part of the log, with frames side by side.
type Chunk struct {
	buf     []byte // its capacity never changes
	entries []Entry
	opened  time.Duration
	newest  time.Duration // when the newest of its messages was published
	written int           // Log.written when the chunk was begun
}

// Entry is one message in the log.
type Entry struct {
	Seq       uint64
	Published time.Duration
	Before    time.Duration // when its origin's previous message was published, at the latest
	Prev      Place         // of the message of its origin that came before it
	off, size uint32        // its frame in buf
	body      uint32        // length
	Slot      uint16        // its origin's
	Hops      uint16        // links travelled to here
	Flags     Flags
}

// Flags say what kind of message it is.
type Flags uint8

const (
	Own    Flags = 1 << iota // it was published here
	Late                     // it came when it had expired, and is not for local readers
	Traced                   // it carries its publisher's context
)

// weight is how many bytes the messages count.
func (c *Chunk) weight() int { return len(c.buf) + len(c.entries)*EntryBytes }

// Text is what was published.
func (c *Chunk) Text(e *Entry) []byte {
	end := e.off + e.size - 1
	return c.buf[end-e.body : end : end]
}

// Frame is the message as other peers get it.
func (c *Chunk) Frame(e *Entry) []byte { return c.buf[e.off : e.off+e.size] }

// Place is where a message is in the log. The zero Place is nowhere.
type Place struct{ chunk, Index uint32 }

// Before reports whether p comes before q.
func (p Place) Before(q Place) bool {
	return p.chunk < q.chunk || p.chunk == q.chunk && p.Index < q.Index
}

const (
	chunkMax = 256 << 10
	chunkMin = 4 << 10
	// headMax is the longest header of a MSG, and the newline after its body.
	headMax = 160
	// EntryBytes is what keeping a message takes beside its frame.
	EntryBytes = 64
	// chunkShare of the retention window is how long a chunk takes messages, and chunkShare of the log's limit is how large
	// it may be.
	chunkShare = 16
)

// New returns a log of so many bytes at most, for messages that are kept for so long. Its times count from when it started.
func New(started time.Time, limit int, retain time.Duration) Log {
	return Log{Limit: limit, span: retain / chunkShare, first: 1, started: started, retain: retain}
}

// Add keeps a message, and evicts what must make room for it. It takes the slot and the flag Traced from m.
func (g *Log) Add(e Entry, m *wire.Msg, now time.Duration) Place {
	c := g.last()
	if need := headMax + len(m.Body); c == nil || cap(c.buf)-len(c.buf) < need || now-c.opened > g.span {
		c = g.open(need, now)
	}
	if m.Context.Valid() {
		e.Flags |= Traced
	}
	e.Slot, e.off, e.body = uint16(m.Number), uint32(len(c.buf)), uint32(len(m.Body))
	c.buf = wire.AppendMsg(c.buf, m)
	e.size = uint32(len(c.buf)) - e.off
	c.entries = append(c.entries, e)
	c.newest = max(c.newest, e.Published)
	weight := int(e.size) + EntryBytes
	g.Bytes += weight
	g.written += weight
	g.Messages++
	for g.Bytes > g.Limit && !planted.On(planted.KeepTooMuch) && g.evictOldest() {
	}
	return Place{g.first + uint32(len(g.chunks)) - 1, uint32(len(c.entries)) - 1}
}

// open begins a chunk. Chunks of a quiet mesh are small, since they are closed when they are old.
func (g *Log) open(need int, now time.Duration) *Chunk {
	size, each := chunkMin, 256 // bytes of a message, to begin with
	if c := g.last(); c != nil {
		size, each = 2*len(c.buf), len(c.buf)/len(c.entries)
	}
	size = max(min(size, chunkMax, g.Limit/chunkShare), chunkMin, need)
	c := &Chunk{buf: make([]byte, 0, size), entries: make([]Entry, 0, size/each+1), opened: now, newest: math.MinInt64, written: g.written}
	g.chunks = append(g.chunks, c)
	return c
}

func (g *Log) last() *Chunk {
	if len(g.chunks) == 0 {
		return nil
	}
	return g.chunks[len(g.chunks)-1]
}

// evictOldest evicts the chunk whose newest message is the oldest, but never the last: its messages are on their way. It
// reports whether there was one.
func (g *Log) evictOldest() bool {
	pick := -1
	for i, c := range g.chunks[:len(g.chunks)-1] {
		if c != nil && (pick < 0 || c.newest < g.chunks[pick].newest) {
			pick = i
		}
	}
	if pick >= 0 {
		g.evict(pick)
	}
	return pick >= 0
}

func (g *Log) evict(i int) {
	c := g.chunks[i]
	g.Bytes -= c.weight()
	g.Messages -= len(c.entries)
	g.chunks[i] = nil
	gone := 0
	for gone < len(g.chunks) && g.chunks[gone] == nil {
		gone++
	}
	g.chunks = slices.Delete(g.chunks, 0, gone)
	g.first += uint32(gone)
}

// Expire evicts chunks that hold nothing published since then.
func (g *Log) Expire(then time.Duration) {
	for i := len(g.chunks) - 1; i >= 0; i-- {
		if i < len(g.chunks) && g.chunks[i] != nil && g.chunks[i].newest < then {
			g.evict(i)
		}
	}
}

// Start and End are the places of the first message and behind the last.
func (g *Log) Start() Place { return Place{g.first, 0} }

func (g *Log) End() Place {
	if c := g.last(); c != nil {
		return Place{g.first + uint32(len(g.chunks)) - 1, uint32(len(c.entries))}
	}
	return Place{g.first + uint32(len(g.chunks)), 0}
}

// Behind is how many bytes are taken by the message at a place and all after it.
func (g *Log) Behind(p Place) int {
	c, e := g.At(p)
	if e == nil {
		return 0
	}
	return g.written - c.written - int(e.off) - int(p.Index)*EntryBytes
}

// At is the message at a place, or nil if it is no longer kept.
func (g *Log) At(p Place) (*Chunk, *Entry) {
	i := p.chunk - g.first
	if p.chunk < g.first || i >= uint32(len(g.chunks)) || g.chunks[i] == nil || p.Index >= uint32(len(g.chunks[i].entries)) {
		return nil, nil
	}
	c := g.chunks[i]
	return c, &c.entries[p.Index]
}

// Next is the message at p or the first after it, to which it moves p; nil at the end of the log.
func (g *Log) Next(p *Place) (*Chunk, *Entry) {
	if p.chunk < g.first {
		*p = g.Start()
	}
	for i := p.chunk - g.first; i < uint32(len(g.chunks)); i++ {
		if c := g.chunks[i]; c != nil && p.Index < uint32(len(c.entries)) {
			return c, &c.entries[p.Index]
		}
		if i+1 < uint32(len(g.chunks)) {
			*p = Place{p.chunk + 1, 0}
		}
	}
	return nil, nil
}

// Check looks at what must hold between any two calls. What has expired may be kept for as long as the grace says.
func (g *Log) Check(now, retain, grace time.Duration) error {
	bytes, messages := 0, 0
	for _, c := range g.chunks {
		if c == nil {
			continue
		}
		bytes += c.weight()
		messages += len(c.entries)
		if now-max(c.newest+retain, c.opened+g.span) > grace {
			return fmt.Errorf("messages of %v ago are kept, and may be for %v", now-c.newest, retain)
		}
	}
	switch {
	case bytes != g.Bytes || messages != g.Messages:
		return fmt.Errorf("%d messages of %d bytes are kept, and %d of %d are counted", messages, bytes, g.Messages, g.Bytes)
	case len(g.chunks) > 1 && g.Bytes > g.Limit:
		return fmt.Errorf("%d bytes are retained, and %d may be", g.Bytes, g.Limit)
	}
	return nil
}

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
