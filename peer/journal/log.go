package journal

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"hearsay/internal/lack"
	"hearsay/peer/internal/loss"
	"hearsay/peer/internal/valuefile"
	"hearsay/peer/internal/values"
	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// Log holds messages as frames for other peers. New messages are added at its end, and history at its start. They lie in
// chunks of memory: a frame is written once and never changed, so that every link sends the same bytes, and frames that follow
// each other are sent as one piece.
//
// Whole chunks are evicted: the one whose newest message is the oldest. So history does not take the place of newer messages,
// unless a reader waits for it (evict.go).
type Log struct {
	Limit    int // in bytes
	Bytes    int // of messages
	Messages int
	Since    time.Duration // readers are owed what was published since then

	Splintered uint64 // origins whose holes have been split as often as they may be

	chunks      []*Chunk      // by their numbers
	front, back uint32        // the numbers of the chunks that are being filled; none is used twice
	span        time.Duration // a chunk takes messages for so long, so that they expire together
	appended    int           // like Bytes, for all that was ever added at the end
	evicted     uint64        // and for all that has left

	started time.Time     // what times are counted from
	retain  time.Duration // how long messages are kept
	origins []*Origin     // by slot; nil where one was forgotten
	free    []int         // slots that forgotten origins have left
	met     uint32        // how many origins there have been

	prepended, settled, expired int // calls of Prepend, Settle and Expire, by which readers know when to look again

	byPublisher    map[uint64]*Origin // those that have a slot
	evidence       loss.Evidence      // of messages that the log does not hold
	table          *values.Table
	lane           *Log // of transient messages; nil until there are some
	transient      bool // it is the lane of another log
	valueFeeder    *valuefile.Feeder
	wallAhead      time.Duration // of the machine's clock, against the log's
	topics         *[1024]string // see simpleTopic
	demand         demand        // what readers have yet to get
	positionRoom   int           // see Position.room
	restored       uint64        // how many messages came from the disk
	restoredEnd    Place         // behind those
	appends        tally         // of all that was ever added at the end
	spare          [][]byte      // memory for full chunks, during a restore
	onBurst        func([]byte)  // see OnBurst
	stored         *stored       // nil unless older messages are read from files
	prependedBytes int           // like appended

	crowdedOut time.Duration // when the newest message was published that memory has evicted for room

	judge  func(lack.Query) lack.Verdict // see Consult
	saving lack.Saving
}

// Chunk is a part of the log, with frames side by side.
type Chunk struct {
	number   uint32  // below middle, it is filled backward with history
	buf      []byte  // it never outgrows its capacity
	entries  []Entry // in the order in which they came
	opened   time.Duration
	newest   time.Duration // when the newest of its messages was published
	heldAt   time.Duration // if readers wait for its history, it counts as published then
	appended int           // Log.appended when the chunk was begun, or Log.prependedBytes
	before   tally         // the messages that were added at its end of the log before it was begun
	own      int           // how many of its messages were published here
	timely   bool          // one of its messages was not delayed (evict.go)
}

