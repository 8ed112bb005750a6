package segment

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/internal/core/wire"
)

// describe is all that a saver and its readers know of the segments.
func (l *smallLog) describe() string {
	c := l.Catalog()
	text := fmt.Sprintln(c.Weight, c.Limit, c.Horizon, c.Halfway)
	for _, s := range l.segments {
		x := s.extent
		table, err := x.readTable(l.indexes, true)
		keyed := table.keyed
		if x.table == nil {
			keyed, _ = x.readKeyed(l.indexes)
		}
		var weight int64
		for _, part := range s.ages {
			weight += part.weight
		}
		ages := []int64{weight, s.ages.oldest()} // how messages of one time are divided may differ
		text += fmt.Sprintln(x.File, x.Weight, x.keys, s.weight, s.Torn, s.values, s.newest.UnixNano(), ages, table.blocks, table.runs, table.topics, keyed, err)
		for _, p := range x.Parts {
			text += fmt.Sprintln(p.Origin, p.Name, p.Runs)
		}
	}
	return text
}

// The clock may be wrong while the segments are written, and at the next start.
func TestAStartLearnsTheSameFromIndexesAsFromSegments(t *testing.T) {
	anyError := rapid.SampledFrom([]time.Duration{0, -time.Hour, time.Hour})
	rapid.Check(t, func(t *rapid.T) {
		l := newSmallLog(t)
		l.cfg.Bytes = 1 << 15
		l.fill(3, func(r *Record) { r.Key = strings.Repeat("\x00", int(r.Seq%2)) + "key" })
		l.now = l.now.Add(anyError.Draw(t, "first error"))
		l.start()
		l.scatter(t)
		l.fill(1, nil)
		l.now = l.now.Add(anyError.Draw(t, "second error"))
		l.start()
		byIndexes := l.describe()
		read := firstChecked(l.segments, l.cfg.BlockBytes)
		for i, x := range l.Saver.Catalog().Extents {
			if i > 0 && x.Unread != (i < read) { // the first has no index if its end was dated back
				t.Fatalf("segment %d of %d is unread: %t", i, len(l.segments), x.Unread)
			}
		}
		l.indexes = newFakeDisk()
		if l.start(); l.describe() != byIndexes {
			t.Fatalf("the indexes say\n%s\nand the segments\n%s", byIndexes, l.describe())
		}
	})
}

func TestAnIndexThatTheDiskRefusesStaysInMemoryAndIsWrittenLater(t *testing.T) {
	l := newSmallLog(t)
	l.indexes.failAppend = errDisk
	l.fill(15, nil)
	if x := l.Saver.Catalog().Extents[0]; l.Status().IndexErrors != 1 || len(l.indexes.files) > 0 || !NewPager(l.files, l.indexes).Verify(x) {
		t.Errorf("the status is %+v, with %d indexes", l.Status(), len(l.indexes.files))
	}
	l.indexes.failAppend = nil
	l.fill(10, nil)
	if x := l.Saver.Catalog().Extents[0]; len(l.indexes.files) != 2 || x.table != nil {
		t.Errorf("%d indexes are written", len(l.indexes.files))
	}
}

// A checksum is no proof against a bug of another release.
func TestAnIndexWithWrongNumbersIsRefusedOrHarmless(t *testing.T) {
	l := newSmallLog(t)
	l.fill(15, func(r *Record) { r.Key = "key" })
	segment := l.segments[0]
	at := segment.extent.at
	file := l.indexes.files[indexName(segment.Name)]
	sound := file.data
	for _, bounds := range [][2]int64{{0, at.blocks}, {at.blocks, at.topics}, {at.topics, at.keys}, {at.keys, at.end}} {
		for i := bounds[0] + sectionHead; i < bounds[1]; i++ {
			for _, wrong := range []byte{0, 1, 0x7e, 0xff} {
				file.data = slices.Clone(sound)
				file.data[i] = wrong
				copy(file.data[bounds[0]:], new(numbers(file.data[bounds[0]+sectionHead:bounds[1]])).sealed(segment.id))
				if s, ok := readHead(l.indexes, segment, at.end, shifted(0)); ok {
					wantSaneIndex(t, l.indexes, s.extent)
				}
			}
		}
	}
}

func wantSaneIndex(t *testing.T, indexes Disk, x *Extent) {
	var runs []Run
	var blocks []block
	for _, p := range x.Parts {
		runs = append(runs, p.Runs[0])
	}
	if table, err := x.readTable(indexes, true); err == nil {
		blocks = table.blocks
		for _, r := range slices.Concat(table.runs...) {
			runs = append(runs, r.Run)
			table.topics[r.block].mayHave(math.MaxUint64)
		}
	}
	if keyed, err := x.readKeyed(indexes); err == nil {
		for _, k := range keyed {
			blocks = append(blocks, k.block)
			x.keys[k.kind]++
		}
	}
	badRun := func(r Run) bool { return r.First == 0 || r.Last < r.First || r.Last > wire.MaxSeq }
	badBlock := func(b block) bool { return b.from < 0 || b.to <= b.from || b.to > x.Size }
	if slices.ContainsFunc(runs, badRun) || slices.ContainsFunc(blocks, badBlock) {
		t.Fatalf("it believes the runs %v and the blocks %v", runs, blocks)
	}
}

func TestASectionRefusesANumberThatIsCutShortOrOutOfItsRange(t *testing.T) {
	for v, ok := range map[int64]bool{-1: false, 0: true, 299: true, 300: false} {
		whole := binary.AppendVarint(nil, v)
		s := section{rest: whole}
		if got := s.below(300); (s.err == nil) != ok || ok && got != v || !ok && got != 0 {
			t.Errorf("%d is read as %d: %v", v, got, s.err)
		}
		s = section{rest: whole[:len(whole)-1]}
		if s.number(); s.err == nil {
			t.Errorf("the beginning of %d is read", v)
		}
	}
}
