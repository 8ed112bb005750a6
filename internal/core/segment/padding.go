package segment

import (
	"bytes"
	"encoding/binary"
)

// A sync of a file that has grown also commits the file system's journal, which writes about three more blocks. So while syncs
// are small, the saver extends the open segment with padding, and the next records overwrite it:
//
//	padding = salt(8) filler(4) length(4) | filler
//
// The padding begins like a record that is longer than the file, so it reads as an unfinished write. Each append moves that
// head behind its records.
//
// Overwritten sectors reach the disk in any order. After a power cut, a sector may still have padding while later ones have
// records. The filler is derived from the salt, and is not zeros, because a damaged sector often reads as zeros. So filler inside
// a record means that the record was never synced, unless a later one says otherwise (syncflag.go). All other defects count as
// damage.
const (
	// paddingSize is how far the padding reaches. Renewing it costs one commit of the journal, for about 500 small messages.
	// It must be less than maxRecord.
	paddingSize = 64 << 10
	// smallSync is the size from which a sync gains too little, because each padded block is written twice.
	smallSync = blockSize
	// smallSyncsBeforePadding is how many small syncs in a row start the padding. A single one between bursts does not.
	smallSyncsBeforePadding = 8

	paddingHead = kindAt
	// sectorSize is the least that a disk writes at a time.
	sectorSize = 512
)

// filler returns the bytes that the padding repeats, from each offset that is a multiple of their length.
func (id segmentID) filler() (filler [saltSize]byte) {
	for i, b := range id.salt {
		filler[i] = ^b | 1
	}
	return filler
}

// padding returns size bytes of padding, for records that end at offset. size must be at least paddingHead.
func (id segmentID) padding(offset int64, size int) []byte {
	filler := id.filler()
	padding := bytes.Repeat(filler[:], size/saltSize+2)[offset%saltSize:][:size]
	copy(padding, id.salt[:])
	binary.LittleEndian.PutUint32(padding[lengthAt:], maxRecord-kindAt)
	return padding
}

// padState is the state with which a Saver pads the open segment. The zero value is for a new segment.
type padState struct {
	smallSyncs int   // how many of the latest syncs in a row were small
	end        int64 // where the padding ends, at the end of a block; the segment has none if its records reach that far
}

// PadWith makes the saver pad its open segment. padder must write to the saver's Disk. Use it on a file system on which a sync
// costs less after overwriting than after appending. Call it before the first Step.
func (s *Saver) PadWith(padder Padder) { s.padder = padder }

// wasPadded reports whether the open segment has had padding.
func (s *Saver) wasPadded() bool { return s.pad.end > 0 }

// appendRecords writes records to the open segment, whose Size must already include them.
func (s *Saver) appendRecords(records []byte) error {
	segment := s.last()
	if segment.Size >= s.pad.end {
		return s.disk.Append(segment.Name, records)
	}
	size := paddingHead
	if segment.Size+paddingHead > s.pad.end {
		s.pad.end += blockSize
		size = int(s.pad.end - segment.Size)
	}
	return s.padder.AppendPadded(segment.Name, records, segment.id.padding(segment.Size, size))
}

// renewPadding pads the open segment if that pays. Call it just before a sync, which then commits the file's new size.
func (s *Saver) renewPadding() {
	segment := s.last()
	if s.padder == nil || segment.Size-segment.synced >= smallSync {
		s.pad.smallSyncs = 0
		return
	}
	s.pad.smallSyncs++
	if s.pad.smallSyncs < smallSyncsBeforePadding || segment.Size+smallSync < s.pad.end {
		return
	}
	end := min(segment.Size+paddingSize, s.segmentSize()) / blockSize * blockSize
	if end <= max(s.pad.end, segment.Size+paddingHead) {
		return
	}
	s.pad.end = end
	// The records may fit on a disk that has no room for all of the padding. The sync reports any other failure.
	_ = s.padder.AppendPadded(segment.Name, nil, segment.id.padding(segment.Size, int(end-segment.Size)))
}

// trimPadding removes the padding of the open segment. It leaves a segment with unsynced records alone, because after a power
// cut the padding may be needed to tell them from damage.
func (s *Saver) trimPadding() {
	segment := s.last()
	if segment.Size < s.pad.end && segment.synced == segment.Size {
		_ = s.padder.Trim(segment.Name) // padding that remains is harmless, as after a crash
	}
	s.pad = padState{}
}

// tail is the rest of a segment, from an offset at which no intact record begins.
type tail struct {
	id     segmentID
	offset int64
	bytes  []byte
}

// startsWithHead reports whether the tail begins with the head of the padding. If a sector ends within the head, a later write
// may have replaced the part in the next sector.
func (t tail) startsWithHead() bool {
	size := lengthAt
	if inSector := int(sectorSize - t.offset%sectorSize); inSector > saltSize {
		size = min(size, inSector)
	}
	return bytes.HasPrefix(t.bytes, t.id.padding(t.offset, paddingHead)[:size])
}

// hasFillerInRecord reports whether a part of the tail's first record is still filler.
func (t tail) hasFillerInRecord() bool {
	// The record's length may be damaged, but the record cannot reach beyond the next salt.
	record := t.bytes
	if next := bytes.Index(record[1:], t.id.salt[:]); next >= 0 {
		record = record[:1+next]
	}
	filler := t.id.filler()
	at := bytes.Index(record, filler[:])
	if at < 0 {
		return false
	}
	for at > 0 && record[at-1] == filler[(t.offset+int64(at)-1)%saltSize] {
		at--
	}
	if !bytes.HasPrefix(record, t.id.salt[:min(at, saltSize)]) {
		return false
	}
	if at < fieldsAt {
		return true
	}
	size := kindAt + int64(binary.LittleEndian.Uint32(record[lengthAt:]))
	return int64(at) < size && size <= maxRecord
}

// isPadding reports whether the tail has padding, and otherwise only zeros. A file system zeroes the rest of the last block when
// it truncates a file, and a power cut may then restore the file's size.
func (t tail) isPadding() bool {
	head, filler := t.id.padding(t.offset, paddingHead), t.id.filler()
	for i, b := range t.bytes {
		want := filler[(t.offset+int64(i))%saltSize]
		if i < len(head) {
			want = head[i]
		}
		if b != 0 && b != want {
			return false
		}
	}
	return bytes.Contains(t.bytes, filler[:]) || bytes.HasPrefix(t.bytes, head)
}
