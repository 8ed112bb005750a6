package segment

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/internal/core/deadline"
)

// countingDisk counts what a saver's status must count.
type countingDisk struct {
	*fakeDisk
	written, errors uint64
	changes         int
}

func (d *countingDisk) count(err error) error {
	d.changes++
	if err != nil && err == errDisk {
		d.errors++
	}
	return err
}

func (d *countingDisk) Append(name string, p []byte) error {
	if d.failAppend == nil {
		d.written += uint64(len(p))
	}
	return d.count(d.fakeDisk.Append(name, p))
}

func (d *countingDisk) Sync(name string) error { return d.count(d.fakeDisk.Sync(name)) }

func (d *countingDisk) Mark(former, name string) error { return d.count(d.fakeDisk.Mark(former, name)) }

func (d *countingDisk) Remove(name string) error { return d.count(d.fakeDisk.Remove(name)) }

const modelRetain = time.Hour

// saverModel is a saver on a disk that fails at times, and what it was given.
type saverModel struct {
	*Saver
	disk      *countingDisk
	now       time.Time
	syncEvery time.Duration
	records   []Record // of this run
	safe      []Record // of earlier runs
	seq       uint64
}

func (m *saverModel) start(t *rapid.T) {
	m.disk = &countingDisk{fakeDisk: m.disk.fakeDisk}
	var err error
	m.Saver, err = OpenSaver(m.disk, SaverConfig{modelRetain, 1 << 20}, m.now, rand.New(rand.NewPCG(m.seq, uint64(m.disk.syncs))), func(*Record) {})
	if err != nil || m.Found().NewDamage || m.Found().ClockBehind != 0 || m.Found().ClockAhead != 0 {
		t.Fatalf("the start finds %+v: %v", m.Found(), err)
	}
	m.SyncEvery(m.syncEvery)
	m.records = nil
	m.step(t, false)
}

func (m *saverModel) cutPower(t *rapid.T) {
	m.safe = append(m.safe, m.records[:m.Saved()]...)
	m.disk.cutPower()
	if rapid.IntRange(0, 4).Draw(t, "without its marker") == 4 { // as a folder of an earlier release
		maps.DeleteFunc(m.disk.files, func(name string, _ *fakeFile) bool { return strings.HasPrefix(name, "segments-") })
	}
	m.start(t)
}

func (m *saverModel) add(t *rapid.T) {
	m.seq++
	r := savedMessage(m.seq, m.now)
	if rapid.IntRange(0, 4).Draw(t, "note") == 4 {
		r = &Record{Note: true, Published: m.now, Body: r.Body}
	}
	m.records = append(m.records, *r)
	m.Add(AppendRecord(nil, r))
	waiting := rapid.Bool().Draw(t, "waiting")
	if m.step(t, waiting); waiting && m.Status().Err == nil && m.Saved() != m.Added() {
		t.Fatalf("a caller waits, and %d of %d records are saved", m.Saved(), m.Added())
	}
}

func (m *saverModel) step(t *rapid.T, waiting bool) {
	if err := m.Step(m.now, waiting); err != m.Status().Err {
		t.Fatalf("the step says %v, and the status %v", err, m.Status().Err)
	}
}

// wait steps at each deadline, and just before it, where nothing may happen.
func (m *saverModel) wait(t *rapid.T) {
	pauses := []time.Duration{time.Millisecond, time.Second, 3 * time.Second, 5 * time.Minute, modelRetain}
	if m.disk.failAppend != nil || m.disk.failSync != nil {
		pauses = pauses[:3]
	}
	end := m.now.Add(rapid.SampledFrom(pauses).Draw(t, "pause"))
	for steps := 0; m.now.Before(end); steps++ {
		next := later(m.now, deadline.Earlier(m.Deadline(), end))
		if next.After(m.now) {
			before := m.disk.changes
			m.now = next.Add(-1)
			if m.step(t, false); m.disk.changes != before {
				t.Fatalf("it has work at %v, before its deadline", m.now)
			}
		}
		m.now = next
		if m.step(t, false); steps == 1000 {
			t.Fatalf("the deadline stays at %v", m.Deadline())
		}
	}
	m.checkOnTime(t)
}