// Entry is one message in the log.
type Entry struct {
	Seq       uint64
	Published time.Duration
	Before    time.Duration // when its origin's previous message was published, at the latest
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

// New returns a log of so many bytes at most, for messages that are kept for so long. Its times count from when it started.
func New(started time.Time, limit int, retain time.Duration) Log {
	return Log{
		Limit: limit, span: retain / chunkShare, front: middle - 1, back: middle, started: started, retain: retain,
		byPublisher: map[uint64]*Origin{}, evidence: loss.New(started, retain), table: values.NewTable(limit),
		crowdedOut: loss.LongAgo, restoredEnd: Place{middle + 1, 0}, demand: demand{unreadFrom: endOfAll},
	}
}

// Append keeps the next message of an origin at the end of the log. Of e it takes the times, hops and flags.
func (g *Log) Append(o *Origin, e Entry, m *wire.Msg, now time.Duration) {
	c := g.chunk(g.back)
	delayed := now-e.Published > delayedAfter
	if !g.takes(c, m, now) || g.endsAtChange(c, delayed) {
		g.back++
		c = g.open(g.back, c, m, now)
		c.before = g.appends
		g.chunks = append(g.chunks, c)
	}
	c.timely = c.timely || !delayed
	g.appends.all++
	if e.Flags&Own != 0 {
		g.appends.own++
	}
	g.evidence.Appended(e.Published, now)
	e.Prev = o.newest
	c.entries = append(c.entries, e)
	o.Last, o.Published = Place{c.number, uint32(len(c.entries)) - 1}, e.Published
	o.newest = o.Last
	g.appended += g.write(o, c, o.Last, m, now)
}

// Prepend keeps a message of history at the start of the log: the first that comes of an origin, or one that Wants returned.
func (g *Log) Prepend(o *Origin, e Entry, m *wire.Msg, now time.Duration) {
	c := g.chunk(g.front)
	if !g.takes(c, m, now) {
		g.front--
		c = g.open(g.front, c, m, now)
		c.before.all = uint64(g.prepended)
		c.appended = g.prependedBytes
		g.chunks = slices.Insert(g.chunks, 0, c)
	}
	e.Flags, e.Seq = e.Flags|Old, m.Seq
	g.hold(c, o, &e, len(m.Body)+headMax+EntryBytes, now)
	c.entries = append(c.entries, e)
	p, _ := c.bounds()
	if o.Last == (Place{}) {
		g.evidence.Backfilled(e.Published, now)
		o.Last, o.Published = p, e.Published
		o.newest = p
	} else {
		g.fill(o, c.entry(p), p)
	}
	g.prepended++
	g.evidence.Copied(now)
	g.prependedBytes += g.write(o, c, p, m, now)
}

// write completes a new entry, and evicts what must make room for it. It returns how many bytes the message counts.
func (g *Log) write(o *Origin, c *Chunk, p Place, m *wire.Msg, now time.Duration) (weight int) {
	g.demand.grow(now)
	e := c.entry(p)
	if m.Context.Valid() {
		e.Flags |= Traced
	}
	e.Seq, e.Slot, e.serial, e.off, e.body = m.Seq, uint16(o.Slot), o.serial, uint32(len(c.buf)), uint32(len(m.Body))
	c.buf = wire.AppendMsg(c.buf, m)
	e.size = uint32(len(c.buf)) - e.off
	c.newest = max(c.newest, e.Published)
	if e.Flags&Own != 0 {
		c.own++
	}
	o.add(e, p)
	g.unseal(o, e, p, m)
	o.jumps = g.evidence.Jumps()
	weight = int(e.size) + EntryBytes
	g.Bytes += weight
	g.Messages++
	if g.Bytes > g.Limit && g.stored != nil {
		g.shed(g.Limit)
	}
	for g.Bytes > g.Limit && len(g.chunks) > 1 && !planted.On(planted.KeepTooMuch) {
		g.evictOldest(now)
	}
	return weight
}

// takes reports whether a message may be added to c.
func (g *Log) takes(c *Chunk, m *wire.Msg, now time.Duration) bool {
	return c != nil && cap(c.buf)-len(c.buf) >= headMax+len(m.Body) && now-c.opened <= g.span
}

// open makes a chunk for twice as much as the one before it took. So those of a quiet mesh are small. The last message
// needs room for the longest header, or chunks of one large message would never grow.
func (g *Log) open(number uint32, before *Chunk, m *wire.Msg, now time.Duration) *Chunk {
	size, each := chunkMin, 256 // bytes of a message, to begin with
	if before != nil {
		size, each = 2*len(before.buf)+headMax, len(before.buf)/len(before.entries)
	}
	size = max(min(size, chunkMax, g.tailBytes()/chunkShare), min(chunkMin, g.tailBytes()), headMax+len(m.Body))
	buf := g.memoryFor(size)
	if g.onBurst != nil && size == chunkMax && now-before.opened < burstChunk {
		g.onBurst(buf)
	}
	return &Chunk{
		number: number, buf: buf, entries: make([]Entry, 0, size/each+1),
		opened: now, newest: math.MinInt64, heldAt: math.MinInt64, appended: g.appended,
	}
}

// OnBurst has prepare called with the empty buffer of each new chunk, while the log or its lane grows by megabytes a second.
func (g *Log) OnBurst(prepare func(buf []byte)) { g.onBurst = prepare }

// memoryFor returns an empty buffer for a chunk.
func (g *Log) memoryFor(size int) []byte {
	last := len(g.spare) - 1
	if last < 0 || size != chunkMax {
		return make([]byte, 0, size)
	}
	buf := g.spare[last]
	g.spare = g.spare[:last]
	return buf
}

// find returns the index of the first chunk that has a number or a higher one. Most cursors are near the end.
func (g *Log) find(number uint32) int {
	if i := len(g.chunks) - 1 - int(g.back-number); i >= 0 && i < len(g.chunks) && g.chunks[i].number == number {
		return i
	}
	i, _ := slices.BinarySearchFunc(g.chunks, number, func(c *Chunk, n uint32) int { return cmp.Compare(c.number, n) })
	return i
}

// chunk is the one that has a number, or nil.
func (g *Log) chunk(number uint32) *Chunk {
	if i := g.find(number); i < len(g.chunks) && g.chunks[i].number == number {
		return g.chunks[i]
	}
	return nil
}

// Evicted is how many bytes have left the log since it began.
func (g *Log) Evicted() uint64 { return g.evicted }

// Expire evicts chunks that hold nothing published since then.
func (g *Log) Expire(then time.Duration) {
	g.expired++
	g.evidence.Swept()
	if g.stored != nil {
		g.expireStored(then)
	}
	for i := len(g.chunks) - 1; i >= 0; i-- {
		if g.chunks[i].newest < then {
			g.evict(i)
		}
	}
}

// End is the place behind the last message. All that is appended later comes at or after it, and all history before it.
func (g *Log) End() Place {
	if c := g.chunk(g.back); c != nil {
		return Place{g.back, uint32(len(c.entries))}
	}
	return Place{g.back + 1, 0}
}

// Behind is how many bytes are taken by the message at a place and all after it. For history it is those of the whole log.
func (g *Log) Behind(p Place) int {
	switch c, e := g.At(p); {
	case e == nil:
		return 0
	case p.chunk < middle:
		return g.Bytes
	default:
		return g.appended - c.appended - int(e.off) - int(p.Index)*EntryBytes
	}
}

// At is the message at a place, or nil if it is no longer kept.
func (g *Log) At(p Place) (*Chunk, *Entry) {
	if c := g.chunk(p.chunk); c != nil {
		if first, end := c.bounds(); p.Index >= first.Index && p.Index < end.Index {
			return c, c.entry(p)
		}
	}
	return nil, nil
}

// Next is the message at p or the first after it, to which it moves p; nil at the end of the log.
func (g *Log) Next(p *Place) (*Chunk, *Entry) {
	for _, c := range g.chunks[g.find(p.chunk):] {
		first, end := c.bounds()
		if p.Before(first) {
			*p = first
		}
		if p.Before(end) {
			return c, c.entry(*p)
		}
	}
	return nil, nil
}

// Previous is the last message before p, to which it moves p; nil at the start of the log.
func (g *Log) Previous(p *Place) (*Chunk, *Entry) {
	for i := min(g.find(p.chunk), len(g.chunks)-1); i >= 0; i-- {
		c := g.chunks[i]
		first, end := c.bounds()
		if end.Before(*p) {
			*p = end
		}
		if first.Before(*p) {
			p.Index--
			return c, c.entry(*p)
		}
	}
	return nil, nil
}

// Check looks at what must hold between any two calls. What has expired may be kept for as long as the grace says.
func (g *Log) Check(now, retain, grace time.Duration) error {
	bytes, messages := 0, 0
	for _, c := range g.chunks {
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
