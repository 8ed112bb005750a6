package journal

import (
	"cmp"
	"slices"
	"time"

	"hearsay/internal/core/log/bundle"
	"hearsay/internal/core/log/position"
	"hearsay/internal/core/log/timing"
)

// A position has one mark (the last sequence number read) for each publisher, and its text has room
// for about 500. This file keeps it short. It has three means, and none of them makes the reader
// skip a message:
//
//   - Folding replaces 32 marks with one citation: the ID of a bundle, which is a shared list of
//     those marks (package bundle). A mark that is no citation is called plain.
//   - Expiry drops the marks of publishers whose messages are long gone.
//   - If the text still has no room, it leaves out marks. A reader that resumes from it gets those
//     messages again.

const (
	// A position is shortened only while it uses more than an eighth (1/markSpareShare) of its
	// room. So a small position cites no bundles, and every release can read it in full.
	markSpareShare = 8
	// maxMarksInMemory limits the marks of a position in memory, before bundles replace them. It
	// exceeds the size of the table of origins, so that the marks of a whole backlog fit. At the
	// limit, a quarter of them is left out.
	maxMarksInMemory = 16 << 10
	// ownMarksKept is how many of the reader's own former peers a large position keeps skipping
	// entirely. See settleOwnMarks.
	ownMarksKept = 16
)

func (p *Position) maxMarks() int   { return cmp.Or(p.room, position.MaxPublishers) }
func (p *Position) spareMarks() int { return p.maxMarks() / markSpareShare }
func (p *Position) site() *siteView { return cmp.Or(p.view, noSite) }

// retention is the longest time for which a peer of the mesh is known to keep messages.
func (p *Position) retention() time.Duration { return max(p.kept, p.site().retain) }

// see gives the position the current snapshot of its peer's bundles and publishers.
func (p *Position) see(view *siteView) {
	p.mayFold = p.mayFold || p.view != view
	p.view = view
}

// compact shortens the position without losing anything that a reader needs.
func (p *Position) compact() {
	if p.mayFold && !p.resumed {
		p.mayFold = false
		p.settleOwnMarks()
		p.fold()
	}
	p.expire()
	p.expireFloors()
}

// cites reports whether the position refers to the bundle with this ID. It implements
// bundle.Citations.
func (p *Position) cites(id uint64) bool {
	i, ok := p.lookUp(id)
	return ok && p.marks[i].IsCitation()
}

// citationFor returns the index of the entry that cites a bundle in which the publisher has at
// least the sequence number seq.
func (p *Position) citationFor(publisher, seq uint64) (index int, ok bool) {
	highest, id := p.site().bundles.Highest(publisher, p.cites)
	if highest == 0 || highest < seq {
		return 0, false
	}
	return p.lookUp(id)
}

// markFor returns the index of the entry which shows that a publisher's message seq was read. That
// is the publisher's own mark, or the reference to a bundle that lists the publisher.
func (p *Position) markFor(publisher, seq uint64) (index int, ok bool) {
	if i, ok := p.lookUp(publisher); ok && p.marks[i].Seq >= seq {
		return i, true
	}
	return p.citationFor(publisher, seq)
}

// has reports whether the position is at or past a publisher's message seq.
func (p *Position) has(publisher, seq uint64) bool {
	_, ok := p.markFor(publisher, seq)
	return ok
}

// fold replaces marks with citations of bundles, the oldest first, until the position is small. A
// peer that is still loading values may have bundles that the mesh has deleted. At such a peer, fold
// replaces only as many marks as it must to fit the text.
func (p *Position) fold() {
	target := p.spareMarks()
	if p.site().loading {
		target = p.maxMarks()
	}
	excess := len(p.marks) - target
	if excess <= 0 || p.site().bundles == nil {
		return
	}
	now := later(p.Made, p.newest)
	for _, b := range p.site().bundles.Bundles() {
		age := now.Sub(b.Written)
		if b.Level == 0 && excess <= 0 || age > bundle.CitedFor*p.retention() || p.has(b.ID, position.CitationSeq) {
			continue
		}
		date, replaced, ok := p.match(b)
		if ok && age < bundle.RipeAfter {
			p.mayFold = true
		} else if ok {
			p.addMark(position.Mark{Publisher: b.ID, Seq: position.CitationSeq, Published: date})
			excess -= replaced - 1
		}
	}
	p.dropCited()
}

// match reports whether the position may cite the bundle b, because the reader has read at least as
// far as each entry of b. It returns the date for that citation, and how many marks it would
// replace.
func (p *Position) match(b *bundle.Bundle) (date time.Time, replaced int, ok bool) {
	for _, e := range b.Entries {
		i, ok := p.markFor(e.Publisher, e.Seq)
		if !ok {
			return time.Time{}, 0, false
		}
		m := p.marks[i]
		if m.Publisher == e.Publisher && m.Seq == e.Seq {
			replaced++
			// The reader has read further than b says, so this mark stays.
		} else if m.Publisher == e.Publisher {
			m.Published = b.Written
		}
		date = later(date, m.Published)
	}
	return date, replaced, true
}

// dropCited removes the marks that are redundant, because a cited bundle has the same or a higher
// sequence number for their publisher.
func (p *Position) dropCited() {
	var kept []position.Mark
	for _, m := range p.marks {
		if _, cited := p.citationFor(m.Publisher, m.Seq); !cited {
			kept = append(kept, m)
		} else if !m.IsCitation() {
			p.cutoff = later(p.cutoff, m.Published.Add(timing.Slack))
		}
	}
	p.setMarks(kept)
}

