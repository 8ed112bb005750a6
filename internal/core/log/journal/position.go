package journal

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"time"

	"hearsay/internal/core/log/position"
	"hearsay/internal/core/planted"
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
	floors []position.Mark // see floors.go
	room   int             // for how many marks; 0 is position.MaxPublishers
	index  map[wire.Origin]int

	byPublisher map[uint64]int // the index of each mark; nil if it must be made again
	view        *siteView      // what the position knows of its peer; nil until it is used at one
	mayFold     bool           // the marks or the view have changed since the position was last folded
	cutoff      time.Time      // see position.Fields.Cutoff
	leftOut     time.Time      // see position.Fields.LeftOut

	clock uint64    // a clock of the mesh, by which any peer can place these times; 0 if there is none
	zero  time.Time // when that began
	start time.Time // the reader is not told of absent messages that were published before

	crowded  bool      // an earlier release moved since to make room, so it may lie behind messages that were not read
	complete time.Time // the reader has read all that was published before, but for late arrivals

	missed uint64 // messages that the reader missed, and that no message has shown it yet
	gaps   int    // likewise

	nextOutage uint64 // see position.Fields.NextOutage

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
func (p *Position) Has(o wire.Origin) bool { return p.has(Publisher(o), 1) }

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
	if i, ok := p.lookUp(publisher); ok {
		return i
	}
	if len(p.marks) >= maxMarksInMemory {
		p.makeRoom()
	}
	p.mayFold = true
	return p.addMark(position.Mark{Publisher: publisher})
}

// maxSearched is the number of marks up to which lookUp searches them. When publishers take turns,
// each message changes the order of the marks, and a search costs less than a new map.
const maxSearched = 128

// lookUp returns the index of a publisher's own mark.
func (p *Position) lookUp(publisher uint64) (index int, ok bool) {
	if len(p.marks) <= maxSearched {
		for i := range slices.Backward(p.marks) {
			if p.marks[i].Publisher == publisher {
				return i, true
			}
		}
		return 0, false
	}
	if p.byPublisher == nil {
		p.byPublisher = make(map[uint64]int, len(p.marks))
		for i, m := range p.marks {
			p.byPublisher[m.Publisher] = i
		}
	}
	index, ok = p.byPublisher[publisher]
	return index, ok
}

// addMark appends the mark of a publisher that has none, and returns its index.
func (p *Position) addMark(m position.Mark) int {
	p.dropFloor(m.Publisher)
	if p.byPublisher != nil {
		p.byPublisher[m.Publisher] = len(p.marks)
	}
	p.marks = append(p.marks, m)
	return len(p.marks) - 1
}

// setMarks replaces the marks. It must be called whenever their order changes.
func (p *Position) setMarks(marks []position.Mark) {
	p.marks = marks
	p.byPublisher = nil
	clear(p.index)
}

// sort puts the oldest mark first.
func (p *Position) sort() {
	byAge := func(a, b position.Mark) int { return a.Published.Compare(b.Published) }
	if !slices.IsSortedFunc(p.marks, byAge) {
		slices.SortStableFunc(p.marks, byAge)
		p.setMarks(p.marks)
	}
}

// String is the position's text: opaque, and safe in a URL and an HTTP header.
func (p *Position) String() string {
	p.compact()
	fields := p.fields()
	if fields.HasDates() || len(p.marks) > p.maxMarks() {
		p.sort() // This sorts fields.Marks too.
	}
	p.leaveOut(&fields, p.maxMarks())
	fields.Floors = lastFloors(p.floors, p.maxMarks()-len(fields.Marks))
	if planted.On(planted.SilentCrowding) {
		fields.Since = later(fields.Since, fields.Cutoff)
	}
	return position.Format(&fields)
}

func (p *Position) fields() position.Fields {
	return position.Fields{
		Made: p.Made, Since: p.since, Marks: p.marks, Floors: p.floors,
		Clock: p.clock, ClockZero: p.zero, ReportFrom: p.start, Complete: p.complete,
		Cutoff: p.cutoff, LeftOut: p.leftOut, Grain: p.retention() / 2,
		Crowded: p.crowded, Missed: p.missed, Gap: p.gaps > 0, NextOutage: p.nextOutage,
	}
}

// ParsePosition reads a position's text.
func ParsePosition(text string) (p Position, err error) {
	f, err := position.Parse(text)
	if err != nil {
		return Position{}, err
	}
	p = Position{
		Made: f.Made, since: f.Since, marks: f.Marks, floors: f.Floors,
		clock: f.Clock, zero: f.ClockZero, start: f.ReportFrom, complete: f.Complete,
		cutoff: f.Cutoff, leftOut: f.LeftOut, crowded: f.Crowded, missed: f.Missed, nextOutage: f.NextOutage,
	}
	if f.Gap {
		p.gaps = 1
	}
	return p, nil
}
