package segment

import (
	"testing"
	"time"
)

func TestANewLimitMovesTheHorizonsAndAGrowingSegmentKeepsThem(t *testing.T) {
	l := newSmallLog(t)
	l.files = diskOfHeavyMessages("a1@1 a2@2 a3@3 a4@4 | a5@5 a6@6 a7@7 a8@8")
	l.startAt(100)
	l.SetLimit(8 * 4096)
	for _, added := range []string{"", "b1@100"} {
		l.save(parseMessages(added)...)
		c := l.Catalog()
		if c.Limit != 8*4096 || c.Horizon != nanosAt(1) || c.Brink != nanosAt(2) || c.Halfway != nanosAt(5) {
			t.Errorf("after adding %q, the catalog is %+v", added, c)
		}
	}
}

func TestClosingASegmentPublishesItsUnfinishedBlock(t *testing.T) {
	l := newSmallLog(t)
	l.cfg.BlockBytes = 0 // the default is much larger than one message
	l.startAt(100)
	l.save(parseMessages("a1@100")...)
	if extents := l.Saver.Catalog().Extents; len(extents) != 0 {
		t.Errorf("an unfinished block is published as %+v", extents[0])
	}
	l.BeginNext()
	l.step()
	if !l.stocks()[smallOrigin(0)].Has(1) {
		t.Error("the catalog lacks the message of the closed segment")
	}
}

func TestARecheckIsDueImmediatelyAndCountsOnlyNewDamage(t *testing.T) {
	l := newSmallLog(t)
	records := parseMessages("a1@1 a2@2 a3@3 a4@4")
	size := len(AppendRecord(nil, records[0]))
	file := l.files.put(headerAt(0), records...)
	file.data[len(file.data)-3*size-1] ^= 1
	l.startAt(100)
	l.step()
	file.data[len(file.data)-size-1] ^= 1
	l.Recheck(l.firstExtent())
	if got := l.Deadline(); !got.Equal(l.now) {
		t.Errorf("the deadline is %v, want %v", got, l.now)
	}
	l.step()
	if got := l.Status().DamagedBytes; got != int64(size) {
		t.Errorf("it counts %d damaged bytes, want %d", got, size)
	}
}

func TestARecheckFindsTheLossOfTheLastRecordButIgnoresAKnownTornEnd(t *testing.T) {
	for _, lost := range []bool{false, true} {
		l := newSmallLog(t)
		records := parseMessages("a1@1 a2@2 a3@3")
		size := len(AppendRecord(nil, records[0]))
		file := l.files.put(headerAt(0), records...)
		file.data = file.data[:len(file.data)-10]
		l.files.put(headerAt(10)) // this header does not say how much of the first segment is synced
		l.startAt(100)
		want := 0
		if lost {
			want = size
			file.data = file.data[:len(file.data)+10-2*size]
		}
		l.Recheck(l.firstExtent())
		l.step()
		if got := l.Status().DamagedBytes; got != int64(want) {
			t.Errorf("it counts %d damaged bytes, want %d", got, want)
		}
	}
}

func TestARecheckOfTheOpenSegmentMovesUnsyncedRecordsToTheNextOne(t *testing.T) {
	l := newSmallLog(t)
	l.save(parseMessages("a1@0")...)
	l.Add(AppendRecord(nil, parseMessages("a2@0")[0]))
	l.Recheck(l.firstExtent())
	if err := l.Step(l.now, false); err != nil {
		t.Fatal(err)
	}
	size := len(l.files.files[l.files.names()[0]].data)
	if l.stocks()[smallOrigin(0)].Has(2) || l.Status().Bytes != int64(size) {
		t.Errorf("the catalog has an unsynced message, or the status counts %d of %d bytes", l.Status().Bytes, size)
	}
	l.step()
	l.files.cutPower()
	if got := namesOnDisk(t, l.files); got != "a1 a2" {
		t.Errorf("after a power cut the folder has %q", got)
	}
}

func TestASegmentThatStayedUnreadableFailsVerification(t *testing.T) {
	l := logOfBlocks(t, "a1@1")
	l.disk = unreadableDisk{l.files, errDisk}
	l.Recheck(l.firstExtent())
	for range readTries {
		l.step()
		l.now = l.now.Add(RetryInterval)
	}
	if l.Status().Rechecks != 1 || NewPager(l.files, l.indexes).Verify(l.firstExtent()) {
		t.Errorf("the segment passes after %d rechecks", l.Status().Rechecks)
	}
}

func TestAReleaseLastsThroughRestartsAndTheNextValueBecomesDue(t *testing.T) {
	l := newSmallLog(t)
	value := func(seq uint64) *Record {
		r := savedMessage(seq, savedDay)
		r.Body = append([]byte("@t $keep=1 ~"), make([]byte, 3000)...) // it fills a segment
		return r
	}
	wantHeld := func(why string, want uint64) {
		t.Helper()
		if got := l.Pinned(); got != want {
			t.Errorf("%s: segment %d is held, want %d", why, got, want)
		}
	}
	l.save(value(1))
	l.save(value(2))
	wantHeld("startup scans both segments anyway", 0)
	l.save(value(3))
	wantHeld("a third segment exists", 1)
	l.save(value(4))
	wantHeld("the release is outstanding", 1)
	l.Release(1)
	wantHeld("the release has arrived", 0)
	l.step()
	l.save(value(5))
	wantHeld("a fifth segment exists", 3)
	for range 2 {
		l.now = l.now.Add(time.Second)
		l.start()
		if !l.firstExtent().Unread {
			t.Error("a start scans the released segment")
		}
	}
}
