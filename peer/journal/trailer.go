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
	// ageStep says for which marks the trailer has a time: every so many, the oldest first. Without any, a position that was
	// read from its text could not tell which publishers to drop, nor how old they are.
	ageStep = 64

	flagGap     = 1
	flagCrowded = 2
)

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
	times := []time.Time{p.zero, p.start, p.complete}
	for i := ageStep - 1; i < len(p.marks); i += ageStep {
		times = append(times, p.marks[i].published)
	}
	for _, t := range times {
		b = binary.AppendVarint(b, boundedMillis(t.UnixMilli()-p.since.UnixMilli()))
	}
	b = append(b, make([]byte, -len(b)&7)...)
	var marks []readMark
	for piece := range slices.Chunk(b, 8) {
		marks = append(marks, readMark{publisher: binary.BigEndian.Uint64(piece), seq: 1})
	}
	return append(marks, readMark{publisher: p.seal(len(p.marks), b), seq: uint64(len(marks))})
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
	b = b[8:]
	var flags uint64
	for _, to := range []*uint64{&flags, &p.missed} {
		value, n := binary.Uvarint(b)
		if n <= 0 {
			return false
		}
		*to = min(value, All)
		b = b[n:]
	}
	p.crowded = flags&flagCrowded != 0
	if flags&flagGap != 0 {
		p.gaps = 1
	}
	times := make([]time.Time, 3+len(p.marks)/ageStep)
	for i := range times {
		ms, n := binary.Varint(b)
		if n <= 0 {
			return false
		}
		times[i] = p.since.Add(time.Duration(boundedMillis(ms)) * time.Millisecond)
		b = b[n:]
	}
	p.zero = times[0]
	p.start = times[1]
	p.complete = times[2]
	p.dateMarks(times[3:])
	return true
}

// dateMarks gives each mark the time of the last one in its step. The newest marks keep the position's time.
func (p *Position) dateMarks(steps []time.Time) {
	for i := 0; i < len(p.marks) && len(steps) > 0; i++ {
		step := steps[min(i/ageStep, len(steps)-1)]
		if i/ageStep < len(steps) || step.After(p.Made) {
			p.marks[i].published = step
		}
	}
}
