package journal

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"time"
)

// A position's text ends with a trailer: its clock, and what else form 1 has no field for. The trailer is cut into pieces of
// eight bytes, each written as a mark with the number 1. A last mark has a tag, a checksum and the number of pieces. So a peer
// that knows no trailer takes it for marks of publishers that it never meets. When that peer writes the position again, the
// checksum no longer fits, and they are no more than that.
//
// All times in the trailer are milliseconds after the position's since.
const (
	trailerTag = 0x74726c31
	// maxTrailerMarks is room for the longest trailer.
	maxTrailerMarks = 16
	// groupSize is how many marks share a time in the trailer, unless more have the same. Without times, a position that was
	// read from its text could not tell which publishers to drop. One with fewer marks drops none soon, and has no groups.
	groupSize = 128

	flagGap     = 1
	flagCrowded = 2
)

// group is so many marks in a row, of which none was published later than a time.
type group struct {
	marks     int
	published time.Time
}

// groups sums up the times of the marks, which are sorted. Marks with the same time stay together. Otherwise times would creep
// up whenever a position is read and written.
func (p *Position) groups() []group {
	var groups []group
	if len(p.marks) < groupSize {
		return nil
	}
	for rest := p.marks; len(rest) > 0 && rest[0].published.Before(forever); {
		same := group{1, rest[0].published}
		for same.marks < len(rest) && rest[same.marks].published.UnixMilli() == same.published.UnixMilli() {
			same.marks++
		}
		rest = rest[same.marks:]
		if last := len(groups) - 1; last >= 0 && groups[last].marks+same.marks <= groupSize {
			groups[last] = group{groups[last].marks + same.marks, same.published}
		} else {
			groups = append(groups, same)
		}
	}
	return groups
}

// trailer returns the marks that follow the position's own.
func (p *Position) trailer() []readMark {
	if p.clock == 0 && p.gaps == 0 && p.missed == 0 && !p.crowded {
		return nil
	}
	var flags uint64
	if p.gaps > 0 {
		flags |= flagGap
	}
	if p.crowded {
		flags |= flagCrowded
	}
	b := binary.BigEndian.AppendUint64(nil, p.clock)
	b = binary.AppendUvarint(b, flags)
	b = binary.AppendUvarint(b, p.missed)
	for _, t := range []time.Time{p.zero, p.start, p.complete} {
		b = p.appendTime(b, t)
	}
	for _, g := range p.groups() {
		b = binary.AppendUvarint(b, uint64(g.marks))
		b = p.appendTime(b, g.published)
	}
	b = append(b, make([]byte, -len(b)&7)...)
	var marks []readMark
	for piece := range slices.Chunk(b, 8) {
		marks = append(marks, readMark{publisher: binary.BigEndian.Uint64(piece), seq: 1})
	}
	return append(marks, readMark{publisher: p.seal(len(p.marks), b), seq: uint64(len(marks))})
}

func (p *Position) appendTime(b []byte, t time.Time) []byte {
	return binary.AppendVarint(b, boundedMillis(t.UnixMilli()-p.since.UnixMilli()))
}

func boundedMillis(ms int64) int64 {
	return min(max(ms, -century.Milliseconds()), century.Milliseconds())
}

// seal binds a trailer to a position with so many marks. It holds if both of the position's times move by the same amount.
func (p *Position) seal(marks int, trailer []byte) uint64 {
	b := binary.AppendVarint(nil, p.Made.UnixMilli()-p.since.UnixMilli())
	b = binary.AppendUvarint(b, uint64(marks))
	return trailerTag<<32 | uint64(crc32.Update(crc32.ChecksumIEEE(b), crc32.IEEETable, trailer))
}

// cutTrailer removes the trailer from the marks of a position that was just read, and returns its bytes; nil if there is none.
func (p *Position) cutTrailer() []byte {
	last := len(p.marks) - 1
	if last < 0 || p.marks[last].seq > uint64(last) {
		return nil
	}
	first := last - int(p.marks[last].seq)
	var b []byte
	for _, piece := range p.marks[first:last] {
		b = binary.BigEndian.AppendUint64(b, piece.publisher)
	}
	if p.marks[last].publisher != p.seal(first, b) {
		return nil
	}
	p.marks = p.marks[:first]
	return b
}

// readTrailer takes what the trailer says, if there is one. It reports false if that is cut short.
func (p *Position) readTrailer() bool {
	b := p.cutTrailer()
	if b == nil {
		return true
	}
	p.clock = binary.BigEndian.Uint64(b)
	r := trailerReader{rest: b[8:], since: p.since}
	flags := r.number()
	p.crowded = flags&flagCrowded != 0
	if flags&flagGap != 0 {
		p.gaps = 1
	}
	p.missed = min(r.number(), All)
	p.zero = r.time()
	p.start = r.time()
	p.complete = r.time()
	for undated := p.marks; len(r.rest) > 0 && r.rest[0] != 0; { // zeros fill the last piece
		marks := min(r.number(), uint64(len(undated)))
		published := r.time()
		for i := range marks {
			undated[i].published = published
		}
		undated = undated[marks:]
	}
	return !r.short
}

// trailerReader takes a trailer apart.
type trailerReader struct {
	rest  []byte
	since time.Time
	short bool // it ended too soon
}

func (r *trailerReader) number() uint64 {
	value, n := binary.Uvarint(r.rest)
	r.skip(n)
	return value
}

func (r *trailerReader) time() time.Time {
	ms, n := binary.Varint(r.rest)
	r.skip(n)
	return r.since.Add(time.Duration(boundedMillis(ms)) * time.Millisecond)
}

func (r *trailerReader) skip(n int) {
	if n <= 0 {
		r.short = true
		n = len(r.rest)
	}
	r.rest = r.rest[n:]
}
