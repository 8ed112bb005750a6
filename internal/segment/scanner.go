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
	// blockSize is what a disk loses when it cannot read, and the least that a file takes.
	blockSize = 4 << 10
)

// scanner finds the intact records of a segment.
type scanner struct {
	disk    Disk
	segment *Segment // is told of the damage
	buf     []byte   // reused for all segments
	rest    []byte   // of buf: read, and not yet scanned
	next    int64    // the offset of what follows rest
	end     int64
}

// begin turns to the first bytes of a segment.
func (s *scanner) begin(segment *Segment, bytes int64) {
	s.seek(segment, block{0, min(bytes, segment.Size)})
}

// seek turns to a piece of a segment. The records of a piece up to readSize are good until the next call.
func (s *scanner) seek(segment *Segment, b block) {
	s.segment = segment
	s.rest = nil
	s.next = b.from
	s.end = b.to
	if size := int(min(b.to-b.from, readSize)); len(s.buf) < size {
		s.buf = make([]byte, size)
	}
}

// record returns the next intact record, which is good until the next call; nil at the end.
func (s *scanner) record() encoded {
	var skipped int64
	cutShort := false // what is skipped begins as an unfinished write does
	for s.fill(); len(s.rest) > 0; s.fill() {
		e, short := s.here()
		if e != nil {
			s.segment.Damaged += skipped
			s.rest = s.rest[len(e):]
			return e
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

// here returns the record with which rest begins, if it is intact. Otherwise it reports whether the file ends before the record
// does, or has only zeros from within the record on. That is what a power cut leaves of a write.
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
		return nil, len(e) < len(s.rest) && allZero(s.rest[len(e)-1:])
	}
	return e, false
}

// onlyLengthIsWrong reports whether b is one whole record, but for its length.
func onlyLengthIsWrong(b []byte) bool {
	length := binary.LittleEndian.AppendUint32(nil, uint32(len(b)-kindAt))
	return crc32.Update(crc32.Checksum(length, castagnoli), castagnoli, b[kindAt:]) == binary.LittleEndian.Uint32(b[crcAt:])
}

func allZero(b []byte) bool { return len(bytes.TrimLeft(b, "\x00")) == 0 }

// skip goes on to where the next salt may begin, and returns how far that is.
func (s *scanner) skip() int {
	n := 1 + bytes.Index(s.rest[1:], s.segment.id.salt[:])
	if n == 0 {
		n = max(1, len(s.rest)-saltSize)
	}
	s.rest = s.rest[n:]
	return n
}

// fill sees to it that rest holds the longest record, or the end of the file.
func (s *scanner) fill() {
	if len(s.rest) >= maxRecord || s.next == s.end {
		return
	}
	kept := copy(s.buf, s.rest)
	more := int(min(int64(len(s.buf)-kept), s.end-s.next))
	s.rest = s.buf[:kept+more]
	s.read(s.rest[kept:])
}

// read fills p. A block that cannot be read becomes zeros, so a bad sector costs no more than its records.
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

// placeOf is where the last record lies, which is e.
func (s *scanner) placeOf(e encoded) block {
	end := s.next - int64(len(s.rest))
	return block{end - int64(len(e)), end}
}
