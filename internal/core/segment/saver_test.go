package segment

import (
	"errors"
	"slices"
	"testing"
	"time"
)

var errDisk = errors.New("the disk fails")

func TestWhatIsSavedSurvivesAPowerCut(t *testing.T) {
	disk := newFakeDisk()
	r := startSaver(t, disk, savedDay)
	r.commit(1, 10)
	r.add(11, 20)
	if err := r.Step(r.now, false); err != nil || r.Saved() != 10 {
		t.Fatalf("%d are saved without a sync: %v", r.Saved(), err)
	}
	disk.cutPower()
	startSaver(t, disk, savedDay.Add(time.Hour)).wantRestored(1, 10)
}

func TestWhatAKilledPeerWroteIsSyncedAtTheStart(t *testing.T) {
	disk := newFakeDisk()
	r := startSaver(t, disk, savedDay)
	r.commit(1, 1)
	r.add(2, 2)
	_ = r.Step(r.now, false)
	startSaver(t, disk, savedDay).wantRestored(1, 2)
	disk.cutPower()
	startSaver(t, disk, savedDay).wantRestored(1, 2)
}

func TestSyncsAreRareWhenNobodyWaitsAndNoneAtRest(t *testing.T) {
	disk := newFakeDisk()
	r := startSaver(t, disk, savedDay)
	r.wait(time.Hour)
	if len(disk.files) > 0 {
		t.Fatalf("a peer without messages made %v", disk.names())
	}
	for seq := range uint64(100) {
		r.add(seq+1, seq+1)
		_ = r.Step(r.now, false)
		r.wait(100 * time.Millisecond)
	}
	r.wait(time.Second)
	if disk.syncs != 11 || r.Saved() != 100 {
		t.Errorf("%d syncs in ten seconds saved %d", disk.syncs, r.Saved())
	}
	before := r.Status()
	r.wait(24 * time.Hour)
	if r.Status() != before {
		t.Errorf("at rest %+v became %+v", before, r.Status())
	}
}

func TestAFailureIsRetriedInANewSegment(t *testing.T) {
	for _, fault := range []string{"write", "sync"} {
		t.Run(fault, func(t *testing.T) {
			disk := newFakeDisk()
			r := startSaver(t, disk, savedDay)
			r.commit(1, 5)
			if fault == "write" {
				disk.failAppend = errDisk
			} else {
				disk.failSync = errDisk
			}
			r.add(6, 9)
			if err := r.Step(r.now, true); err != errDisk {
				t.Fatalf("the error is %v", err)
			}
			r.wait(time.Hour)
			if r.Saved() != 5 || len(disk.names()) != 1 {
				t.Fatalf("%d are saved, in %v", r.Saved(), disk.names())
			}
			disk.failAppend, disk.failSync = nil, nil
			r.wait(RetryInterval)
			if r.Saved() != 9 || r.Status().Err != nil {
				t.Fatalf("%d are saved: %v", r.Saved(), r.Status().Err)
			}
			disk.cutPower()
			r = startSaver(t, disk, r.now)
			r.wantRestored(1, 9)
			if missing := r.Found().Segments[1].Missing; missing != 0 {
				t.Errorf("%d segments count as missing", missing)
			}
		})
	}
}

func TestTheFolderKeepsItsBudget(t *testing.T) {
	disk := newFakeDisk()
	r := startSaver(t, disk, savedDay)
	for seq := uint64(1); seq < 30_000; seq += 50 {
		r.commit(seq, seq+49)
		r.wait(time.Millisecond)
	}
	if size := r.Status().Bytes; size < 1<<20 || size > 1<<20*5/4 {
		t.Errorf("the folder has %d bytes", size)
	}
	r = startSaver(t, disk, r.now)
	r.wantRestored(r.numbers()[0], 30_000)
}

func TestOldMessagesThatComeLateDoNotPushOutNewOnes(t *testing.T) {
	disk := newFakeDisk()
	r := startSaver(t, disk, savedDay)
	r.commit(50_000, 50_000)
	for seq := uint64(9000); seq > 0; seq-- {
		r.Add(AppendRecord(nil, savedMessage(seq, savedDay.Add(-time.Hour))))
		_ = r.Step(r.now, true)
	}
	if !slices.Contains(startSaver(t, disk, r.now).numbers(), 50_000) {
		t.Error("the newest message is gone")
	}
}

