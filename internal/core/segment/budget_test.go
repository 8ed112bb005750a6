package segment

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// budgetRun saves messages of any age, and knows which of them the folder must have.
type budgetRun struct {
	*saverRun
	disk  *fakeDisk
	saved []*Record
}

const testBudget = 1 << 20 // that of startSaver

func newBudgetRun(t *testing.T) *budgetRun {
	disk := newFakeDisk()
	return &budgetRun{saverRun: startSaver(t, disk, savedDay), disk: disk}
}

// publish adds a message of 1,000 bytes. Its id is its number.
func (r *budgetRun) publish(at time.Time) {
	seq := uint64(len(r.saved) + 1)
	record := &Record{Origin: savedOrigin, Name: "anna", Seq: seq, Published: at, Before: at, Key: fmt.Sprint(seq), Body: make([]byte, 1000)}
	r.saved = append(r.saved, record)
	r.Add(AppendRecord(nil, record))
}

// receive saves so many batches, each of one live message and some old ones. Their times begin at from, and are a step apart.
func (r *budgetRun) receive(batches, old int, from time.Time, step time.Duration) {
	for range batches {
		r.now = r.now.Add(10 * time.Millisecond)
		r.publish(r.now)
		for range old {
			r.publish(from)
			from = from.Add(step)
		}
		_ = r.Step(r.now, true) // tests of failures look at Status
	}
}

// wantNewest demands the newest messages, unchanged, as many as fill most of the budget. Headers and small files take the rest.
func (r *budgetRun) wantNewest() {
	r.t.Helper()
	found := map[uint64]Record{}
	if _, err := ReadFolder(r.disk, func(_ string, record *Record) { found[record.Seq] = *record }); err != nil {
		r.t.Fatal(err)
	}
	newest := slices.SortedFunc(slices.Values(r.saved), func(a, b *Record) int {
		return cmp.Or(b.Published.Compare(a.Published), cmp.Compare(b.Seq, a.Seq))
	})
	for rank, want := range newest[:min(len(newest), testBudget/(1000+Overhead)*19/20)] {
		if got := found[want.Seq]; got.Key != want.Key || !got.Published.Equal(want.Published) {
			r.t.Fatalf("only %d messages are newer than number %d of %v, and the folder has id %q of %v", rank, want.Seq, want.Published, got.Key, got.Published)
		}
	}
}

func TestANewPeerKeepsItsNewestMessages(t *testing.T) {
	r := newBudgetRun(t)
	r.receive(50, 19, savedDay.Add(-time.Second), -time.Millisecond)
	for range 12 {
		r.receive(100, 0, r.now, 0)
		r.wantNewest()
	}
	r.wait(time.Minute)
	if status := r.Status(); status.Bytes > testBudget*6/5 || status.Written > uint64(len(r.saved))*1200 {
		t.Errorf("after %d messages: %+v", len(r.saved), status)
	}
}

func TestTheNewestMessagesStayInWhateverOrderTheyCome(t *testing.T) {
	for seed := range seeds(10) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			rng := rand.New(rand.NewPCG(seed, 1))
			r := newBudgetRun(t)
			written := uint64(0)
			for range 15 {
				from := r.now.Add(-time.Minute - time.Duration(rng.Int64N(int64(time.Hour))))
				step := []time.Duration{-time.Millisecond, time.Millisecond}[rng.IntN(2)]
				old := []int{0, 1, 10, 30}[rng.IntN(4)]
				r.receive(1+rng.IntN(60), old, from, step)
				r.wait([]time.Duration{0, 2 * time.Second, 2 * time.Minute}[rng.IntN(3)])
				if rng.IntN(4) == 0 {
					written += r.Status().Written
					r.disk.cutPower()
					r.saverRun = startSaver(t, r.disk, r.now)
				}
				r.wantNewest()
				wantNoDamage(t, r.disk)
				if size := r.Status().Bytes; size > r.budget()*5/2 { // the budget is higher in the first minute
					t.Fatalf("the folder has %d bytes", size)
				}
			}
			if written += r.Status().Written; written > uint64(len(r.saved))*2200 {
				t.Errorf("%d bytes were written for %d messages", written, len(r.saved))
			}
		})
	}
}

// crowdedFolder returns a folder of almost twice the budget, whose first segment has its newest messages.
func crowdedFolder(t *testing.T) *budgetRun {
	r := newBudgetRun(t)
	r.receive(60, 30, savedDay.Add(-time.Second), -time.Millisecond)
	return r
}

