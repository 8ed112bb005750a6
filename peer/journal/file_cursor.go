package journal

import "time"

// fileCursor is where a reader is in the files. While it is active, the reader goes by plans: each is a page, or a backlog of the
// messages in memory that come before the next page. The zero value is not active.
type fileCursor struct {
	pages  Pages // the page that the reader is in, or waits for
	active bool  // the reader goes by plans, and not by its place in memory
	used   bool  // a plan has ever turned to the files, so the reader may have passed over values

	early          bool          // the message at hand is ahead of older ones
	oldestInMemory time.Duration // when the oldest message in memory was published, as of the last request for a page

	cut   bool  // the last page was cut short, since origins in memory come before the rest
	cutAt int64 // when the first message after the last page was published, as the files tell time
}

// request has a page read. The reader leaves the files if the fetch wants nothing.
func (c *fileCursor) request(fs *fileStore, f *Fetch, oldestInMemory time.Duration) {
	c.active = c.pages.ask(fs, f)
	c.oldestInMemory = oldestInMemory
}

// noteMessage notes whether the page's message at hand is ahead of older ones.
func (c *fileCursor) noteMessage(e *Entry, s span) {
	c.early = s.kind == spanEarly || e.Published > c.oldestInMemory
}

// endPage notes that a page has no more for now. Its fetch is nil if there was none.
func (c *fileCursor) endPage(f *Fetch) {
	if f != nil && f.done {
		c.cut = f.outcome.Next > f.query.Horizon
		c.cutAt = f.outcome.Next
	}
	c.early = false
}

// takeCut reports once that the last page was cut short, and up to which time origins in memory come before the next.
func (c *fileCursor) takeCut() (at int64, cut bool) {
	cut = c.cut
	c.cut = false
	return c.cutAt, cut
}
