package loss

import (
	"time"

	"hearsay/internal/core/log/bundle"
	"hearsay/internal/core/log/position"
	"hearsay/internal/core/log/timing"
)

// A position has one mark (the last sequence number read) for each publisher, and an old site has
// thousands of publishers. To stay short, a position replaces 32 marks with a citation: the ID of a
// bundle, which is a shared list of those marks. Peers replicate the bundles. This file looks up
// the marks that a resumed reader's position cites.

// citations tracks the bundles, the shared lists of marks, to which a resumed reader's position
// refers.
type citations struct {
	marks   []position.Mark    // the position's entries that refer to bundles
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

// UseBundles gives the cursor the bundles that the peer has now. It returns true if the reader was
// missing a bundle. [Cursor.Mark] may then return higher numbers than before, so the caller must
// ask again for each publisher.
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

// LacksBundles reports whether the reader has resumed from a position that cites a bundle which the
// peer does not have.
func (c *Cursor) LacksBundles() bool { return c.resumed != nil && c.resumed.cited.missing }

// AwaitsNews reports whether a resumed reader should wait for data that may still be in flight from
// its previous peer. That is so for 200 ms after it has resumed, and in this peer's first second.
// AwaitsNews also schedules the reader's wake-up for the end of that time.
func (c *Cursor) AwaitsNews(e *Evidence) bool {
	if e.Now() >= discoveryFor && e.Now() >= c.resumed.at+newsFor {
		return false
	}
	e.wakeReader(c.resumed.at)
	return true
}

// Mark returns the publisher's sequence number in the position from which the reader resumed, or 0
// if there was none.
func (c *Cursor) Mark(publisher uint64) uint64 {
	if c.resumed == nil || len(c.resumed.cited.marks) == 0 {
		return c.marks[publisher]
	}
	bundled, _ := c.resumed.cited.bundles.Highest(publisher, func(id uint64) bool { return c.marks[id] == position.CitationSeq })
	return max(c.marks[publisher], bundled)
}

// LacksMarks reports whether this peer cannot see all of a resumed reader's progress. Either the
// position cites a bundle that the peer lacks, or its text had no room for some publishers.
func (c *Cursor) LacksMarks() bool {
	return c.resumed != nil && (c.resumed.cited.missing || c.resumed.position.HasLeftOut())
}

// MayRepeat reports whether a message may be a duplicate for a resumed reader, because this peer
// cannot see all of the reader's progress. That applies to every message that was published before
// the reader resumed. The position does say how old the missing entries are, but another peer
// estimated those dates, and this peer may date the same messages differently.
func (c *Cursor) MayRepeat(published time.Duration) bool {
	return c.LacksMarks() && published < c.resumed.at+timing.Slack
}

// IsAged reports whether the position from which the reader resumed may have dropped the sequence
// numbers of idle publishers. It errs on the side of true: it holds for any position whose start
// time is more than one retention time before the position was saved.
//
// [Cursor.DroppedOld] can overlook such a position. Suppose that dropping entries has moved the
// start time from 8:00 to 9:00. DroppedOld sees that only while losses are still reported from
// 8:00, and a warning at 9:30 moves that time to 9:30.
func (c *Cursor) IsAged() bool { return c.resumed != nil && c.resumed.aged }

// MayHaveDropped reports whether the reader may have read a message with this date, even if its
// position does not list the message's publisher.
//
// A position drops a publisher once its messages have expired, but a wrong clock can make them seem
// expired too soon. For example, an old position says that the reader had read everything up to
// 10:00. A message of 9:00 from an unlisted publisher is then either a duplicate or a late arrival,
// and the peer cannot tell which.
func (c *Cursor) MayHaveDropped(published time.Duration) bool {
	return c.IsAged() && published < c.resumed.readUntil
}

// hadReadAll reports whether a resumed reader has certainly read all messages up to the given time.
// It prevents a false warning at a site with thousands of publishers. There the peer has room to
// list only the latest expired messages, and knows just one date for all older ones. So it cannot
// compare their sequence numbers with the position, and goes by time instead.
//
// For example, the unlisted messages end at 9:00, and the reader had read everything up to 10:00.
// It gets no warning, unless a message from before 9:00 has arrived late, after 10:00. The rule
// applies only to a position that is large enough to cite bundles, and only up to its Cutoff.
func (c *Cursor) hadReadAll(e *Evidence, published time.Duration) bool {
	if c.resumed == nil || !c.resumed.position.NeedsBundles() {
		return false
	}
	until := c.ReadUntil(e)
	cutoff := e.Instant(c.resumed.position.Cutoff.Add(c.resumed.move.Shift))
	arrivedSince := e.late.Spans(published, until)
	return published < min(cutoff, until) && !arrivedSince
}
