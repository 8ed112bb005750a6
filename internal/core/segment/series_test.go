package segment

import (
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

func TestASeriesKeepsItsSegmentsUntilTheyAreSuperseded(t *testing.T) {
	disk := newFakeDisk()
	s, err := OpenSeries(disk, savedDay, rand.New(rand.NewPCG(1, 1)), nil)
	if err != nil {
		t.Fatal(err)
	}
	r := saverRun{Saver: s, t: t, now: savedDay}
	s.limit = 1 // no budget counts
	var numbers []uint64
	for seq := range uint64(5) {
		numbers = append(numbers, s.BeginNext())
		r.commit(seq+1, seq+1)
	}
	r.wait(century + savedWeek)
	if len(disk.names()) != 5 || s.Weight() != 5*blockSize || !r.Deadline().IsZero() {
		t.Fatalf("%v weigh %d, and the deadline is %v", disk.names(), s.Weight(), r.Deadline())
	}
	s.Supersede(numbers[2])
	_ = r.Step(r.now, false) // the files tell
	r.wait(time.Minute)
	names := disk.names()
	if len(names) != 3 || s.Lost(0) {
		t.Fatalf("%v are left", names)
	}
	delete(disk.files, names[1])
	if !s.Lost(numbers[3]) || s.Lost(numbers[4]) {
		t.Error("the loss of a segment is not told exactly")
	}
}

func TestASegmentWithAValueStaysUntilItIsReleased(t *testing.T) {
	disk := newFakeDisk()
	r := startSaver(t, disk, savedDay)
	r.PinValues()
	for i, body := range []string{"@a $keep=1 ~ on", "@a ~ $keep=1", "@b $keep=2 ~ on", "a $keep=1 ~", ""} {
		record := savedMessage(uint64(i+1), r.now)
		record.Body = []byte(body)
		r.Add(AppendRecord(nil, record))
		r.commit(1, 0)
		r.wait(24 * time.Hour)
	}
	all := disk.names()
	if r.Pinned() != 0 {
		t.Errorf("segment %d is held before it expires", r.Pinned())
	}
	for _, step := range []struct {
		release, held uint64
		left          []string
	}{{0, 3, []string{all[0], all[2]}}, {1, 3, all[2:3]}, {3, 0, nil}} {
		r.Release(step.release)
		r.wait(savedWeek)
		if !slices.Equal(disk.names(), step.left) || r.Pinned() != step.held || r.Status().Segments != len(step.left) {
			t.Errorf("after the release of %d, %v are left, and %d is held", step.release, disk.names(), r.Pinned())
		}
	}
}
