package journal

import "time"

// fileCursor is a reader's state for reading from the data folder. While the cursor is active, the
// reader alternates between pages from disk and lists of in-memory messages, so that it gets both
// in order of publication. walker.plan chooses each batch. The zero value is inactive.
type fileCursor struct {
	pages  Pages // the page that the reader is reading or waiting for
	active bool  // walker.plan picks the next messages, and Reader.memory.place is not used
	used   bool  // the reader has read from disk at some time, so it may have skipped values
	limit  int   // the most messages in a page, or 0; see Economize

	early          bool          // the current message is delivered ahead of older messages
	oldestInMemory time.Duration // the publication time of the oldest message in memory, at the last page request

	cut   bool  // the last page ended early, because in-memory messages of other origins come next
	cutAt int64 // the publication time of the first message after the last page, in Unix nanoseconds
}

// ReadsFiles reports whether r is reading from the data folder, and so may hold a page.
func (r *Reader) ReadsFiles() bool { return r.files.active }

// request queues the disk read f. If f asks for no messages, the cursor becomes inactive.
func (c *fileCursor) request(fs *fileStore, f *Fetch, oldestInMemory time.Duration) {
	if f != nil && c.limit > 0 {
		f.limit = c.limit
		f.query.SplitsBlocks = true
	}
	c.active = c.pages.ask(fs, f)
	c.oldestInMemory = oldestInMemory
}

// noteMessage records whether the page's message e is delivered ahead of older messages.
func (c *fileCursor) noteMessage(e *Entry, s span) {
	c.early = s.kind == spanEarly || e.Published > c.oldestInMemory
}

// endPage is called when the current page has no further message. f is the page's fetch, or nil if
// there was no page.
func (c *fileCursor) endPage(f *Fetch) {
	if f != nil && f.done {
		c.cut = f.outcome.Next > f.query.Horizon
		c.cutAt = f.outcome.Next
	}
	c.early = false
}

// takeCut reports whether the last page from disk ended early to keep the order of publication, and
// clears that flag. The reader must then first read the publishers whose messages are in memory and
// end by the time at. Only then may it read another page.
func (c *fileCursor) takeCut() (at int64, cut bool) {
	cut = c.cut
	c.cut = false
	return c.cutAt, cut
}
