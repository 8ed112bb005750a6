package segment

import (
	"bytes"
	"encoding/binary"
	"io"
	"io/fs"
	"testing"
)

// shortReadDisk has one file in which all bytes are 1. A read that starts before offset failsAt ends there, with err.
type shortReadDisk struct {
	Disk
	failsAt int64
	err     error
}

func (d shortReadDisk) ReadAt(_ string, p []byte, offset int64) (int, error) {
	if offset >= d.failsAt {
		return copy(p, bytes.Repeat([]byte{1}, len(p))), nil
	}
	return copy(p, bytes.Repeat([]byte{1}, int(d.failsAt-offset))), d.err
}

func TestAFailedReadLosesOneDiskBlockUnlessTheFileHasEnded(t *testing.T) {
	const from, failsAt, end = 100, blockSize + 1000, 3 * blockSize
	for _, c := range []struct {
		err, reported error
		lostUpto      int
	}{
		{errDisk, errDisk, 2 * blockSize},
		{nil, nil, end},
		{io.EOF, nil, end},
		{fs.ErrNotExist, fs.ErrNotExist, end},
		{fs.ErrPermission, fs.ErrPermission, end},
	} {
		var segment Segment
		s := scanner{disk: shortReadDisk{failsAt: failsAt, err: c.err}, buf: bytes.Repeat([]byte{2}, end)}
		s.seek(&segment, block{from, end})
		s.fill()
		want := bytes.Repeat([]byte{1}, end)
		clear(want[failsAt:c.lostUpto])
		if !bytes.Equal(s.rest, want[from:]) || segment.Err != c.reported {
			t.Errorf("%v: %d bytes are lost, and the error is %v", c.err, bytes.Count(s.rest, []byte{0}), segment.Err)
		}
	}
}

func TestAScannerAllocatesOnlyForARangeThatExceedsItsBuffer(t *testing.T) {
	var s scanner
	var segment Segment
	s.seek(&segment, block{5000, 6000})
	allocations := testing.AllocsPerRun(100, func() { s.seek(&segment, block{6000, 7000}) })
	if len(s.buf) != 1000 || allocations > 0 {
		t.Errorf("the buffer has %d bytes, and a second range takes %v allocations", len(s.buf), allocations)
	}
}

func TestARecordIsIntactOnlyWithItsSaltAndAPossibleLength(t *testing.T) {
	withLength := func(length uint32) func(encoded) {
		return func(e encoded) { binary.LittleEndian.PutUint32(e[lengthAt:], length) }
	}
	for name, c := range map[string]struct {
		size   int
		change func(encoded)
		intact bool
	}{
		"the smallest record":      {size: fieldsAt, intact: true},
		"the largest record":       {size: maxRecord, intact: true},
		"a larger record":          {size: maxRecord + 1},
		"the salt of another file": {size: 100, change: func(e encoded) { e[0] ^= 1 }},
		"a length beyond the file": {size: 100, change: withLength(200)},
		"a length below the minimum": {size: 100, change: func(e encoded) {
			withLength(fieldsAt - kindAt - 1)(e)
			e[:fieldsAt-1].seal(0)
		}},
	} {
		disk := newFakeDisk()
		file := disk.put(headerAt(0), &Record{Note: true, Published: savedDay, Body: bytes.Repeat([]byte{1}, c.size-fieldsAt)})
		if c.change != nil {
			c.change(file.data[len(file.data)-c.size:])
		}
		visited := false
		contents, err := ReadFolder(disk, func(string, *Record) { visited = true })
		if damaged, _ := contents.Damage(); err != nil || visited != c.intact || (damaged == int64(c.size)) == c.intact {
			t.Errorf("%s: visited is %t, with %d damaged bytes: %v", name, visited, damaged, err)
		}
	}
}

// The file's new size has reached the disk, and its last sectors have not.
func TestZerosFromAnySectorOfTheLastRecordAreATornWrite(t *testing.T) {
	for size := 2 * sectorSize; size <= 3*sectorSize; size++ {
		disk := newFakeDisk()
		last := savedMessage(2, savedDay)
		last.Body = bytes.Repeat([]byte{'x'}, size)
		file := disk.put(headerAt(0), savedMessage(1, savedDay), last)
		for from := (len(file.data) - 1) / sectorSize * sectorSize; from > 0; from -= sectorSize {
			clear(file.data[from:])
			contents, err := ReadFolder(disk, func(string, *Record) {})
			if s := contents.Segments[0]; err != nil || s.Damaged > 0 || s.Messages != 1 || s.Torn != int64(len(AppendRecord(nil, last))) {
				t.Fatalf("with zeros from byte %d of %d: %d messages, %d damaged bytes and %d torn ones (%v)", from, len(file.data), s.Messages, s.Damaged, s.Torn, err)
			}
		}
	}
}
