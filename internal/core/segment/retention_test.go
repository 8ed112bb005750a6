package segment

import (
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"
)

// stepAt calls Step at the given time, and expects no error.
func (r *saverRun) stepAt(now time.Time, waiting bool) {
	r.t.Helper()
	r.now = now
	if err := r.Step(now, waiting); err != nil {
		r.t.Fatal(err)
	}
}

func (r *saverRun) wantDeadline(why string, want time.Time) {
	r.t.Helper()
	if got := r.Deadline(); !got.Equal(want) {
		r.t.Errorf("%s: the deadline is %v, want %v", why, got, want)
	}
}

// openAtLimit opens a saver with a size limit at second 100. It does not call Step.
func openAtLimit(t *testing.T, disk Disk, limit int) *saverRun {
	s, err := OpenSaver(disk, SaverConfig{savedWeek, limit}, atSecond(100), rand.New(rand.NewPCG(1, 1)), func(*Record) {})
	if err != nil {
		t.Fatal(err)
	}
	return &saverRun{Saver: s, t: t, now: atSecond(100)}
}

// diskOfHeavyMessages is like fakeDisk.putMessages, but each message is local and has a weight of 4,096 bytes.
func diskOfHeavyMessages(list string) *fakeDisk {
	disk := newFakeDisk()
	for part := range strings.SplitSeq(list, "|") {
		records := parseLocal(part, 0)
		for _, r := range records {
			r.Body = make([]byte, 4096-Overhead)
		}
		disk.put(headerAt(0), records...)
	}
	return disk
}

// namesOnDisk lists the messages of a folder in file order.
func namesOnDisk(t *testing.T, disk Disk) string {
	var names []string
	if _, err := ReadFolder(disk, func(_ string, r *Record) { names = append(names, nameOf(r)) }); err != nil {
		t.Fatal(err)
	}
	return strings.Join(names, " ")
}

// crowdedList has new messages in its first segment. The other two segments weigh 2*crowdedLimit bytes with their headers.
const (
	crowdedList  = "a1@1 a2@2 a3@50 | b1@2 b2@2 | c1@1 c2@1"
	crowdedLimit = 8192 + Overhead
)

func TestTheSizeLimitAppliesToTheByteOnceTheGracePeriodIsOver(t *testing.T) {
	for name, c := range map[string]struct {
		saved string
		limit int
		want  string
	}{
		"newer messages fill the limit":     {"a1@10 | b1@10 b2@11", 8192, "b1 b2"},
		"one byte is left":                  {"a1@10 | b1@10 b2@11", 8193, "a1 b1 b2"},
		"an older message does not count":   {"a1@10 | b1@9 b2@11", 8192, "a1 b1 b2"},
		"one byte short of compaction":      {crowdedList, crowdedLimit + 1, "a1 a2 a3 b1 b2 c1 c2"},
		"two segments are compacted":        {crowdedList, crowdedLimit, "a2 a3 b1 b2"},
		"only a needed message is copied":   {crowdedList, 8192, "b1 b2 c1 c2 a3"},
		"an empty file counts a disk block": {"a1@10 | | b1@1", 4096, "a1"},
	} {
		disk := diskOfHeavyMessages(c.saved)
		before := namesOnDisk(t, disk)
		r := openAtLimit(t, disk, c.limit)
		r.stepAt(atSecond(500), false) // the grace period starts with the first Step
		r.wait(settleTime - 1)
		if got := namesOnDisk(t, disk); got != before {
			t.Errorf("%s: in the grace period the folder changes to %q", name, got)
		}
		r.wait(1 + syncInterval)
		if got := namesOnDisk(t, disk); got != c.want || r.Added() != 0 {
			t.Errorf("%s: the folder has %q, want %q; %d records count as added", name, got, c.want, r.Added())
		}
	}
}

func TestACopyKeepsItsDateAndDropsItsOutdatedAcknowledgement(t *testing.T) {
	disk := diskOfHeavyMessages(crowdedList)
	disk.put(headerAt(300)) // the clock is 200 seconds behind this header
	r := openAtLimit(t, disk, 8192)
	r.wait(2 * settleTime)
	copied := false
	for _, record := range startSaver(t, disk, atSecond(1000)).restored {
		if nameOf(&record) == "a3" {
			copied = record.Published.Equal(atSecond(50)) && record.Local && record.Unshared.IsZero()
		}
	}
	if !copied {
		t.Errorf("the folder has %q, without an exact copy of a3", namesOnDisk(t, disk))
	}
}

func TestCompactionRetriesAnUnreadableSegmentAndSkipsADeletedOne(t *testing.T) {
	for _, deleted := range []bool{false, true} {
		disk := diskOfHeavyMessages(crowdedList)
		r := openAtLimit(t, disk, 8192)
		r.stepAt(r.now, false)
		want := "b1 b2 c1 c2 a3"
		if deleted {
			delete(disk.files, disk.names()[0])
			want = "b1 b2 c1 c2"
		} else {
			r.disk = unreadableDisk{disk, errDisk}
		}
		r.wait(settleTime + syncInterval)
		status := r.Status()
		if errors.Is(status.DeleteErr, errDisk) == deleted || status.Errors != map[bool]uint64{false: 1}[deleted] {
			t.Errorf("deleted is %t: the status is %+v", deleted, status)
		}
		r.disk = disk
		r.stepAt(r.now.Add(deleteRetry), false)
		r.wait(syncInterval)
		if got := namesOnDisk(t, disk); got != want || r.Status().DeleteErr != nil {
			t.Errorf("deleted is %t: the folder has %q, want %q: %v", deleted, got, want, r.Status().DeleteErr)
		}
	}
}

