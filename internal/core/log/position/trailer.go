package position

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

const (
	// GroupSize is the number of marks that share one timestamp in an encoded position. A full position uses the timestamps to
	// drop its oldest publishers first, and one timestamp per group is precise enough for that.
	//
	// A group is larger only if its marks all have the same time. A position with fewer than GroupSize marks is far from full,
	// so it stores no such timestamps.
	GroupSize = 128

	// trailerTag is the magic number that identifies a trailer. It fills the upper 32 bits of the result of Fields.seal.
	trailerTag = 0x74726c31
	// maxTrailerMarks is the number of marks that the longest trailer needs.
	maxTrailerMarks = 16

	flagGap     = 1
	flagCrowded = 2
)

// group is a run of consecutive marks that share one time in the trailer.
type group struct {
	marks     int       // the number of marks in the group
	published time.Time // the latest publication time of any mark in the group
}

// groups divides the marks into groups, each of which is encoded with the time of its newest mark. Marks with equal times stay
// in one group. If they were split, some could join a newer group, and their times would creep forward each time the position
// is decoded and encoded again.
func (f *Fields) groups() []group {
	if len(f.Marks) < GroupSize {
		return nil
	}
	var groups []group
	for rest := f.Marks; len(rest) > 0 && rest[0].Published.Before(Forever); {
		same := group{1, rest[0].Published}
		for same.marks < len(rest) && rest[same.marks].Published.UnixMilli() == same.published.UnixMilli() {
			same.marks++
		}
		rest = rest[same.marks:]
		if last := len(groups) - 1; last >= 0 && groups[last].marks+same.marks <= GroupSize {
			groups[last] = group{groups[last].marks + same.marks, same.published}
		} else {
			groups = append(groups, same)
		}
	}
	return groups
}

// trailer encodes the fields that release 0.2 does not know, such as Clock and Missed. It disguises them as extra marks, so
// that release 0.2 can still parse the position. It returns nil if those fields are not needed.
func (f *Fields) trailer() []Mark {
	if f.Clock == 0 && !f.Gap && f.Missed == 0 && !f.Crowded {
		return nil
	}
	var flags uint64
	if f.Gap {
		flags |= flagGap
	}
	if f.Crowded {
		flags |= flagCrowded
	}
	b := binary.BigEndian.AppendUint64(nil, f.Clock)
	b = binary.AppendUvarint(b, flags)
	b = binary.AppendUvarint(b, f.Missed)
	for _, t := range []time.Time{f.ClockZero, f.ReportFrom, f.Complete} {
		b = f.appendTime(b, t)
	}
	for _, g := range f.groups() {
		b = binary.AppendUvarint(b, uint64(g.marks))
		b = f.appendTime(b, g.published)
	}
	return f.asMarks(b)
}

// asMarks splits b into pieces of eight bytes, and stores each piece as the Publisher of a mark. The last piece is padded with
// zeros. One more mark holds a checksum and the number of pieces.
func (f *Fields) asMarks(b []byte) []Mark {
	b = append(b, make([]byte, -len(b)&7)...)
	var marks []Mark
	for piece := range slices.Chunk(b, 8) {
		marks = append(marks, Mark{Publisher: binary.BigEndian.Uint64(piece), Seq: 1})
	}
	return append(marks, Mark{Publisher: f.seal(len(f.Marks), b), Seq: uint64(len(marks))})
}

func (f *Fields) appendTime(b []byte, t time.Time) []byte {
	return binary.AppendVarint(b, boundedMillis(t.UnixMilli()-f.Since.UnixMilli()))
}

func (f *Fields) readTime(d *decoder) time.Time {
	return f.Since.Add(time.Duration(boundedMillis(d.signed())) * time.Millisecond)
}

func boundedMillis(ms int64) int64 {
	return min(max(ms, -century.Milliseconds()), century.Milliseconds())
}

// seal returns the checksum that binds a trailer to a position with the given number of marks. The checksum remains valid if
// Since and Made shift by the same amount.
func (f *Fields) seal(marks int, trailer []byte) uint64 {
	b := binary.AppendVarint(nil, f.Made.UnixMilli()-f.Since.UnixMilli())
	b = binary.AppendUvarint(b, uint64(marks))
	return trailerTag<<32 | uint64(crc32.Update(crc32.ChecksumIEEE(b), crc32.IEEETable, trailer))
}

// cutTrailer removes the trailer from the marks of a newly decoded position. It returns the trailer's bytes, or nil if there is
// no trailer.
func (f *Fields) cutTrailer() []byte {
	last := len(f.Marks) - 1
	if last < 0 || f.Marks[last].Seq > uint64(last) {
		return nil
	}
	first := last - int(f.Marks[last].Seq)
	var b []byte
	for _, piece := range f.Marks[first:last] {
		b = binary.BigEndian.AppendUint64(b, piece.Publisher)
	}
	if f.Marks[last].Publisher != f.seal(first, b) {
		return nil
	}
	f.Marks = f.Marks[:first]
	return b
}

// readTrailer decodes the trailer into f, if there is one. It returns false if the trailer is truncated.
func (f *Fields) readTrailer() bool {
	d := decoder{rest: f.cutTrailer()}
	if d.rest == nil {
		return true
	}
	f.Clock = d.word()
	flags := d.unsigned()
	f.Crowded = flags&flagCrowded != 0
	f.Gap = flags&flagGap != 0
	f.Missed = min(d.unsigned(), wire.MaxSeq)
	f.ClockZero = f.readTime(&d)
	f.ReportFrom = f.readTime(&d)
	f.Complete = f.readTime(&d)
	for undated := f.Marks; len(d.rest) > 0 && d.rest[0] != 0; { // a zero byte starts the padding
		marks := min(d.unsigned(), uint64(len(undated)))
		published := f.readTime(&d)
		for i := range marks {
			undated[i].Published = published
		}
		undated = undated[marks:]
	}
	return !d.short
}
