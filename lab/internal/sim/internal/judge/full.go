package judge

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/bundle"
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/position"
)

// A reader's position is its resume cursor: the last sequence number read from each publisher. A position never skips a
// message for lack of room, but it can lack marks and so repeat one (see internal/core/log/position/README.md). That has
// three causes: the position cites a bundle that the reader's peer does not have, its text was full, or a wrong clock made a
// mark expire. The checker reads the saved positions and records every bundle, so it allows a repeat only where one of these
// causes applies.

// bundleJudge records every bundle that any peer has published.
type bundleJudge struct {
	all        []*bundle.Bundle
	dictionary *bundle.Dictionary // It is nil if it must be made again.
}

// NoteBundle is called for each message that a peer publishes. It records the message if that is a bundle.
func (w *World) NoteBundle(topic string, text []byte) {
	if !isBundle(topic) {
		return
	}
	if b := bundle.Parse(text); b != nil {
		w.bundles.all = append(w.bundles.all, b)
		w.bundles.dictionary = nil
	}
}

func isBundle(topic string) bool { return strings.HasPrefix(topic, values.BundleTopics) }

// ever returns the dictionary of all bundles that were ever published.
func (j *bundleJudge) ever() *bundle.Dictionary {
	if j.dictionary == nil {
		j.dictionary = bundle.NewDictionary(j.all)
	}
	return j.dictionary
}

// isFull reports whether a position has as many marks as its text has room for.
func (w *World) isFull(p *position.Fields) bool {
	return len(p.Marks) >= cmp.Or(w.cfg.Limits, position.MaxPublishers)
}

// positionFacts is what the checker knows of a reader's saved positions.
type positionFacts struct {
	marks      []position.Mark // The marks of the position from which the reader has resumed.
	overflowed bool            // One of the positions from which the reader has resumed was full.
	droppedOld bool            // The position has moved its start past the messages of dropped marks.
	clock      uint64          // The mesh clock of the position.
	since      time.Duration   // The start of the position, by that clock.
}

// noteStart records the start of a saved position. Only the expiry of marks moves a start forward: past the time from which
// losses are reported, or past the start of the reader's previous position.
//
// Starts by different mesh clocks cannot be compared. The position's span is then compared with the reader's age when it saved the
// position. An expiry shortens the span by at least half the retention time, and leaves more than the retention time.
func (p *positionFacts) noteStart(saved *position.Fields, readerAge, retain time.Duration) {
	since := saved.Since.Sub(saved.ClockZero)
	moved := saved.Clock != 0 && saved.Clock == p.clock && since > p.since+clockSlack
	if span := saved.Made.Sub(saved.Since); p.clock != 0 && saved.Clock != p.clock {
		moved = span > retain && readerAge-span > retain/2-clockSlack
	}
	p.droppedOld = p.droppedOld || moved || saved.Since.After(saved.ReportFrom)
	p.clock = saved.Clock
	p.since = since
}

// notePosition is called when a reader resumes at h from a saved position.
func (r *Reader) notePosition(h *Host, text string) {
	saved, _ := position.Parse(text) // If the text is damaged, the resume fails.
	r.position.marks = saved.Marks
	r.position.noteStart(&saved, r.left-r.began, h.retain())
	r.position.overflowed = r.position.overflowed || r.w.isFull(&saved)
	r.full = r.full || r.position.overflowed || h.peer.Bundles().Lacks(saved.Marks)
	if fullPositionRecounts.grants(r.full) {
		r.retold = r.missed
	}
}

// covers reports whether the marks are at or past a publisher's message, if they are resolved with the given bundles.
func (p *positionFacts) covers(publisher, seq uint64, bundles *bundle.Dictionary) bool {
	has := func(publisher, seq uint64) bool {
		return slices.ContainsFunc(p.marks, func(m position.Mark) bool { return m.Publisher == publisher && m.Seq >= seq })
	}
	bundled, _ := bundles.Highest(publisher, func(id uint64) bool { return has(id, position.CitationSeq) })
	return has(publisher, seq) || bundled >= seq
}

// mayRepeat reports whether the resumed reader may get m, which it has read before. The message must be marked as late. Its
// mark must be in a bundle that the reader's peer lacks, or have been left out of a full position, or have been
// dropped because a wrong clock made the message seem expired.
func (r *Reader) mayRepeat(m *journal.Message, published *Message) bool {
	publisher := journal.Publisher(m.Origin)
	if !m.Late || r.position.covers(publisher, m.Seq, r.at.peer.Bundles()) {
		return false
	}
	expiredEarly := r.position.droppedOld && r.w.ages.isMisjudged(sentMessage{r.w.Ledger.byName[m.Origin], m.Seq})
	return fullPositionRepeats.grants(expiredEarly || r.position.overflowed || r.position.covers(publisher, m.Seq, r.w.bundles.ever()))
}

// notePosition is called for each record that the consumer group saves.
func (c *crew) notePosition(record []byte) {
	var fields struct{ Position string }
	if json.Unmarshal(record, &fields) != nil {
		return
	}
	saved, _ := position.Parse(fields.Position) // A damaged text has no marks.
	c.overflowed = c.overflowed || c.w.isFull(&saved)
}

// mayRepeat reports whether a worker may get job x although the group has acknowledged it. The job must be marked as late. Its
// mark must be in a bundle that the worker's peer lacks, or have been left out of a full position.
func (c *crew) mayRepeat(x sentMessage, next *handling) bool {
	if !next.late {
		return false
	}
	here := next.by.host.peer.Bundles()
	publisher := journal.Publisher(c.w.Ledger.Speakers[x.speaker].Origin)
	inMissing, _ := c.w.bundles.ever().Highest(publisher, func(id uint64) bool { return here.Get(id) == nil })
	return fullPositionRepeats.grants(c.overflowed || inMissing >= x.seq)
}