func TestASegmentExpiresWithItsNewestMessageAndNotWithANote(t *testing.T) {
	r := startSaver(t, newFakeDisk(), savedDay)
	for _, record := range append(parseMessages("a1@10 a3@30 a2@20"), &Record{Note: true, Published: atSecond(40)}) {
		r.Add(AppendRecord(nil, record))
	}
	r.wait(time.Hour)
	r.wantDeadline("after the grace period", atSecond(30).Add(savedWeek))
}

func TestASegmentWithoutMessagesExpiresByItsHeader(t *testing.T) {
	disk := newFakeDisk()
	disk.put(headerAt(10))
	r := startSaver(t, disk, atSecond(100))
	r.wait(time.Hour)
	r.wantDeadline("after the grace period", atSecond(10).Add(savedWeek))
}

func TestTheLongestPlausibleDowntimeStillExpiresASegment(t *testing.T) {
	for downtime, want := range map[time.Duration]int{clockJump: 0, clockJump + 1: 1} {
		disk := newFakeDisk()
		disk.putMessages("a1@0")
		startSaver(t, disk, savedDay.Add(downtime)).wait(time.Hour)
		if got := len(disk.names()); got != want {
			t.Errorf("after a downtime of %v, %d segments are left, want %d", downtime, got, want)
		}
	}
}

func TestTheOnlyNoteOutlivesItsSegmentAfterARestart(t *testing.T) {
	for name, c := range map[string]struct {
		messages  string
		rewritten bool
	}{"with a message": {"a1@0", true}, "alone": {"", false}} {
		disk := newFakeDisk()
		disk.put(headerAt(0), append(parseMessages(c.messages), &Record{Note: true, Published: savedDay, Body: []byte("state")})...)
		first := disk.names()[0]
		startSaver(t, disk, atSecond(100)).wait(2 * savedWeek)
		got := startSaver(t, disk, savedDay.Add(3*savedWeek)).restored
		if len(got) != 1 || string(got[0].Body) != "state" || (disk.files[first] == nil) != c.rewritten {
			t.Errorf("%s: %v have %+v", name, disk.names(), got)
		}
	}
}

// retiredFirst returns a saver that has just retired its first segment, and has a second one open.
func retiredFirst(t *testing.T) (*saverRun, *fakeDisk) {
	disk := newFakeDisk()
	disk.putMessages("a1@0")
	expiry := savedDay.Add(savedWeek)
	r := startSaver(t, disk, expiry.Add(-time.Hour))
	r.commit(2, 2)
	r.wait(time.Hour)
	return r, disk
}

func TestADeletionWaitsUntilNoCallerHasWaitedForASecond(t *testing.T) {
	r, disk := retiredFirst(t)
	if got := disk.markers(); !strings.HasPrefix(got, "segments-00000002-00000002-") || len(disk.names()) != 2 {
		t.Errorf("the marker is %q, beside %v", got, disk.names())
	}
	r.wantDeadline("after the segment is retired", r.now.Add(syncInterval))
	r.now = r.now.Add(syncInterval / 2)
	r.commit(3, 3)
	r.wantDeadline("after a caller has waited", r.now.Add(syncInterval))
	r.wait(syncInterval - 1)
	if len(disk.names()) != 2 {
		t.Errorf("before the deadline the folder has %v", disk.names())
	}
	r.wait(1)
	if len(disk.names()) != 1 {
		t.Errorf("at the deadline the folder has %v", disk.names())
	}
}

func TestTheFirstSyncOfTheNextSegmentAllowsADeletionWithoutAnotherSync(t *testing.T) {
	r, disk := retiredFirst(t)
	first := disk.names()[0]
	before := disk.syncs
	r.BeginNext()
	r.commit(3, 3)
	if slices.Contains(disk.names(), first) || disk.syncs != before+1 {
		t.Errorf("after %d syncs the folder has %v", disk.syncs-before, disk.names())
	}
}

func TestAFailedDeletionIsCountedAndRetriedAfterAMinute(t *testing.T) {
	r, disk := retiredFirst(t)
	disk.failRemove = errDisk
	r.wait(syncInterval)
	if got := r.Status().Errors; got != 1 {
		t.Errorf("it counts %d errors", got)
	}
	r.wantDeadline("after the failure", r.now.Add(deleteRetry))
}

func TestAnExpiredSegmentStaysWhileItHasUnsyncedRecords(t *testing.T) {
	disk := newFakeDisk()
	r := startSaver(t, disk, savedDay)
	r.cfg.Retain = syncInterval / 2
	r.wait(time.Hour)
	r.commit(1, 1)
	r.add(2, 2)
	r.stepAt(r.now, false)
	r.stepAt(r.now.Add(r.cfg.Retain), false)
	r.wantDeadline("with a pending record", r.now.Add(syncInterval/2))
	if got := disk.markers(); !strings.HasPrefix(got, "segments-00000001-00000001-") {
		t.Errorf("the marker is %q", got)
	}
}
