package loss

import (
	"time"

	"hearsay/internal/core/log/bundle"
	"hearsay/internal/core/log/position"
	"hearsay/internal/core/log/timing"
)

// The position from which a reader resumes may cite bundles, which stand for many marks. A cursor looks those marks up in its
// peer's dictionary.

// citations is a cursor's state for the bundles that its position cites.
type citations struct {
	marks   []position.Mark    // the position's citations
	bundles *bundle.Dictionary // the peer's bundles
	missing bool               // the peer lacks a bundle that the reader needs
}

func citationsOf(p *position.Fields) (c citations) {
	for _, m := range p.Marks {
		if m.IsCitation() {
			c.marks = append(c.marks, m)
		}
	}
	c.missing = p.NeedsBundles() && len(c.marks) > 0
	return c
}

// UseBundles gives the cursor the peer's current bundles. It reports whether [Cursor.Mark] may have risen for some publishers.
func (c *Cursor) UseBundles(d *bundle.Dictionary) (risen bool) {
	if c.resumed == nil || c.resumed.cited.bundles == d {
		return false
	}
	cited := &c.resumed.cited
	if cited.bundles != nil && !cited.missing && d.Lacks(cited.marks) {
		return false // An old bundle was deleted after the reader resumed, but its marks still hold.
	}
	cited.bundles = d
	risen = cited.missing
	cited.missing = cited.missing && d.Lacks(cited.marks)
	return risen
}

// LacksBundles reports whether the reader has resumed from a position that cites a bundle which the peer does not have.
func (c *Cursor) LacksBundles() bool { return c.resumed != nil && c.resumed.cited.missing }

// AwaitsNews reports whether the reader has resumed so recently that data from its previous peer may still be in flight. If so, it
// makes sure that the reader is woken at the end of that time.
func (c *Cursor) AwaitsNews(e *Evidence) bool {
	if e.Now() >= discoveryFor && e.Now() >= c.resumed.at+newsFor {
		return false
	}
	e.wakeReader(c.resumed.at)
	return true
}

// Mark returns the publisher's sequence number in the position from which the reader resumed, or 0 if there was none.
func (c *Cursor) Mark(publisher uint64) uint64 {
	if c.resumed == nil || len(c.resumed.cited.marks) == 0 {
		return c.marks[publisher]
	}
	bundled, _ := c.resumed.cited.bundles.Highest(publisher, func(id uint64) bool { return c.marks[id] == position.CitationSeq })
	return max(c.marks[publisher], bundled)
}

// LacksMarks reports whether the reader may have read more than its position shows at this peer.
func (c *Cursor) LacksMarks() bool {
	return c.resumed != nil && (c.resumed.cited.missing || c.resumed.position.HasLeftOut())
}

// MayRepeat reports whether the reader may already have read a message, because its position lacks marks. That is so for every
// message from before the resume. The dates of the missing marks are of no use here, because another peer gave them.
func (c *Cursor) MayRepeat(published time.Duration) bool {
	return c.LacksMarks() && published < c.resumed.at+timing.Slack
}

// IsAged reports whether the reader has resumed from a position that is old enough to have dropped marks. DroppedOld is not enough
// to tell: it compares the position's start with the time from which losses are reported, and a gap moves that time forward.
func (c *Cursor) IsAged() bool { return c.resumed != nil && c.resumed.aged }

// MayHaveDropped reports whether the position may have dropped the mark of a message with that date. It
// drops the marks of expired messages, but a wrong clock can make a message seem expired too soon.
// If such a message has no mark, it is either a repeat or a late arrival.
func (c *Cursor) MayHaveDropped(published time.Duration) bool {
	return c.IsAged() && published < c.resumed.readUntil
}

// hadReadAll reports whether the reader's position shows that it had read every message up to a time before the position's cutoff.
// A peer can name only its latest expired messages. So it cannot look the older ones up in a position with many publishers.
func (c *Cursor) hadReadAll(e *Evidence, published time.Duration) bool {
	if c.resumed == nil || !c.resumed.position.NeedsBundles() {
		return false
	}
	until := c.ReadUntil(e)
	cutoff := e.Instant(c.resumed.position.Cutoff.Add(c.resumed.move.Shift))
	arrivedSince := e.late.Spans(published, until)
	return published < min(cutoff, until) && !arrivedSince
}