// settleOwnMarks is for a reader that starts a peer of its own each time, such as a cron job. The
// reader skips its own peer's messages, so each run leaves a mark with the special number All. No
// bundle can list such a mark, and a thousand runs would fill the position.
//
// So in a large position only the latest 16 stay. The others get the last sequence number that
// their peer really published, or are dropped if it published nothing.
func (p *Position) settleOwnMarks() {
	census := p.site().census
	if census == nil || len(p.marks) <= p.spareMarks() {
		return
	}
	p.sort()
	own := 0
	for i, m := range slices.Backward(p.marks) {
		if m.Seq != All {
			continue
		}
		if own++; own > ownMarksKept {
			p.marks[i].Seq = census.last[m.Publisher].seq
		}
	}
	if own > ownMarksKept {
		p.setMarks(slices.DeleteFunc(p.marks, func(m position.Mark) bool { return m.Seq == 0 }))
	}
}

// expire drops the marks that are two retention times older than the newest message read. Their
// messages expired long ago. It drops a publisher's own mark only while the position is large. It
// drops the citation of a bundle in any case, because the bundle will be deleted.
//
// In a mesh with data folders, a mark's date may come from a wrong wall clock. So there the peer
// must also be in sync with its neighbors, and have no message of that publisher.
func (p *Position) expire() {
	if p.amongDisks && (p.site().census == nil || p.resumed) {
		return
	}
	expiredBefore := p.newest.Add(-bundle.CitedFor * p.retention())
	excess := len(p.marks) - p.spareMarks()
	isDue := func(m position.Mark) bool { return (excess > 0 || m.IsCitation()) && m.Published.Before(expiredBefore) }
	if !slices.ContainsFunc(p.marks, isDue) {
		return
	}
	p.sort()
	kept := p.marks[:0]
	for _, m := range p.marks {
		switch {
		case !isDue(m):
			kept = append(kept, m)
		case p.amongDisks && p.isRetained(m):
			m.Published = p.newest // Its date was wrong.
			kept = append(kept, m)
		default:
			excess--
			p.passExpired(m)
		}
	}
	p.setMarks(kept)
}

// passExpired moves the position's start time past the messages of a dropped mark, so that they are
// not delivered again. With a retention of ten minutes, a mark of 9:00 moves the start to 9:05. The
// extra half of the retention time allows for clocks that drift. It skips nothing, because the
// messages up to 9:05 have expired too.
func (p *Position) passExpired(m position.Mark) {
	p.floors = nil // A cited floor of this publisher would be taken for all that the reader has read.
	if since := m.Published.Add(max(timing.Slack, p.retention()/2)); since.After(p.since) {
		p.since = since
		p.crowded = false
	}
}

// isRetained reports whether the peer has an unexpired message of the publisher of m, or of any
// publisher in the bundle that m cites. If the peer may not know all publishers yet, it assumes so.
func (p *Position) isRetained(m position.Mark) bool {
	site := p.site()
	switch {
	case site.census == nil:
		return true
	case m.IsCitation():
		return site.bundles.HasAny(m.Publisher, site.census.retains)
	}
	return site.census.retains(m.Publisher)
}

// leaveOut limits the marks of f to the given number, and records that in f. The start time does
// not move, so a reader that resumes without those marks gets their messages again.
//
// It leaves marks out in the order of the harm that this does:
//
//   - Those that are unlikely to cause duplicates: records of reported losses, the reader's own
//     former peers, and publishers of which the peer has no message.
//   - The other publishers' marks, the oldest first.
//   - The citations of bundles, and the mark of the reader's current peer.
func (p *Position) leaveOut(f *position.Fields, most int) {
	excess := len(f.Marks) - most
	if excess <= 0 {
		return
	}
	f.Marks = slices.Clone(f.Marks)
	isPlain := func(m position.Mark) bool { return !m.IsCitation() && m.Published.Before(position.Forever) }
	for _, mayGo := range []func(position.Mark) bool{
		func(m position.Mark) bool { return isPlain(m) && (m.Seq == All || !p.isRetained(m)) },
		isPlain,
		func(position.Mark) bool { return true },
	} {
		f.Marks = slices.DeleteFunc(f.Marks, func(m position.Mark) bool {
			if excess == 0 || !mayGo(m) {
				return false
			}
			excess--
			if m.Published.Before(position.Forever) {
				f.LeftOut = later(f.LeftOut, p.repeatsUntil(m))
			}
			return true
		})
	}
	f.Cutoff = later(f.Cutoff, f.LeftOut)
}

// repeatsUntil returns the time up to which a reader may get messages again if m is left out. A
// time before the position's start means that none is repeated. In a mesh with data folders, a
// mark's date may come from a wrong wall clock, and the next peer may date the same messages after
// the start. So there the result is after the start, as long as those messages are retained.
func (p *Position) repeatsUntil(m position.Mark) time.Time {
	date := m.Published
	if p.amongDisks && p.isRetained(m) {
		date = later(date, p.since)
	}
	return date.Add(timing.Slack)
}

// makeRoom frees a quarter of the marks. It is called when the position has maxMarksInMemory of
// them.
func (p *Position) makeRoom() {
	p.compact()
	p.sort()
	f := p.fields()
	p.leaveOut(&f, maxMarksInMemory*3/4)
	p.cutoff = f.Cutoff
	p.leftOut = f.LeftOut
	p.setMarks(f.Marks)
}

func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
