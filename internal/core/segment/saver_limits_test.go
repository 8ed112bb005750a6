package segment

import (
	"testing"
	"time"
)

// fullSegment is the segment size of a saver from startSaver.
const fullSegment = 1 << 20 / segmentShare

func TestASaverIsFullWithOneSegmentOfPendingBytes(t *testing.T) {
	for size, want := range map[int]bool{fullSegment - 1: false, fullSegment: true} {
		r := startSaver(t, newFakeDisk(), savedDay)
		r.Add(AppendRecord(nil, messageOfSize(1, size)))
		if r.Full() != want {
			t.Errorf("with %d pending bytes, Full returns %t", size, r.Full())
		}
	}
}

func TestASegmentEndsExactlyAtItsSizeOrAge(t *testing.T) {
	room := fullSegment - len(appendHeader(nil, headerAt(0)))
	large := AppendRecord(nil, &Record{Note: true, Published: savedDay, Body: make([]byte, fullSegment/noteShare)})
	roomWithNote := room - fullSegment + blockSize + (noteShare-2)*len(large) // the segment has the note and its copy
	for name, c := range map[string]struct {
		note     []byte
		size     int
		age      time.Duration
		segments int
	}{
		"one byte is left":              {size: room - 1, segments: 1},
		"it is full":                    {size: room, segments: 2},
		"a large note makes it larger":  {note: large, size: roomWithNote - 1, segments: 1},
		"it is full with a large note":  {note: large, size: roomWithNote, segments: 2},
		"it has reached its oldest age": {size: 200, age: savedWeek / segmentShare, segments: 1},
		"it is older":                   {size: 200, age: savedWeek/segmentShare + 1, segments: 2},
	} {
		r := startSaver(t, newFakeDisk(), savedDay)
		r.Add(AppendRecord(c.note, messageOfSize(1, c.size)))
		r.stepAt(r.now, true)
		r.wait(c.age)
		r.commit(2, 2)
		if got := r.Status().Segments; got != c.segments {
			t.Errorf("%s: there are %d segments, want %d", name, got, c.segments)
		}
	}
}

func TestThePendingBufferDoublesWhileSmallAndThenTakesItsFinalSize(t *testing.T) {
	const final = fullSegment * 3 / 2
	for _, c := range []struct {
		sizes []int
		want  int
	}{
		{[]int{1000, 1000}, 2000},
		{[]int{1000, 1001}, 4002},
		{[]int{fullSegment / 16}, fullSegment / 8},
		{[]int{fullSegment/16 + 1}, final},
		{[]int{fullSegment / 2, fullSegment}, final},
		{[]int{1000, final - 1000}, final},
		{[]int{1000, final - 999}, 2 * (final + 1)},
	} {
		r := startSaver(t, newFakeDisk(), savedDay)
		for _, size := range c.sizes {
			r.Add(AppendRecord(nil, messageOfSize(1, size)))
		}
		if got := cap(r.pending); got != c.want {
			t.Errorf("after records of %v bytes, the capacity is %d, want %d", c.sizes, got, c.want)
		}
	}
}

func TestARareSyncHappensExactlyAtItsInterval(t *testing.T) {
	r := startSaver(t, newFakeDisk(), savedDay)
	r.SyncEvery(10 * time.Second)
	r.commit(1, 1)
	r.add(2, 2)
	r.stepAt(atSecond(10).Add(-1), false)
	early := r.Saved()
	r.stepAt(atSecond(10), false)
	if early != 1 || r.Saved() != 2 {
		t.Errorf("%d records are saved just before the interval ends, and %d at its end", early, r.Saved())
	}
}

func TestOnlyTheFirstSyncOfASegmentRenamesTheMarker(t *testing.T) {
	disk := newFakeDisk()
	r := startSaver(t, disk, savedDay)
	r.commit(1, 1)
	first := disk.markers()
	r.commit(2, 2)
	if got := disk.markers(); got != first || got == "" {
		t.Errorf("the marker changes from %q to %q", first, got)
	}
}

func TestBeginNextPanicsIfRecordsAreNotSynced(t *testing.T) {
	r := startSaver(t, newFakeDisk(), savedDay)
	r.add(1, 1)
	defer func() {
		if recover() == nil {
			t.Error("BeginNext returns")
		}
	}()
	r.BeginNext()
}