func TestExpiredSegmentsAreDeletedAndTheNoteStays(t *testing.T) {
	disk := newFakeDisk()
	disk.files["notes.txt"] = &fakeFile{}
	r := startSaver(t, disk, savedDay)
	for _, text := range []string{"old", "new"} {
		r.Add(AppendRecord(nil, &Record{Note: true, Published: r.now, Body: []byte(text)}))
	}
	r.commit(1, 3)
	r.wait(24 * time.Hour)
	r.commit(4, 6)
	r.wait(savedWeek - time.Hour)
	startSaver(t, disk, r.now).wantRestored(4, 6)
	r.wait(10 * savedWeek)
	got := startSaver(t, disk, r.now).restored
	if len(got) != 1 || string(got[0].Body) != "new" || !got[0].Published.Equal(savedDay) || len(disk.names()) != 1 || disk.files["notes.txt"] == nil {
		t.Errorf("%v hold %+v", disk.names(), got)
	}
}

func TestNothingIsDeletedUntilThePeerHasSettled(t *testing.T) {
	disk := newFakeDisk()
	startSaver(t, disk, savedDay).commit(1, 3)
	old := disk.names()[0]
	r := startSaver(t, disk, savedDay.Add(2*savedWeek))
	r.wantRestored(1, 3)
	r.wait(settleTime - time.Second)
	disk.failSync = errDisk
	r.add(4, 4) // a kept value, published again
	r.wait(time.Hour)
	if disk.files[old] == nil {
		t.Fatal("the expired segment is gone before anything was synced")
	}
	disk.failSync = nil
	disk.failRemove = errDisk
	r.wait(time.Hour)
	if r.Status().DeleteErr != errDisk || r.Status().Err != nil {
		t.Fatalf("status: %+v", r.Status())
	}
	disk.failRemove = nil
	r.wait(deleteRetry)
	if disk.files[old] != nil {
		t.Error("the expired segment stays")
	}
}

func TestAClockYearsAheadDeletesNothing(t *testing.T) {
	disk := newFakeDisk()
	startSaver(t, disk, savedDay).commit(1, 3)
	future := savedDay.AddDate(10, 0, 0)
	for run := range uint64(2) {
		r := startSaver(t, disk, future)
		if ahead := r.Found().ClockAhead; (ahead > 0) != (run == 0) {
			t.Errorf("in run %d the clock is %v ahead", run, ahead)
		}
		r.commit(4+run, 4+run)
		r.wait(24 * time.Hour)
		future = r.now
	}
	r := startSaver(t, disk, savedDay.Add(time.Hour))
	r.wantRestored(1, 5)
	for _, record := range r.restored {
		if record.Published.Before(savedDay) || record.Published.After(r.now) {
			t.Errorf("with the clock set, message %d is of %v", record.Seq, record.Published)
		}
	}
	r.wait(2 * savedWeek)
	if len(disk.names()) > 0 {
		t.Errorf("%v never expire", disk.names())
	}
}

func TestAClockYearsBehindMakesNoMessageOlder(t *testing.T) {
	disk := newFakeDisk()
	r := startSaver(t, disk, savedDay)
	r.commit(1, 1)
	r.wait(time.Hour)
	r.commit(2, 2)
	r = startSaver(t, disk, time.Unix(5, 0))
	if age := r.now.Sub(r.restored[0].Published); age != time.Hour || r.Found().ClockBehind == 0 {
		t.Errorf("the first message is %v old, and the clock %v behind", age, r.Found().ClockBehind)
	}
	r.wait(time.Minute)
	r.commit(3, 3)
	r = startSaver(t, disk, savedDay.Add(2*time.Hour))
	if got, want := r.restored[2].Published, savedDay.Add(time.Hour+time.Minute); !got.Equal(want) {
		t.Errorf("what was published without a clock is of %v, want %v", got, want)
	}
}

func TestSettingTheClockCorrectsWhatTheRunHasSaved(t *testing.T) {
	disk := newFakeDisk()
	r := startSaver(t, disk, time.Unix(5, 0))
	r.commit(1, 1)
	r.wait(time.Minute)
	r.FollowClock(r.now, savedDay)
	r.wait(time.Hour)
	disk.cutPower()
	r = startSaver(t, disk, savedDay.Add(2*time.Hour))
	if got, want := r.restored[0].Published, savedDay.Add(-time.Minute); !got.Equal(want) {
		t.Errorf("the message is of %v, want %v", got, want)
	}
}

