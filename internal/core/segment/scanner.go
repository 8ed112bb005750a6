package segment

import (
	"bytes"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"io/fs"
)

const (
	// readSize is how much of a segment is in memory at a time.
	readSize = 2 * maxRecord
	// blockSize is the size of a disk block. It is the amount of data lost to one read error, and the minimum space that a file
	// takes.
	blockSize = 4 << 10
)

// scanner finds the intact records of a segment.
type scanner struct {
	disk    Disk
	segment *Segment // the segment being scanned; the scanner adds to its damage counters
	buf     []byte   // reused for all segments
	rest    []byte   // the part of buf that has been read and not yet scanned
	next    int64    // the file offset of the first byte after rest
	end     int64
}

// begin starts a scan of a segment from its beginning, up to the given number of bytes.
func (s *scanner) begin(segment *Segment, bytes int64) {
	s.seek(segment, block{0, min(bytes, segment.Size)})
}

// seek starts a scan of a byte range of a segment. If the range is at most readSize long, its records stay valid until the next
// call of seek.
func (s *scanner) seek(segment *Segment, b block) {
	s.segment = segment
	s.rest = nil
	s.next = b.from
	s.end = b.to
	if size := int(min(b.to-b.from, readSize)); len(s.buf) < size {
		s.buf = make([]byte, size)
	}
}

// record returns the next intact record, or nil at the end. The record is valid until the next call.
func (s *scanner) record() encoded {
	var skipped int64
	cutShort := false // the skipped bytes look like a write that a power cut interrupted
	for s.fill(); len(s.rest) > 0; s.fill() {
		e, short := s.here()
		if e != nil {
			s.segment.Damaged += skipped
			s.rest = s.rest[len(e):]
			return e
		}
		if s.atPadding(skipped > 0) {
			if s.findLaterSync() {
				// The disk has lost a synced write, or a running peer has overtaken this scan.
				s.reread()
				continue
			}
			s.endTorn()
			s.segment.Damaged += skipped
			return nil
		}
		if skipped == 0 {
			cutShort = short
		}
		skipped += int64(s.skip())
	}
	if cutShort && s.segment.Err == nil {
		s.segment.Torn += skipped
	} else {
		s.segment.Damaged += skipped
	}
	return nil
}

// tail returns the bytes that have been read and not yet scanned.
func (s *scanner) tail() tail { return tail{s.segment.id, s.next - int64(len(s.rest)), s.rest} }

// onlyPaddingRemains reports whether the rest of the scanned range has nothing but padding.
func (s *scanner) onlyPaddingRemains() bool { return s.next == s.end && s.tail().isPadding() }

// atPadding reports whether s.rest begins with padding that no record has overwritten completely,
// and that is not known to be synced.
func (s *scanner) atPadding(afterDamage bool) bool {
	t := s.tail()
	atRecord := !afterDamage || bytes.HasPrefix(t.bytes, t.id.salt[:])
	if !atRecord || t.offset < s.segment.synced || s.segment.Err != nil {
		return false
	}
	return s.onlyPaddingRemains() || t.startsWithHead() || t.hasFillerInRecord()
}

// findLaterSync looks for a record behind the start of s.rest that was written after a sync. If
// there is one, the segment counts as synced up to it.
func (s *scanner) findLaterSync() bool {
	if s.onlyPaddingRemains() {
		return false
	}
	from := s.tail().offset
	ahead := scanner{disk: s.disk}
	// Padding does not end the scan of a segment that is synced to its end.
	ahead.seek(&Segment{File: s.segment.File, id: s.segment.id, synced: s.end}, block{from, s.end})
	for e := ahead.record(); e != nil; e = ahead.record() {
		if e.followsSync() {
			s.segment.synced = ahead.placeOf(e).from
		}
	}
	return s.segment.synced > from
}

// reread reads s.rest again, and leaves the records before it valid.
func (s *scanner) reread() {
	s.next -= int64(len(s.rest))
	s.read(s.rest)
}