func (m *saverModel) checkOnTime(t *rapid.T) {
	if m.Status().Errors > 0 {
		return
	}
	for _, r := range m.records[m.Saved():] {
		if age := m.now.Sub(r.Published); age >= max(m.syncEvery, syncInterval) || r.Note && age >= syncInterval {
			t.Fatalf("a record is not saved after %v: %+v", age, r)
		}
	}
	_, _ = ReadFolder(m.disk.fakeDisk, func(_ string, r *Record) { // check has its error
		grace := modelRetain/segmentShare + m.syncEvery + 2*syncInterval
		if !r.Note && m.now.Sub(r.Published) > modelRetain+grace && m.now.Sub(m.retention.started) > settleTime+grace {
			t.Fatalf("message %d of %v is kept at %v", r.Seq, r.Published, m.now)
		}
	})
}

func (m *saverModel) fail(t *rapid.T) {
	d := m.disk
	faults := []*error{&d.failAppend, &d.failSync, &d.failMark, new(error), new(error), new(error)}
	for _, fault := range faults {
		*fault = nil
	}
	*rapid.SampledFrom(faults).Draw(t, "fault") = errDisk
}

// check compares the status with the disk, and looks at what a power cut would leave.
func (m *saverModel) check(t *rapid.T) {
	after := &fakeDisk{files: maps.Clone(m.disk.files)}
	var size int64
	for i, name := range m.disk.names() {
		if i > 0 && name[:8] == m.disk.names()[i-1][:8] {
			t.Fatalf("two of %v have one number", m.disk.names())
		}
		size += int64(len(m.disk.files[name].data))
		after.files[name] = new(*m.disk.files[name])
	}
	s := m.Status()
	if s.Segments != len(m.disk.names()) || s.Written != m.disk.written || s.Errors != m.disk.errors || s.Errors == 0 && len(m.safe) == 0 && s.Bytes < size {
		t.Fatalf("the status is %+v, and the disk has %v of %d bytes, after %d written and %d errors", s, m.disk.names(), size, m.disk.written, m.disk.errors)
	}
	after.cutPower()
	found := map[string]bool{}
	contents, err := ReadFolder(after, func(_ string, r *Record) { found[string(r.Body)] = true })
	if bytes, missing := contents.Damage(); err != nil || bytes > 0 || missing > 0 {
		t.Fatalf("a power cut would leave %+v: %v", contents, err)
	}
	newestNote := true
	for _, r := range slices.Backward(slices.Concat(m.safe, m.records[:m.Saved()])) {
		due := r.Note && newestNote || !r.Note && m.now.Sub(r.Published) < modelRetain
		if due && !found[string(r.Body)] {
			t.Fatalf("a power cut would take %+v", r)
		}
		newestNote = newestNote && !r.Note
	}
}

func TestASaverKeepsItsPromisesWhateverItsDiskDoes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := &saverModel{disk: &countingDisk{fakeDisk: newFakeDisk()}, now: savedDay}
		m.syncEvery = rapid.SampledFrom([]time.Duration{0, time.Minute}).Draw(t, "sync every")
		m.start(t)
		t.Repeat(map[string]func(*rapid.T){"add": m.add, "more": m.add, "wait": m.wait, "fail": m.fail, "cut": m.cutPower, "": m.check})
	})
}

func TestRareSyncsWriteNothingBeforeTheirTimeUnlessTheSaverIsFull(t *testing.T) {
	disk := newFakeDisk()
	r := startSaver(t, disk, savedDay)
	r.SyncEvery(time.Hour)
	r.commit(1, 1)
	written := r.Status().Written
	seq := uint64(2)
	for ; !r.Full(); seq++ {
		r.wait(time.Second)
		if err := r.Step(r.now, false); err != nil || r.Status().Written != written {
			t.Fatalf("before message %d it has %+v", seq, r.Status())
		}
		r.add(seq, seq)
	}
	err := r.Step(r.now, false)
	if s := r.Status(); err != nil || r.Saved() != seq-1 || s.Syncs != 2 || s.Written < testBudget/segmentShare || s.Written > testBudget/segmentShare+1000 {
		t.Errorf("when it is full it has %+v", s)
	}
}