func TestASegmentThatWasCutShortIsDamageAndATornTailIsNone(t *testing.T) {
	for _, left := range []int{0, 300, -len(AppendRecord(nil, savedMessage(1, savedDay)))} { // the last ends between two records
		disk := newFakeDisk()
		startSaver(t, disk, savedDay).commit(1, 5)
		r := startSaver(t, disk, savedDay)
		r.commit(6, 9)
		r.add(10, 10)
		_ = r.Step(r.now, false) // it writes, and does not sync
		torn := disk.files[disk.names()[1]]
		torn.data = torn.data[:len(torn.data)-10]
		startSaver(t, disk, savedDay).commit(11, 15)
		if found := startSaver(t, disk, savedDay).Found(); found.NewDamage || found.Segments[1].Torn == 0 {
			t.Fatalf("with a torn tail it finds %+v", found)
		}
		cut := disk.files[disk.names()[0]]
		if left < 0 {
			left += len(cut.data)
		}
		lost := int64(len(cut.data) - left)
		cut.data = cut.data[:left]
		if found := startSaver(t, disk, savedDay).Found(); !found.NewDamage || found.Segments[0].Damaged < lost || found.Segments[0].Torn > 0 {
			t.Errorf("with %d bytes cut off it finds %+v", lost, found)
		}
	}
}

func TestALaterFormatIsRefused(t *testing.T) {
	disk := newFakeDisk()
	disk.files["00000001-0123456789abcdef.v2.seg"] = &fakeFile{}
	if _, err := OpenSaver(disk, SaverConfig{}, savedDay, nil, nil); !errors.Is(err, ErrLaterFormat) {
		t.Errorf("the error is %v", err)
	}
}

func TestALowerBudgetMakesRoomOnAFullDisk(t *testing.T) {
	disk := newFakeDisk()
	r := startSaver(t, disk, savedDay)
	r.limit *= 4
	for seq := uint64(1); seq < 20_000; seq += 100 {
		r.commit(seq, seq+99)
	}
	disk.failAppend = errDisk
	r = startSaver(t, disk, savedDay)
	before := r.Status().Bytes
	r.add(20_001, 20_001)
	r.wait(settleTime - time.Second)
	if r.Status().Bytes != before {
		t.Fatal("segments were deleted at the start")
	}
	r.wait(time.Minute)
	if after := r.Status().Bytes; after > before/2 {
		t.Errorf("%d of %d bytes are left", after, before)
	}
}

// closedDisk takes no new file.
type closedDisk struct{ Disk }

func (closedDisk) Create(string) error { return errDisk }

func TestASegmentThatCannotBeMadeIsTriedAgain(t *testing.T) {
	disk := newFakeDisk()
	r := startSaver(t, disk, savedDay)
	r.disk = closedDisk{disk}
	r.add(1, 2)
	if err := r.Step(r.now, true); err != errDisk || r.Saved() > 0 || r.Status().Segments > 0 {
		t.Fatalf("the step says %v, and the status is %+v", err, r.Status())
	}
	r.disk = disk
	r.wait(RetryInterval)
	startSaver(t, disk, r.now).wantRestored(1, 2)
	wantNoDamage(t, disk)
}

func TestSegmentsThatSeemAncientStayForOneRetention(t *testing.T) {
	disk := newFakeDisk()
	startSaver(t, disk, savedDay).commit(1, 3)
	r := startSaver(t, disk, savedDay.AddDate(10, 0, 0))
	r.wait(savedWeek - 1)
	early := len(disk.names())
	if r.wait(time.Minute); early != 1 || len(disk.names()) > 0 {
		t.Errorf("there are %d segments, and then %v", early, disk.names())
	}
}

func TestAFileThatShrinksWhileItIsReadLosesOnlyItsEnd(t *testing.T) {
	disk := newFakeDisk()
	startSaver(t, disk, savedDay).commit(1, 100)
	f, err := openFolder(disk)
	if err != nil {
		t.Fatal(err)
	}
	s := &f.Segments[0]
	file := disk.files[s.Name]
	file.data = file.data[:len(file.data)/2]
	if f.read(s, shifted(0), func(*Record, block) {}); s.Messages != 49 || s.Err != nil {
		t.Errorf("%d messages are read: %v", s.Messages, s.Err)
	}
}