// endTorn ends the scan, and counts the rest of the range as torn.
func (s *scanner) endTorn() {
	s.segment.Torn += s.end - s.tail().offset
	s.segment.padded = s.onlyPaddingRemains()
	s.rest = nil
	s.next = s.end
}

// here returns the record at the start of s.rest, if it is intact. Otherwise short reports whether the record looks like a write
// that a power cut interrupted: the file ends inside the record, or has only zeros from a point inside the record on.
func (s *scanner) here() (e encoded, short bool) {
	if len(s.rest) < fieldsAt {
		return nil, true
	}
	size := kindAt + int64(binary.LittleEndian.Uint32(s.rest[lengthAt:]))
	switch {
	case [saltSize]byte(s.rest) != s.segment.id.salt, size < fieldsAt, size > maxRecord:
		return nil, allZero(s.rest[lengthAt:])
	case size > int64(len(s.rest)):
		return nil, !onlyLengthIsWrong(s.rest)
	}
	e = s.rest[:size]
	if e.checksum() != binary.LittleEndian.Uint32(e[crcAt:]) || e.bodyAt() > len(e) {
		return nil, s.zerosBeginIn(e)
	}
	return e, false
}

// zerosBeginIn reports whether the file has only zeros from a point inside e, which is at the start
// of s.rest. A body may end with zeros of its own, so those at the very end of the file count only
// if they fill its last sector.
func (s *scanner) zerosBeginIn(e encoded) bool {
	if len(e) < len(s.rest) {
		return allZero(s.rest[len(e)-1:])
	}
	inLastSector := int((s.next-1)%sectorSize) + 1
	return allZero(e[max(len(e)-inLastSector, 0):])
}

// onlyLengthIsWrong reports whether b is one complete record in which only the length field is damaged.
func onlyLengthIsWrong(b []byte) bool {
	length := binary.LittleEndian.AppendUint32(nil, uint32(len(b)-kindAt))
	return crc32.Update(crc32.Checksum(length, castagnoli), castagnoli, b[kindAt:]) == binary.LittleEndian.Uint32(b[crcAt:])
}

func allZero(b []byte) bool { return len(bytes.TrimLeft(b, "\x00")) == 0 }

// skip advances to the next offset at which a record may begin, and returns the number of bytes skipped. It searches for the
// segment's salt, the eight random bytes that start every record.
func (s *scanner) skip() int {
	n := 1 + bytes.Index(s.rest[1:], s.segment.id.salt[:])
	if n == 0 {
		n = max(1, len(s.rest)-saltSize)
	}
	s.rest = s.rest[n:]
	return n
}

// fill reads until s.rest has at least maxRecord bytes, or reaches the end of the scanned range.
func (s *scanner) fill() {
	if len(s.rest) >= maxRecord || s.next == s.end {
		return
	}
	kept := copy(s.buf, s.rest)
	more := int(min(int64(len(s.buf)-kept), s.end-s.next))
	s.rest = s.buf[:kept+more]
	s.read(s.rest[kept:])
}

// read fills p from the file. It replaces an unreadable disk block with zeros, so a bad sector destroys only its own records.
func (s *scanner) read(p []byte) {
	for len(p) > 0 {
		n, err := s.disk.ReadAt(s.segment.Name, p, s.next)
		if n < len(p) {
			lost := min(len(p)-n, blockSize-int((s.next+int64(n))%blockSize))
			if err == nil || errors.Is(err, io.EOF) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
				lost = len(p) - n
			}
			if !errors.Is(err, io.EOF) {
				s.segment.Err = err
			}
			clear(p[n : n+lost])
			n += lost
		}
		p = p[n:]
		s.next += int64(n)
	}
}

// placeOf returns the byte range of e, which must be the record that was returned last.
func (s *scanner) placeOf(e encoded) block {
	end := s.next - int64(len(s.rest))
	return block{end - int64(len(e)), end}
}
