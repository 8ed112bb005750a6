package journal

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"time"

	"hearsay/internal/core/log/loss"
	"hearsay/internal/core/log/position"
	"hearsay/internal/core/wire"
)

// Position is how far a reader has read: of each publisher the number of the last message. With it a reader goes on at any
// peer. New ones come from [NewPosition] and [ParsePosition].
type Position struct {
	Made time.Time // when it was last written, or read from its text

	amongDisks bool // some peer has a data folder, so a message's age does not prove that it is gone

	kept   time.Duration // how long messages are
	newest time.Time     // when the newest message was published that was read
	since  time.Time     // of a publisher without a mark, the reader is owed what was published since then
	marks  []position.Mark
	room   int // for how many marks; 0 is position.MaxPublishers
	index  map[wire.Origin]int

	clock uint64    // a clock of the mesh, by which any peer can place these times; 0 if there is none
	zero  time.Time // when that began
	start time.Time // the reader is not told of absent messages that were published before

	crowded  bool      // since was moved to make room, so it may lie behind messages that were not read
	complete time.Time // the reader has read all that was published before, but for late arrivals

	missed uint64 // messages that the reader missed, and that no message has shown it yet
	gaps   int    // likewise

	resumed   bool        // a reader goes on from it, and its times are still those of the earlier peer
	resumedAt time.Time   // by the clock of the later peer
	caughtUp  bool        // the next Stamp moves complete
	taken     *Checkpoint // the last one

	jumped time.Duration // by how much since and start have followed the jumps of the clock
}

// All is the mark of a publisher of which a reader wants nothing: itself.
const All = wire.MaxSeq

// Publisher is an origin's short name in positions. Two origins have the same by chance only, one time in 2^64.
func Publisher(o wire.Origin) uint64 {
	sum := sha256.Sum256([]byte(o))
	return binary.BigEndian.Uint64(sum[:])
}

// NewPosition is that of a reader who has read nothing, and is owed what was published since then. Messages are kept for
// the given time.
func NewPosition(since time.Time, kept time.Duration) Position {
	return Position{since: since, start: since, complete: since, kept: kept}
}

// Has reports whether something of an origin was read.
func (p *Position) Has(o wire.Origin) bool {
	publisher := Publisher(o)
	return slices.ContainsFunc(p.marks, func(m position.Mark) bool { return m.Publisher == publisher })
}

// IsNew reports whether nothing was read.
func (p *Position) IsNew() bool { return len(p.marks) == 0 }

// Pass moves the position behind everything that an origin ever says. It stays there for as long as the reader lives.
func (p *Position) Pass(o wire.Origin) {
	p.raise(p.find(o), All, position.Forever)
}

// Read moves the position behind a message.
func (p *Position) Read(o wire.Origin, seq uint64, published time.Time) {
	if seq == 0 {
		return
	}
	p.raise(p.find(o), seq, published)
	p.complete = published
	p.caughtUp = false
	if published.After(p.newest) {
		p.newest = published
	}
}

// raise moves the mark with an index behind a message.
func (p *Position) raise(i int, seq uint64, published time.Time) {
	if m := &p.marks[i]; seq >= m.Seq {
		m.Seq = seq
		m.Published = published
	}
}

// find returns the index of a publisher's mark, which it makes if there is none.
func (p *Position) find(o wire.Origin) int {
	if i, ok := p.index[o]; ok {
		return i
	}
	i := p.findPublisher(Publisher(o))
	if p.index == nil {
		p.index = map[wire.Origin]int{}
	}
	p.index[o] = i
	return i
}

// findPublisher is find for a publisher's short name.
func (p *Position) findPublisher(publisher uint64) int {
	if i := slices.IndexFunc(p.marks, func(m position.Mark) bool { return m.Publisher == publisher }); i >= 0 {
		return i
	}
	p.trim(p.maxMarks() - 1)
	p.marks = append(p.marks, position.Mark{Publisher: publisher})
	return len(p.marks) - 1
}

func (p *Position) maxMarks() int { return cmp.Or(p.room, position.MaxPublishers) }

// trim drops the publishers that have been silent for the longest time, until so many are left. The position takes all
// that was published until then for read. Where that may be wrong, its reader is told of a gap.
func (p *Position) trim(most int) {
	extra := len(p.marks) - most
	if extra <= 0 {
		return
	}
	p.sort()
	if p.moveSince(p.marks[extra-1].Published.Add(loss.Slack)) {
		p.crowded = true
	}
	p.marks = slices.Delete(p.marks, 0, extra)
	clear(p.index)
}

// sort puts the oldest mark first.
func (p *Position) sort() {
	byAge := func(a, b position.Mark) int { return a.Published.Compare(b.Published) }
	if !slices.IsSortedFunc(p.marks, byAge) {
		slices.SortStableFunc(p.marks, byAge)
		clear(p.index)
	}
}

// oldest is the index of the publisher that has been silent for the longest time.
func (p *Position) oldest() (oldest int) {
	for i := range p.marks {
		if p.marks[i].Published.Before(p.marks[oldest].Published) {
			oldest = i
		}
	}
	return oldest
}

// moveSince takes what was published before a time for read. It reports whether that is news.
func (p *Position) moveSince(since time.Time) bool {
	later := since.After(p.since)
	if later {
		p.since = since
	}
	return later
}

// markSpareShare of a position's room is never freed. A mark is exact, and the time that takes its place is an estimate.
const markSpareShare = 8

// expire forgets publishers of which nothing was kept any more when the newest message was published, as long as the position is
// large. Otherwise each short run of a program would make it longer, until it is full.
//
// It forgets none in a mesh with data folders. A folder may keep messages for longer, and after a restart their age comes from
// a wall clock, which may be wrong. The reader would then get them again.
func (p *Position) expire() {
	for !p.amongDisks && len(p.marks) > p.maxMarks()/markSpareShare {
		i := p.oldest()
		if p.newest.Sub(p.marks[i].Published) <= 2*p.kept {
			return
		}
		// Far beyond the mark, so that it stays behind however the peers' clocks drift. All in between has expired.
		if p.moveSince(p.marks[i].Published.Add(max(loss.Slack, p.kept/2))) {
			p.crowded = false
		}
		p.marks = slices.Delete(p.marks, i, i+1)
		clear(p.index)
	}
}

// String is the position's text: opaque, and safe in a URL and an HTTP header.
func (p *Position) String() string {
	p.expire()
	p.trim(p.maxMarks())
	if len(p.marks) >= position.GroupSize {
		p.sort()
	}
	fields := p.fields()
	return position.Format(&fields)
}

func (p *Position) fields() position.Fields {
	return position.Fields{
		Made: p.Made, Since: p.since, Marks: p.marks,
		Clock: p.clock, ClockZero: p.zero, ReportFrom: p.start, Complete: p.complete,
		Crowded: p.crowded, Missed: p.missed, Gap: p.gaps > 0,
	}
}

// ParsePosition reads a position's text.
func ParsePosition(text string) (p Position, err error) {
	f, err := position.Parse(text)
	if err != nil {
		return Position{}, err
	}
	p = Position{
		Made: f.Made, since: f.Since, marks: f.Marks,
		clock: f.Clock, zero: f.ClockZero, start: f.ReportFrom, complete: f.Complete,
		crowded: f.Crowded, missed: f.Missed,
	}
	if f.Gap {
		p.gaps = 1
	}
	return p, nil
}