// copyFailsDisk fails all writes once the saver has read a segment.
type copyFailsDisk struct{ *fakeDisk }

func (d copyFailsDisk) ReadAt(name string, p []byte, offset int64) (int, error) {
	d.failAppend = errDisk
	return d.fakeDisk.ReadAt(name, p, offset)
}

func TestASegmentStaysUntilItsCopiesAreSynced(t *testing.T) {
	r := crowdedFolder(t)
	first := r.disk.names()[0]
	r.Saver.disk = copyFailsDisk{r.disk}
	for i := 0; i < 100 && r.Status().Err == nil; i++ {
		r.receive(1, 30, savedDay.Add(-time.Hour), -time.Millisecond)
	}
	r.wait(time.Hour)
	if r.Status().Err == nil || r.disk.files[first] == nil {
		t.Fatalf("%v are left: %+v", r.disk.names(), r.Status())
	}
	r.Saver.disk = r.disk
	r.disk.failAppend = nil
	r.wait(time.Hour)
	r.disk.cutPower()
	r.wantNewest()
	if r.disk.files[first] != nil || r.Saved() != uint64(len(r.saved)) {
		t.Errorf("%v are left, and %d of %d records count as saved", r.disk.names(), r.Saved(), len(r.saved))
	}
}

func TestASegmentThatCannotBeReadIsNotDeletedEarly(t *testing.T) {
	r := crowdedFolder(t)
	first := r.disk.names()[0]
	r.disk.badBlock = blockSize
	r.receive(20, 30, savedDay.Add(-time.Hour), -time.Millisecond)
	if r.Status().DeleteErr == nil || r.disk.files[first] == nil {
		t.Fatalf("%v are left: %+v", r.disk.names(), r.Status())
	}
	r.disk.badBlock = 0
	r.wait(deleteRetry)
	r.receive(1, 0, r.now, 0)
	r.wait(time.Minute)
	r.wantNewest()
	if r.Status().DeleteErr != nil || r.disk.files[first] != nil {
		t.Errorf("%v are left: %+v", r.disk.names(), r.Status())
	}
}

func TestALowerBudgetMakesRoomOnTheFullDiskOfANewPeer(t *testing.T) {
	r := newBudgetRun(t)
	r.limit *= 4
	r.receive(130, 30, savedDay.Add(-time.Second), -time.Millisecond)
	r.disk.failAppend = errDisk
	r.saverRun = startSaver(t, r.disk, r.now)
	before := r.Status().Bytes
	r.receive(1, 0, r.now, 0)
	r.wait(2 * time.Minute)
	if after := r.Status().Bytes; after > before*2/3 {
		t.Fatalf("%d of %d bytes are left", after, before)
	}
	r.disk.failAppend = nil
	r.wait(time.Minute)
	r.wantNewest()
}

func TestNotesDoNotPushOutMessages(t *testing.T) {
	for _, size := range []int{10 << 10, 100 << 10} { // the second is larger than a segment
		r := newBudgetRun(t)
		for range 150 {
			r.Add(AppendRecord(nil, &Record{Note: true, Published: r.now, Body: make([]byte, size)}))
			r.receive(8, 0, r.now, 0)
		}
		r.wantNewest()
		if s := r.Status(); s.Bytes > 3*testBudget || s.Written > 4*150*uint64(size+8000) {
			t.Errorf("with notes of %d bytes the folder has %d bytes, and %d were written", size, s.Bytes, s.Written)
		}
	}
}

// The clock is an hour behind in the run that copies, and was set forward in the run before.
func TestCopiesKeepTheirTimesWhateverTheClocksDid(t *testing.T) {
	r := crowdedFolder(t)
	first := r.disk.names()[0]
	r.FollowClock(r.now, r.now.Add(time.Hour))
	r.wait(time.Second)
	r.saverRun = startSaver(t, r.disk, r.now)
	skew := r.Found().ClockBehind
	for i := 0; i < 100 && r.disk.files[first] != nil; i++ {
		r.receive(1, 30, savedDay.Add(-time.Hour), -time.Millisecond)
		r.wait(10 * time.Second)
	}
	var got time.Time
	if _, err := ReadFolder(r.disk, func(_ string, record *Record) {
		if record.Seq == 1 {
			got = record.Published
		}
	}); err != nil || r.disk.files[first] != nil || skew != time.Hour || !got.Equal(r.saved[0].Published.Add(time.Hour)) {
		t.Errorf("with a skew of %v the first message is of %v: %v", skew, got, err)
	}
}
