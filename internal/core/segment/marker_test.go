package segment

import (
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// threeRuns returns a disk with three segments of five messages.
func threeRuns(t *testing.T) *fakeDisk {
	disk := newFakeDisk()
	for run := range uint64(3) {
		startSaver(t, disk, savedDay).commit(5*run+1, 5*run+5)
	}
	return disk
}

func TestEveryDeletedSegmentIsNoticedAndIsNewOnce(t *testing.T) {
	for _, deleted := range [][]int{{0}, {1}, {2}, {0, 1}, {0, 2}, {1, 2}, {0, 1, 2}} {
		disk := threeRuns(t)
		names := disk.names()
		for _, i := range deleted {
			delete(disk.files, names[i])
		}
		for run := range uint64(3) {
			r := startSaver(t, disk, savedDay)
			found := r.Found()
			if bytes, missing := found.Damage(); bytes > 0 || missing != len(deleted) || found.NewDamage != (run == 0) {
				t.Errorf("without %v, start %d finds %+v", deleted, run, found)
			}
			r.commit(20+run, 20+run)
		}
		startSaver(t, disk, savedDay).wait(2 * savedWeek)
		wantNoDamage(t, disk)
	}
}

func TestTheNewestSegmentCannotBeCutShortAfterAStop(t *testing.T) {
	disk := newFakeDisk()
	r := startSaver(t, disk, savedDay)
	r.commit(1, 5)
	file := disk.files[disk.names()[0]]
	left := len(file.data)
	r.commit(6, 10)
	r.Stop()
	lost := int64(len(file.data) - left)
	file.data = file.data[:left]
	for run := range uint64(2) {
		r = startSaver(t, disk, savedDay)
		if found := r.Found(); found.Segments[0].Damaged != lost || found.NewDamage != (run == 0) {
			t.Errorf("with %d bytes cut off, start %d finds %+v", lost, run, found)
		}
		r.commit(11+run, 11+run)
	}
}

func wantNoDamage(t *testing.T, disk Disk) {
	t.Helper()
	contents, err := ReadFolder(disk, func(string, *Record) {})
	if bytes, missing := contents.Damage(); err != nil || bytes > 0 || missing > 0 {
		t.Fatalf("%d bytes are damaged, and %d segments missing (%v): %+v", bytes, missing, err, contents)
	}
}

// unorderedDisk is a file system that keeps any of the changes to a folder that were not synced. After each change it cuts the power
// of copies of itself, and looks for damage in them.
type unorderedDisk struct {
	*fakeDisk
	t       *testing.T
	rng     *rand.Rand
	since   map[*fakeFile][]string // the names that a file has had since the folder was synced; "" is none
	created string
}

func (d *unorderedDisk) changed(err error) error {
	for name, f := range d.files {
		d.since[f] = append(d.since[f], name)
	}
	present := slices.Collect(maps.Values(d.files))
	for f := range d.since {
		if !slices.Contains(present, f) {
			d.since[f] = append(d.since[f], "")
		}
		d.since[f] = slices.Compact(d.since[f])
	}
	for range 6 {
		left := newFakeDisk()
		for f, names := range d.since {
			left.files[names[d.rng.IntN(len(names))]] = &fakeFile{data: f.data[:f.synced]}
		}
		wantNoDamage(d.t, left)
	}
	return err
}

func (d *unorderedDisk) Create(name string) error {
	err := d.fakeDisk.Create(name)
	d.created = name
	d.since[d.files[name]] = []string{""}
	return d.changed(err)
}

func (d *unorderedDisk) Mark(former, name string) error {
	err := d.fakeDisk.Mark(former, name)
	if f := d.files[name]; f != nil && d.since[f] == nil {
		d.since[f] = []string{""}
	}
	return d.changed(err)
}

func (d *unorderedDisk) Remove(name string) error { return d.changed(d.fakeDisk.Remove(name)) }

func (d *unorderedDisk) Sync(name string) error {
	syncsFolder := name != d.created || d.files[name].synced == 0
	err := d.fakeDisk.Sync(name)
	if err == nil && syncsFolder {
		clear(d.since)
	}
	return d.changed(err)
}

func TestNoPowerCutLooksLikeADeletedSegment(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	disk := &unorderedDisk{fakeDisk: newFakeDisk(), t: t, rng: rng, since: map[*fakeFile][]string{}}
	r := &saverRun{t: t, now: savedDay}
	for seq := uint64(1); seq < 6000; seq += 10 {
		if r.Saver == nil || rng.IntN(40) == 0 { // the peer is killed
			var err error
			if r.Saver, err = OpenSaver(disk, SaverConfig{time.Hour, 24 << 10}, r.now, rng, func(*Record) {}); err != nil {
				t.Fatal(err)
			}
		}
		if rng.IntN(20) == 0 {
			disk.failAppend = errDisk
		}
		r.add(seq, seq+rng.Uint64N(10))
		_ = r.Step(r.now, rng.IntN(2) == 0)
		disk.failAppend = nil
		r.wait([]time.Duration{0, 0, time.Millisecond, 3 * time.Second, 20 * time.Minute}[rng.IntN(5)])
	}
	if r.firstNumber() < 100 {
		t.Errorf("the segments begin at %d, so few were deleted", r.firstNumber())
	}
}

func TestACallerPaysForNoSyncOfTheMarker(t *testing.T) {
	disk := newFakeDisk()
	r := startSaver(t, disk, savedDay)
	commits := 0
	for seq := uint64(1); seq < 30_000; seq += 50 {
		r.commit(seq, seq+49)
		r.wait(syncInterval / 2)
		commits++
	}
	if disk.syncs != commits || len(disk.names()) > 19 {
		t.Errorf("%d commits took %d syncs, and left %d segments", commits, disk.syncs, len(disk.names()))
	}
}

func TestACopyOverAnEarlierCopyHasNoDamage(t *testing.T) {
	disk, backup := threeRuns(t), newFakeDisk()
	maps.Copy(backup.files, disk.files)
	r := startSaver(t, disk, savedDay)
	for seq := uint64(20); seq < 30; seq++ {
		r.commit(seq, seq)
		r.wait(savedWeek / 3)
	}
	maps.Copy(backup.files, disk.files)
	wantNoDamage(t, backup)
	segments := len(backup.names())
	startSaver(t, backup, r.now).commit(30, 30)
	if len(backup.files) != segments+2 {
		t.Errorf("want one more segment, and one marker: %v", slices.Collect(maps.Keys(backup.files)))
	}
}

func TestADiskThatTakesNoMarkerSavesAndGetsRoom(t *testing.T) {
	disk := threeRuns(t)
	disk.failMark = errDisk
	r := startSaver(t, disk, savedDay.Add(2*savedWeek))
	r.commit(16, 16)
	r.wait(time.Hour)
	if status := r.Status(); status.MarkErr != errDisk || status.Errors == 0 || len(disk.names()) != 1 {
		t.Errorf("%v are left: %+v", disk.names(), status)
	}
	wantNoDamage(t, disk)
}
