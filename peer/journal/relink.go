package journal

// Chunks are evicted by age, and ages are estimates. So a chunk may leave while earlier messages of its origins stay. Readers
// and links find an origin's messages by their pointers, which must then lead around that chunk.

// relink is called before the chunk with an index is evicted.
func (mem *memory) relink(index int, origins *originTable) {
	c := mem.chunks[index]
	if index == 0 && c.number >= middle {
		return // the usual case: its messages point only to chunks that are gone
	}
	open := mem.pointersOut(c)
	if open == 0 {
		return
	}
	bypass := func(p *Place) {
		if p.chunk != c.number {
			return
		}
		for p.chunk == c.number {
			*p = c.entry(*p).Prev
		}
		if mem.chunk(p.chunk) != nil {
			open--
		}
	}
	for o := range origins.all {
		bypass(&o.newest)
	}
	// The next message of an origin is mostly in the next chunk. One that has filled a hole is at the start of the log.
	for step := 1; open > 0 && step < len(mem.chunks); step++ {
		entries := mem.chunks[(index+step)%len(mem.chunks)].entries
		for i := range entries {
			bypass(&entries[i].Prev)
		}
	}
}

// pointersOut counts the messages of c that point to a message in another chunk.
func (mem *memory) pointersOut(c *Chunk) (n int) {
	for i := range c.entries {
		if to := c.entries[i].Prev.chunk; to != c.number && mem.chunk(to) != nil {
			n++
		}
	}
	return n
}

// linkIn puts a message at p among those of its origin in memory, where the one after its hole is in the files.
func (mem *memory) linkIn(o *Origin, e *Entry, p Place) {
	link := &o.newest
	for _, later := range mem.messagesOf(o) {
		if later.Seq < e.Seq {
			break
		}
		link = &later.Prev
	}
	e.Prev, *link = *link, p
	if e.Seq == o.Upto {
		o.Last = p
	}
}
