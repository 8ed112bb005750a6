package journal

import "hearsay/internal/segment"

// This file has what a Log offers to the shell that writes and reads its files.

// Stored takes the present catalog of a log that was restored from one. It returns the origins that have lost messages to damage,
// and have holes for them now.
func (g *Log) Stored(c *segment.Catalog) (damaged []*Origin) {
	s := g.store.files
	if s == nil || c == s.catalog {
		return nil
	}
	damaged = s.takeCatalog(c)
	g.shed(s.tail)
	return damaged
}

// Fetches returns the reads that have become due.
func (g *Log) Fetches() (due []*Fetch) {
	if s := g.store.files; s != nil {
		due, s.fetches = s.fetches, nil
	}
	return due
}

// Fetched takes a fetch that has run. If it returns an extent, the shell passes that to segment.Recheck.
func (g *Log) Fetched(f *Fetch) *segment.Extent { return g.store.files.fetched(f) }

// Unsaved returns a cursor behind what was restored.
func (g *Log) Unsaved() Unsaved {
	return Unsaved{at: g.store.memory.restoredEnd, appended: g.store.memory.restored, front: Place{middle - 1, 0}}
}

// NextUnsaved fills r with the next record to save, and reports whether there is one. The body lies in the log: read only.
func (g *Log) NextUnsaved(u *Unsaved, r *Record) bool {
	g.demand.look(u.at)
	if g.store.files != nil {
		g.store.files.unsaved = u
	}
	if body := u.notes.Next(g.evidence, g.store.view()); body != nil {
		*r = Record{Note: true, Published: g.Now(), Unshared: g.Unshared(), Body: body}
		return true
	}
	return u.nextMessage(g.store, g.clock.started, r)
}

// UnsavedBytes is how many bytes of new messages the cursor has yet to pass.
func (g *Log) UnsavedBytes(u *Unsaved) int { return u.newBytes(&g.store.memory) }

// UnsavedHistory is UnsavedBytes for history, to the chunk.
func (g *Log) UnsavedHistory(u *Unsaved) int { return u.historyBytes(&g.store.memory) }

// DiskBehind reports whether so much waits for the disk that more history might push some of it out of memory.
func (g *Log) DiskBehind() bool {
	if g.store.files == nil || g.store.files.unsaved == nil {
		return false
	}
	u := g.store.files.unsaved
	return g.UnsavedBytes(u)+g.UnsavedHistory(u) > g.Limit/2
}

// Holed returns the origins that have got a hole for unsaved messages since the last call.
func (g *Log) Holed() (holed []*Origin) {
	if s := g.store.files; s != nil {
		holed = s.holed
		s.holed = nil
	}
	return holed
}
