package journal

// Chunks are evicted by age, and ages are estimates. So a chunk may leave while earlier messages of its origins stay. Readers
// and links find an origin's messages by their pointers, which must then lead around that chunk.

// relink is called before the chunk with an index is evicted.
func (g *Log) relink(index int) {
	c := g.chunks[index]
	if index == 0 && c.number >= middle {
		return // the usual case: its messages point only to chunks that are gone
	}
	open := g.pointersOut(c)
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
		if g.chunk(p.chunk) != nil {
			open--
		}
	}
	for o := range g.all {
		bypass(&o.newest)
	}
	// The next message of an origin is mostly in the next chunk. One that has filled a hole is at the start of the log.
	for step := 1; open > 0 && step < len(g.chunks); step++ {
		entries := g.chunks[(index+step)%len(g.chunks)].entries
		for i := range entries {
			bypass(&entries[i].Prev)
		}
	}
}

// pointersOut counts the messages of c that point to a message in another chunk.
func (g *Log) pointersOut(c *Chunk) (n int) {
	for i := range c.entries {
		if to := c.entries[i].Prev.chunk; to != c.number && g.chunk(to) != nil {
			n++
		}
	}
	return n
}