func TestAFailingDiskIsTriedOnlyAtItsInterval(t *testing.T) {
	disk := newFakeDisk()
	r := startSaver(t, disk, savedDay)
	r.SyncEvery(time.Hour)
	disk.failSync = errDisk
	r.add(1, 1)
	for range 21 {
		_ = r.Step(r.now, true) // the status tells
		r.now = r.now.Add(RetryInterval / 4)
	}
	disk.failSync = nil
	if r.wait(RetryInterval); r.Status().Errors != 6 || r.Saved() != 1 || len(disk.names()) != 1 || r.number != 2 {
		t.Errorf("it has %+v, in %v", r.Status(), disk.names())
	}
}

func TestOnlyALargeStepForwardOfTheClockCorrectsTheSavedTimes(t *testing.T) {
	const behind = time.Hour // of the run's clock at its start
	for step, corrects := range map[time.Duration]bool{-time.Hour: false, ClockStepMin - 1: false, ClockStepMin: true} {
		disk := newFakeDisk()
		startSaver(t, disk, savedDay).commit(1, 1)
		r := startSaver(t, disk, savedDay.Add(-behind))
		r.commit(2, 2)
		for range 3 {
			r.FollowClock(r.now, r.now.Add(behind+step))
			r.wait(time.Second)
		}
		r.commit(3, 3)
		var got []time.Duration
		if _, err := ReadFolder(disk, func(_ string, r *Record) { got = append(got, r.Published.Sub(savedDay)) }); err != nil {
			t.Fatal(err)
		}
		shift, segments := time.Duration(0), 2
		if corrects {
			shift, segments = step, 3
		}
		if !slices.Equal(got, []time.Duration{0, shift, shift + 3*time.Second}) || len(disk.names()) != segments {
			t.Errorf("after a step of %v the times are %v, in %v", step, got, disk.names())
		}
	}
}

func TestAMarkerComesBackFromItsNameAndTheLaterOfTwoCounts(t *testing.T) {
	anyMarker := rapid.Custom(func(t *rapid.T) marker {
		return marker{rapid.Uint64Range(0, 3).Draw(t, "oldest"), rapid.Uint64Range(0, 3).Draw(t, "newest"), rapid.Int64Range(-1, 2).Draw(t, "synced")}
	})
	rapid.Check(t, func(t *rapid.T) {
		a, b := anyMarker.Draw(t, "a"), anyMarker.Draw(t, "b")
		parsed, ok := parseMarkerName(a.name())
		if _, copied := parseMarkerName(a.name() + ".bak"); copied || ok != (a.oldest > 0 && a.synced >= 0) || ok && parsed != a {
			t.Fatalf("%s is %+v: %t", a.name(), parsed, ok)
		}
		want := a
		if fmt.Sprint(b.newest, b.synced+1) > fmt.Sprint(a.newest, a.synced+1) {
			want = b
		}
		if want.oldest = max(a.oldest, b.oldest); a.merge(b) != want {
			t.Fatalf("%+v and %+v are %+v", a, b, a.merge(b))
		}
	})
}

func TestAMarkerThatCannotBeChangedOrSyncedIsCountedAndClaimsNothing(t *testing.T) {
	for _, fault := range []string{"sync", "remove"} {
		disk := newFakeDisk()
		startSaver(t, disk, savedDay).commit(1, 1)
		disk.files[marker{oldest: 1}.name()] = new(fakeFile) // of an earlier copy
		r := startSaver(t, disk, savedDay)
		*map[string]*error{"sync": &disk.failSync, "remove": &disk.failRemove}[fault] = errDisk
		r.wait(savedWeek + time.Second)
		if s := r.Status(); s.MarkErr != errDisk || s.Errors == 0 || s.Errors > 9 || (len(disk.files) == 0) != (fault == "sync") {
			t.Errorf("%s: %d files are left, and the status is %+v", fault, len(disk.files), s)
		}
		wantNoDamage(t, disk)
		before := len(disk.files)
		if r.Stop(); len(disk.files) != before {
			t.Errorf("%s: a run that has synced nothing leaves a marker", fault)
		}
	}
}

