package journal

import (
	"bytes"
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"
	"time"

	"hearsay/peer/internal/loss"
	"hearsay/peer/wire"
)

// memory is the chunks of a log, in the order of their places. It adds messages at both ends, finds them by their places and
// pointers, and counts them. It does not decide which chunk leaves.
//
// Invariants: no chunk is empty between two calls of the log, and no number of a chunk is used twice.
type memory struct {
	chunks []*Chunk      // sorted by their numbers
	front  uint32        // the number of the chunk that takes history
	back   uint32        // the number of the chunk that takes new messages
	span   time.Duration // for how long a chunk takes messages, so that they expire together

	bytes    int // the weight of the chunks
	messages int // how many entries the chunks have

	appended       tally  // the messages that were ever added at the end
	appendedBytes  int    // the bytes that were ever added at the end
	prepended      int    // the messages that were ever added at the start
	prependedBytes int    // the bytes that were ever added at the start
	evictedBytes   uint64 // the bytes that have ever left
	sweeps         int    // how often the log has looked for expired chunks

	crowdedOut  time.Duration // when the newest message was published that has left for lack of room
	restored    uint64        // how many messages came from the disk
	restoredEnd Place         // the place behind the messages that came from the disk

	spare   [][]byte     // buffers for full chunks, during a restore
	onBurst func([]byte) // the function of Log.OnBurst; nil if there is none
}

// tally counts the messages that were added at one end of the log.
type tally struct{ all, own uint64 }

func newMemory(retain time.Duration) memory {
	return memory{span: retain / chunkShare, front: middle - 1, back: middle, crowdedOut: loss.LongAgo, restoredEnd: Place{middle + 1, 0}}
}

// chunkAtEnd returns the chunk that takes a new message, and opens one if it must. The log may have limit bytes, of which tail are
// sure to stay in memory.
func (mem *memory) chunkAtEnd(m *wire.Msg, delayed bool, now time.Duration, limit, tail int) *Chunk {
	c := mem.chunk(mem.back)
	if !mem.takes(c, m, now) || c.endsAtChange(delayed, limit) {
		mem.back++
		c = mem.open(mem.back, c, m, now, tail)
		c.before = mem.appended
		mem.chunks = append(mem.chunks, c)
	}
	c.timely = c.timely || !delayed
	return c
}

// addAtEnd adds the entry of an origin's last message to the last chunk, and returns its place.
func (mem *memory) addAtEnd(c *Chunk, o *Origin, e *Entry) Place {
	mem.appended.all++
	if e.Flags&Own != 0 {
		mem.appended.own++
	}
	e.Prev = o.newest
	c.entries = append(c.entries, *e)
	o.Last = Place{c.number, uint32(len(c.entries)) - 1}
	o.Published = e.Published
	o.lastHeld = e.Held
	o.newest = o.Last
	return o.Last
}

// chunkAtStart returns the chunk that takes a message of history, and opens one if it must.
func (mem *memory) chunkAtStart(m *wire.Msg, now time.Duration, tail int) *Chunk {
	c := mem.chunk(mem.front)
	if !mem.takes(c, m, now) {
		mem.front--
		c = mem.open(mem.front, c, m, now, tail)
		c.before.all = uint64(mem.prepended)
		c.bytesBefore = mem.prependedBytes
		mem.chunks = slices.Insert(mem.chunks, 0, c)
	}
	return c
}

// addAtStart adds an entry to the first chunk, and returns its place.
func (mem *memory) addAtStart(c *Chunk, e *Entry) Place {
	mem.prepended++
	c.entries = append(c.entries, *e)
	first, _ := c.bounds()
	return first
}

// write gives the entry that was just added to c its frame, and counts it.
func (mem *memory) write(o *Origin, c *Chunk, e *Entry, m *wire.Msg) {
	if m.Context.Valid() {
		e.Flags |= Traced
	}
	e.Seq = m.Seq
	e.Slot = uint16(o.Slot)
	e.serial = o.serial
	e.off = uint32(len(c.buf))
	e.body = uint32(len(m.Body))
	c.buf = wire.AppendMsg(c.buf, m)
	e.size = uint32(len(c.buf)) - e.off
	c.newest = max(c.newest, e.Published)
	if e.Flags&Own != 0 {
		c.own++
	}
	weight := int(e.size) + EntryBytes
	mem.bytes += weight
	mem.messages++
	if c.number < middle {
		mem.prependedBytes += weight
	} else {
		mem.appendedBytes += weight
	}
}

// remove drops the chunk with an index.
func (mem *memory) remove(i int) {
	c := mem.chunks[i]
	mem.evictedBytes += uint64(c.weight())
	mem.bytes -= c.weight()
	mem.messages -= len(c.entries)
	mem.chunks = slices.Delete(mem.chunks, i, i+1)
}

// takes reports whether a message may be added to c.
func (mem *memory) takes(c *Chunk, m *wire.Msg, now time.Duration) bool {
	return c != nil && cap(c.buf)-len(c.buf) >= headMax+len(m.Body) && now-c.opened <= mem.span
}

// open makes a chunk for twice as much as the one before it took. So those of a quiet mesh are small. The last message
// needs room for the longest header, or chunks of one large message would never grow.
func (mem *memory) open(number uint32, before *Chunk, m *wire.Msg, now time.Duration, tail int) *Chunk {
	size, each := chunkMin, 256 // bytes of a message, to begin with
	if before != nil {
		size, each = 2*len(before.buf)+headMax, len(before.buf)/len(before.entries)
	}
	size = max(min(size, chunkMax, tail/chunkShare), min(chunkMin, tail), headMax+len(m.Body))
	buf := mem.memoryFor(size)
	if mem.onBurst != nil && size == chunkMax && now-before.opened < burstChunk {
		mem.onBurst(buf)
	}
	return &Chunk{
		number: number, buf: buf, entries: make([]Entry, 0, size/each+1),
		opened: now, newest: math.MinInt64, protectedAt: math.MinInt64, bytesBefore: mem.appendedBytes,
	}
}

