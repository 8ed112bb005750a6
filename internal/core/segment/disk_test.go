package segment

import (
	"cmp"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

// fakeDisk is a Disk in memory that knows what was synced.
type fakeDisk struct {
	files      map[string]*fakeFile
	syncs      int
	read       int // bytes
	failAppend error
	failSync   error
	failRemove error
	failMark   error
	badBlock   int64 // the offset of one that cannot be read, if it is not 0
}

type fakeFile struct {
	data     []byte
	synced   int
	poisoned bool // a sync has failed, so later ones would lie
}

func newFakeDisk() *fakeDisk { return &fakeDisk{files: map[string]*fakeFile{}} }

// names are those of the segments.
func (d *fakeDisk) names() []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(d.files)), func(name string) bool { return !strings.HasSuffix(name, ".seg") })
}

func (d *fakeDisk) List() (files []File, _ error) {
	for name, f := range d.files {
		files = append(files, File{name, int64(len(f.data))})
	}
	return files, nil
}

func (d *fakeDisk) ReadAt(name string, p []byte, offset int64) (int, error) {
	if d.files[name] == nil {
		return 0, fs.ErrNotExist
	}
	d.read += len(p)
	data := d.files[name].data
	if d.badBlock > 0 && offset < d.badBlock+blockSize && offset+int64(len(p)) > d.badBlock {
		return copy(p, data[offset:max(offset, d.badBlock)]), io.ErrNoProgress
	}
	return copy(p, data[min(offset, int64(len(data))):]), nil
}

func (d *fakeDisk) Create(name string) error {
	d.files[name] = &fakeFile{}
	return nil
}

func (d *fakeDisk) Append(name string, p []byte) error {
	if d.failAppend != nil {
		p = p[:len(p)/2]
	}
	d.files[name].data = append(d.files[name].data, p...)
	return d.failAppend
}

func (d *fakeDisk) Sync(name string) error {
	f := d.files[name]
	d.syncs++
	f.poisoned = f.poisoned || d.failSync != nil
	if !f.poisoned {
		f.synced = len(f.data)
	}
	return d.failSync
}

func (d *fakeDisk) Mark(former, name string) error {
	if d.failMark != nil {
		return d.failMark
	}
	d.files[name] = cmp.Or(d.files[former], &fakeFile{})
	delete(d.files, former)
	return nil
}

func (d *fakeDisk) Remove(name string) error {
	if d.files[name] == nil {
		return fs.ErrNotExist
	}
	if d.failRemove == nil {
		delete(d.files, name)
	}
	return d.failRemove
}

// cutPower loses all that was not synced.
func (d *fakeDisk) cutPower() {
	for _, name := range d.names() {
		f := d.files[name]
		f.data = f.data[:f.synced]
		if f.synced == 0 {
			delete(d.files, name)
		}
	}
}

var (
	savedOrigin = wire.NewOrigin("0123456789abcdef0123456789abcdef", 0xa1)
	savedDay    = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
)

// seeds is how many of its random runs a slow test makes.
func seeds(all uint64) uint64 {
	if testing.Short() {
		return 2
	}
	return all
}

const savedWeek = 7 * 24 * time.Hour

// saverRun is one run of a peer on a fakeDisk.
type saverRun struct {
	*Saver
	t        *testing.T
	now      time.Time
	restored []Record
}

func startSaver(t *testing.T, disk *fakeDisk, now time.Time) *saverRun {
	t.Helper()
	r := &saverRun{t: t, now: now}
	rng := rand.New(rand.NewPCG(uint64(now.UnixNano()), uint64(disk.syncs)))
	var err error
	r.Saver, err = OpenSaver(disk, SaverConfig{savedWeek, 1 << 20}, now, rng, func(record *Record) {
		kept := *record
		kept.Body = slices.Clone(record.Body)
		r.restored = append(r.restored, kept)
	})
	if err != nil {
		t.Fatal(err)
	}
	_ = r.Step(now, false) // there is nothing to save yet
	return r
}

func savedMessage(seq uint64, at time.Time) *Record {
	return &Record{Origin: savedOrigin, Name: "anna", Seq: seq, Published: at, Before: at, Body: fmt.Appendf(nil, "%0100d", seq)}
}

// add adds the messages from first to last.
func (r *saverRun) add(first, last uint64) {
	for seq := first; seq <= last; seq++ {
		r.Add(AppendRecord(nil, savedMessage(seq, r.now)))
	}
}

// commit adds them, and waits for the sync.
func (r *saverRun) commit(first, last uint64) {
	r.t.Helper()
	r.add(first, last)
	if err := r.Step(r.now, true); err != nil || r.Saved() != r.Added() {
		r.t.Fatalf("%d of %d records are saved: %v", r.Saved(), r.Added(), err)
	}
}

// wait lets time pass, and steps at each deadline.
func (r *saverRun) wait(d time.Duration) {
	r.t.Helper()
	end := r.now.Add(d)
	for steps := 0; !r.Deadline().IsZero() && !r.Deadline().After(end); steps++ {
		if steps == 10_000 {
			r.t.Fatalf("the deadline stays at %v", r.Deadline())
		}
		r.now = later(r.now, r.Deadline())
		_ = r.Step(r.now, false) // tests of failures look at Status
	}
	r.now = end
}

// numbers are those of the restored messages, sorted and each once.
func (r *saverRun) numbers() (seqs []uint64) {
	for _, record := range r.restored {
		if !record.Note {
			seqs = append(seqs, record.Seq)
		}
	}
	slices.Sort(seqs)
	return slices.Compact(seqs)
}

func (r *saverRun) wantRestored(first, last uint64) {
	r.t.Helper()
	got := r.numbers()
	if uint64(len(got)) != last-first+1 || got[0] != first || got[len(got)-1] != last {
		r.t.Fatalf("restored %v, want %d to %d", got, first, last)
	}
}