func TestRecordsMayBeEncodedSideBySideWithAnyOrigins(t *testing.T) {
	disk := newFakeDisk()
	r := startSaver(t, disk, savedDay)
	var encoder Encoder
	var records []byte
	var want []string
	for seq, origin := range []int{0, 0, 1, 0} {
		record := savedMessage(uint64(seq+1), savedDay)
		record.Origin = smallOrigin(origin)
		records = encoder.Append(records, record)
		want = append(want, fmt.Sprint(record.Origin, record.Seq, string(record.Body)))
	}
	r.Add(records)
	r.commit(1, 0)
	var got []string
	for _, record := range startSaver(t, disk, savedDay).restored {
		got = append(got, fmt.Sprint(record.Origin, record.Seq, string(record.Body)))
	}
	if !slices.Equal(got, want) || r.Added() != 4 || r.Catalog() != nil {
		t.Errorf("it restores %v, want %v", got, want)
	}
	r.RestoreValues(nil) // without a catalog the start has read all
}

func TestANoteAndACorrectionOfTheClockAreNotPutOff(t *testing.T) {
	disk := newFakeDisk()
	r := startSaver(t, disk, savedDay)
	r.SyncEvery(time.Hour)
	r.FollowClock(r.now, r.now.Add(time.Hour))
	if r.wait(time.Second); len(disk.files) > 0 {
		t.Error("a correction of nothing makes a segment")
	}
	r.commit(1, 1)
	r.Add(AppendRecord(nil, &Record{Note: true, Published: r.now}))
	if r.wait(syncInterval); r.Saved() != 2 {
		t.Error("a note waits")
	}
	r.add(2, 2)
	if r.wait(time.Minute); r.Saved() != 2 {
		t.Error("a message after a note does not wait")
	}

	r = startSaver(t, newFakeDisk(), savedDay)
	r.commit(1, 1)
	r.add(2, 2)
	_ = r.Step(r.now, false) // it writes, and does not sync
	r.FollowClock(r.now, r.now.Add(time.Hour))
	if r.wait(2 * syncInterval); r.Status().Segments != 2 || r.last().header.step != time.Hour {
		t.Errorf("a correction during a write leaves %+v", r.Status())
	}
}

func TestWhatAWrongClockHasDatedAheadEndsWhenTheNextSegmentBegan(t *testing.T) {
	for _, behind := range []time.Duration{0, 3 * time.Hour} {
		disk := newFakeDisk()
		startSaver(t, disk, savedDay).commit(1, 1)
		startSaver(t, disk, savedDay.AddDate(10, 0, 0)).commit(2, 2)
		r := startSaver(t, disk, savedDay.Add(time.Hour))
		r.commit(3, 3)
		r.wait(time.Hour)
		r.commit(4, 4)
		r = startSaver(t, disk, r.now.Add(-behind))
		var ages []time.Duration
		for _, record := range r.restored {
			ages = append(ages, r.now.Sub(record.Published))
		}
		if want := []time.Duration{2 * time.Hour, time.Hour, time.Hour, 0}; !slices.Equal(ages, want) {
			t.Errorf("%v behind, the messages have the ages %v, want %v", behind, ages, want)
		}
	}
}

// unlistedDisk cannot list its files.
type unlistedDisk struct{ Disk }

func (unlistedDisk) List() ([]File, error) { return nil, errDisk }

func TestAFolderThatCannotBeListedIsRefusedAndIsNotLost(t *testing.T) {
	disk := unlistedDisk{newFakeDisk()}
	_, seriesErr := OpenSeries(disk, savedDay, nil, nil)
	_, surveyErr := OpenSurvey(disk, nil)
	_, readErr := ReadFolder(disk, nil)
	r := startSaver(t, newFakeDisk(), savedDay)
	r.commit(1, 1)
	r.disk = disk
	if seriesErr != errDisk || surveyErr != errDisk || readErr != errDisk || r.Lost(0) {
		t.Errorf("they say %v, %v and %v", seriesErr, surveyErr, readErr)
	}
}