// memoryFor returns an empty buffer for a chunk.
func (mem *memory) memoryFor(size int) []byte {
	last := len(mem.spare) - 1
	if last < 0 || size != chunkMax {
		return make([]byte, 0, size)
	}
	buf := mem.spare[last]
	mem.spare = mem.spare[:last]
	return buf
}

// find returns the index of the first chunk that has a number or a higher one. Most cursors are near the end.
func (mem *memory) find(number uint32) int {
	if i := len(mem.chunks) - 1 - int(mem.back-number); i >= 0 && i < len(mem.chunks) && mem.chunks[i].number == number {
		return i
	}
	i, _ := slices.BinarySearchFunc(mem.chunks, number, func(c *Chunk, n uint32) int { return cmp.Compare(c.number, n) })
	return i
}

// chunk is the one that has a number, or nil.
func (mem *memory) chunk(number uint32) *Chunk {
	if i := mem.find(number); i < len(mem.chunks) && mem.chunks[i].number == number {
		return mem.chunks[i]
	}
	return nil
}

// end is the place behind the last message.
func (mem *memory) end() Place {
	if c := mem.chunk(mem.back); c != nil {
		return Place{mem.back, uint32(len(c.entries))}
	}
	return Place{mem.back + 1, 0}
}

// at is the message at a place, or nil if it has left.
func (mem *memory) at(p Place) (*Chunk, *Entry) {
	if c := mem.chunk(p.chunk); c != nil {
		if first, end := c.bounds(); p.Index >= first.Index && p.Index < end.Index {
			return c, c.entry(p)
		}
	}
	return nil, nil
}

// next moves p to the first message at or after it, and returns that; nil at the end.
func (mem *memory) next(p *Place) (*Chunk, *Entry) {
	for _, c := range mem.chunks[mem.find(p.chunk):] {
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

// previous moves p to the last message before it, and returns that; nil at the start.
func (mem *memory) previous(p *Place) (*Chunk, *Entry) {
	for i := min(mem.find(p.chunk), len(mem.chunks)-1); i >= 0; i-- {
		c := mem.chunks[i]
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

// behind is how many bytes lie at a place and after it. For history it is all bytes.
func (mem *memory) behind(p Place) int {
	switch c, e := mem.at(p); {
	case e == nil:
		return 0
	case p.chunk < middle:
		return mem.bytes
	default:
		return mem.appendedBytes - c.bytesBefore - int(e.off) - int(p.Index)*EntryBytes
	}
}

// messagesOf yields the messages of an origin, the last first.
func (mem *memory) messagesOf(o *Origin) iter.Seq2[Place, *Entry] {
	return func(yield func(Place, *Entry) bool) {
		for p := o.newest; ; {
			_, e := mem.at(p)
			if e == nil || !yield(p, e) {
				return
			}
			p = e.Prev
		}
	}
}

// differs reports whether message seq of an origin is here, and has another text.
func (mem *memory) differs(o *Origin, seq uint64, text []byte) bool {
	for p, e := range mem.messagesOf(o) {
		if e.Seq == seq {
			c, _ := mem.at(p)
			return !bytes.Equal(c.Text(e), text)
		}
	}
	return false
}

// highestBelow returns the highest message of an origin below a number that memory has, or nil.
func (mem *memory) highestBelow(o *Origin, below uint64) *Entry {
	for _, e := range mem.messagesOf(o) {
		if e.Seq < below {
			return e
		}
	}
	return nil
}

func (mem *memory) oldest() time.Duration {
	oldest := loss.Century
	for _, c := range mem.chunks {
		oldest = min(oldest, c.entries[0].Published, c.entries[len(c.entries)-1].Published)
	}
	return oldest
}

// oldestHistory is when the oldest message of history in memory was published. Origins take turns, so it may lie anywhere in its
// chunk. History leaves memory first, so mostly there is none to look at.
func (mem *memory) oldestHistory() time.Duration {
	oldest := loss.Century
	for _, c := range mem.chunks[:mem.find(middle)] {
		for i := range c.entries {
			oldest = min(oldest, c.entries[i].Published)
		}
	}
	return oldest
}

// followedBy is a time after which the log has so many bytes. It is long ago if the log has fewer.
func (mem *memory) followedBy(size int) time.Duration {
	if mem.bytes < size {
		return loss.LongAgo - 1
	}
	newestFirst := slices.SortedStableFunc(slices.Values(mem.chunks), func(a, b *Chunk) int { return cmp.Compare(b.newest, a.newest) })
	for _, c := range newestFirst {
		if size <= 0 {
			return c.newest
		}
		size -= c.weight()
	}
	return loss.LongAgo - 1
}

// recount adds up the chunks. The error names one that should have expired longer ago than the grace.
func (mem *memory) recount(now, retain, grace time.Duration) (bytes, messages int, err error) {
	for _, c := range mem.chunks {
		bytes += c.weight()
		messages += len(c.entries)
		if now-max(c.newest+retain, c.opened+mem.span) > grace {
			return 0, 0, fmt.Errorf("messages of %v ago are kept, and may be for %v", now-c.newest, retain)
		}
	}
	return bytes, messages, nil
}
