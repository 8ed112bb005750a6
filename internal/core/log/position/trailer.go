package position

import (
	"encoding/binary"
	"hash/crc32"
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

const (
	// GroupSize is the number of marks that share one timestamp in an encoded position. A position uses the timestamps to drop its
	// oldest marks, and one timestamp per group is precise enough for that. A group is larger only if its marks all have the
	// same time, or if there would be more than maxGroups.
	GroupSize = 128
	// maxGroups is the number of groups for which the trailer has room.
	maxGroups = 7
	// DatedFrom is the number of marks from which a position stores timestamps. A position never expires marks down to this
	// number, so it keeps its timestamps from then on.
	DatedFrom = 16

	// trailerTag is the magic number that identifies a trailer. It fills the upper 32 bits of the result of Fields.seal.
	trailerTag = 0x74726c31
	// maxTrailerMarks is the number of marks that the longest trailer needs.
	maxTrailerMarks = 16

	flagGap     = 1
	flagCrowded = 2
	// outageShift is the place of Fields.NextOutage in the flags. The releases up to 0.7.0 ignore those bits.
	outageShift = 2
	// maxOutage is the highest Fields.NextOutage for which the trailer has room. A higher one is written as unknown.
	maxOutage = 1<<19 - 1

	// These flags begin the trailer's extension.
	extensionPresent = 1
	extensionCrowded = 2
	extensionLeftOut = 4
)

// group is a run of consecutive marks that share one time in the trailer.
type group struct {
	marks     int       // the number of marks in the group
	published time.Time // the latest publication time of any mark in the group
}

// HasDates reports whether the text stores the times of the marks. The marks must then be sorted by time.
func (f *Fields) HasDates() bool {
	return len(f.Marks) >= DatedFrom || slices.ContainsFunc(f.Marks, Mark.IsCitation)
}

// groups divides the marks into groups, each of which is encoded with the time of its newest mark. Marks with equal times stay
// in one group. If they were split, some could join a newer group, and their times would creep forward each time the position
// is decoded and encoded again. For the same reason, no group crosses a multiple of Grain on the mesh clock.
func (f *Fields) groups() []group {
	if !f.HasDates() {
		return nil
	}
	if all, ok := f.singleGroup(); ok {
		return []group{all}
	}
	return f.mergedGroups()
}

// mergedGroups implements groups for any number of marks.
func (f *Fields) mergedGroups() []group {
	var groups []group
	for rest := f.Marks; len(rest) > 0 && rest[0].Published.Before(Forever); {
		same := group{1, rest[0].Published}
		for same.marks < len(rest) && rest[same.marks].Published.UnixMilli() == same.published.UnixMilli() {
			same.marks++
		}
		rest = rest[same.marks:]
		if last := len(groups) - 1; last >= 0 && f.mayMerge(groups[last], same) {
			groups[last] = group{groups[last].marks + same.marks, same.published}
		} else {
			groups = append(groups, same)
		}
	}
	for len(groups) > maxGroups {
		groups[1].marks += groups[0].marks
		groups = groups[1:]
	}
	return groups
}

// singleGroup returns the group of all marks, if they fit into one. The marks are sorted, so the
// oldest and the newest decide that.
func (f *Fields) singleGroup() (all group, ok bool) {
	oldest := group{1, f.Marks[0].Published}
	others := group{len(f.Marks) - 1, f.Marks[len(f.Marks)-1].Published}
	return group{len(f.Marks), others.published}, others.published.Before(Forever) && f.mayMerge(oldest, others)
}

func (f *Fields) mayMerge(older, newer group) bool {
	sameGrain := f.Grain <= 0 || f.grainOf(older.published) == f.grainOf(newer.published)
	return sameGrain && older.marks+newer.marks <= GroupSize
}

// grainOf returns the start of the period of length Grain that contains t, as a time on the mesh clock.
func (f *Fields) grainOf(t time.Time) int64 {
	ms, grain := t.UnixMilli()-f.ClockZero.UnixMilli(), max(f.Grain.Milliseconds(), 1)
	return ms - (ms%grain+grain)%grain
}

// trailer encodes the fields that release 0.2 does not know, such as Clock and Missed. It disguises them as extra marks, so
// that release 0.2 can still parse the position. It returns nil if those fields are not needed.
func (f *Fields) trailer() []Mark {
	if f.Clock == 0 && !f.Gap && f.Missed == 0 && !f.Crowded && !f.NeedsBundles() {
		return nil
	}
	var flags uint64
	if f.NextOutage <= maxOutage {
		flags = f.NextOutage << outageShift
	}
	if f.Gap {
		flags |= flagGap
	}
	if f.Crowded || f.NeedsBundles() {
		flags |= flagCrowded
	}
	b := binary.BigEndian.AppendUint64(make([]byte, 0, 8*maxTrailerMarks), f.Clock)
	b = binary.AppendUvarint(b, flags)
	b = binary.AppendUvarint(b, f.Missed)
	for _, t := range []time.Time{f.ClockZero, f.ReportFrom, f.Complete} {
		b = f.appendTime(b, t)
	}
	for _, g := range f.groups() {
		b = binary.AppendUvarint(b, uint64(g.marks))
		b = f.appendTime(b, g.published)
	}
	return f.asMarks(f.appendExtension(b))
}

// writtenSince returns the time that the text has as its field "since". If the position needs bundles, that is Cutoff, so that a
// release without bundles sees an ordinary crowded position.
func (f *Fields) writtenSince() time.Time {
	if f.NeedsBundles() {
		return f.Cutoff
	}
	return f.Since
}

// appendExtension appends the true Since and Crowded of a position that needs bundles. A release without bundles takes the
// extension's first byte for padding, and reads no further.
func (f *Fields) appendExtension(b []byte) []byte {
	if !f.NeedsBundles() {
		return b
	}
	flags := byte(extensionPresent)
	if f.Crowded {
		flags |= extensionCrowded
	}
	if f.HasLeftOut() {
		flags |= extensionLeftOut
	}
	b = f.appendTime(append(b, 0, flags), f.Since)
	if f.HasLeftOut() {
		b = f.appendTime(b, f.LeftOut)
	}
	return b
}

// readExtension decodes what follows the groups, which is either padding or an extension.
func (f *Fields) readExtension(d *decoder) {
	if len(d.rest) < 2 || d.rest[1]&extensionPresent == 0 {
		return
	}
	flags := d.rest[1]
	d.skip(2)
	since := f.readTime(d)
	if flags&extensionLeftOut != 0 {
		f.LeftOut = f.readTime(d)
	}
	f.Crowded = flags&extensionCrowded != 0
	f.Cutoff = f.Since
	f.Since = since
}

// asMarks splits b into pieces of eight bytes, and stores each piece as the Publisher of a mark. The last piece is padded with
// zeros. One more mark contains a checksum and the number of pieces.
func (f *Fields) asMarks(b []byte) []Mark {
	b = append(b, make([]byte, -len(b)&7)...)
	marks := make([]Mark, 0, len(b)/8+1)
	for piece := range slices.Chunk(b, 8) {
		marks = append(marks, Mark{Publisher: binary.BigEndian.Uint64(piece), Seq: 1})
	}
	return append(marks, Mark{Publisher: f.seal(len(f.Marks)+len(f.Floors), b), Seq: uint64(len(marks))})
}

func (f *Fields) appendTime(b []byte, t time.Time) []byte {
	return binary.AppendVarint(b, boundedMillis(t.UnixMilli()-f.writtenSince().UnixMilli()))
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
	b := binary.AppendVarint(nil, f.Made.UnixMilli()-f.writtenSince().UnixMilli())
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
	if f.Marks[last].Publisher != f.seal(first+len(f.Floors), b) {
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
	if next := flags >> outageShift; next <= maxOutage {
		f.NextOutage = next
	}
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
	f.readExtension(&d)
	return !d.short
}
