package valuefile_test

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	"hearsay/internal/core/segment"
	"hearsay/internal/core/wire"
)

// Any bytes in the place of a file of the sample.
func FuzzFile(f *testing.F) {
	paths, err := filepath.Glob("../../../../peer/testdata/data/v1-values/values/*.seg")
	if err != nil || len(paths) == 0 {
		f.Fatalf("the sample has no file (%v)", err)
	}
	sample, err := os.ReadFile(paths[0])
	if err != nil {
		f.Fatal(err)
	}
	f.Add(sample)
	f.Add(sample[:len(sample)/2])
	f.Add(bytes.Repeat(sample[40:], 2))
	f.Add(make([]byte, 100))
	f.Fuzz(func(t *testing.T, data []byte) {
		disk := newMemDisk()
		disk.files[filepath.Base(paths[0])] = &memFile{data, len(data)}
		wantUsable(t, disk)
	})
}

// Any record whose checksum and seal are right, and any note. FuzzFile hardly gets so far.
func FuzzRecord(f *testing.F) {
	f.Add("@a $keep=5", "anna", uint64(1), uint16(3), int64(0), []byte{4})
	f.Add("@a k=v $keep=5 $ttl=1000 $hide=1", "anna", uint64(1), uint16(0), int64(-time.Hour), []byte{5})
	f.Add("@a $keep=5 $of="+string(anna)+".9 $by=ben $age=7", "anna", uint64(1), uint16(3), int64(time.Hour), []byte{})
	f.Add("@a $keep=5", "no name\n", uint64(1), uint16(3), int64(1<<62), []byte{0xff})
	f.Add("@a $keep=5", "anna", uint64(0), uint16(3), int64(-1<<62), []byte{})
	f.Add("@a $keep=5", "anna", uint64(1<<64-1), uint16(3), int64(0), []byte{})
	f.Add("@a $keep=5", "anna", uint64(1), uint16(65535), int64(0), []byte{})
	f.Add("@a", "anna", uint64(1), uint16(3), int64(0), bytes.Repeat([]byte{0xff}, 11))
	unsealed := wire.AppendHead(nil, &wire.Head{})[len("@"):]
	f.Fuzz(func(t *testing.T, head, name string, seq uint64, size uint16, after int64, note []byte) {
		if len(head) > wire.MaxBody || len(name) > 255 || len(note) > wire.MaxBody {
			t.Skip("no record has room for it")
		}
		body := append([]byte(head), unsealed...)
		if bytes.Count(body, []byte("~")) == 1 {
			wire.NewSealer(anna).Seal(body, seq)
		}
		body = append(body, make([]byte, size)...)
		at := day.Add(time.Duration(after))
		disk := newMemDisk()
		saver, err := segment.OpenSeries(disk, day, rand.New(rand.NewPCG(1, 1)), func(*segment.Record) {})
		must(t, err)
		saver.Add(segment.AppendRecord(nil, &segment.Record{Origin: anna, Name: name, Seq: seq, Published: at, Before: at, Body: body}))
		saver.Add(segment.AppendRecord(nil, &segment.Record{Note: true, Published: at, Body: note}))
		must(t, saver.Step(day, true))
		wantUsable(t, disk)
	})
}

// wantUsable starts on a disk. A neighbor must take each value, and all must survive being written again.
func wantUsable(t *testing.T, disk *memDisk) {
	m := boot(t, newMemDisk(), disk, day.Add(time.Minute))
	for _, v := range m.table.Since(0) {
		if v.Replaced {
			continue
		}
		frame := wire.AppendValue(nil, v.Context, v.AppendCopy(nil, 0))
		if n, err := wire.Decode(frame, new(wire.Frame)); n != len(frame) {
			t.Fatalf("a neighbor refuses %.200q: %v", frame, err)
		}
	}
	demand := m.files.Demand()
	demand.Damaged = true
	m.files.Add(m.feeder.Next(m.now, demand, true))
	m.run(time.Millisecond)
	if next := boot(t, newMemDisk(), disk, m.started); next.table.Len() != m.table.Len() || next.table.Floor() != m.table.Floor() {
		t.Fatalf("written again, the table has %+v, and it had %+v", next.table.Stats(), m.table.Stats())
	}
}
