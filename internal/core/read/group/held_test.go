package group

import (
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/log/journaltest"
	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/wire"
)

// newStandby returns a site whose only member stands by at the small machine.
func newStandby(t *testing.T, o Options) (s *site, w *worker, large *machine) {
	t.Helper()
	s, small, large := newSiteWithEvictedJobs(t, o, "evicted")
	w = small.join(o)
	w.wantStandby(large)
	return s, w, large
}

func TestTheStandbyEndsWithTheJobsThatABurstHasEvicted(t *testing.T) {
	for _, o := range []Options{jobsOnly, sharedJobs} {
		s, w, large := newStandby(t, o)
		large.send(numbered(30)...)
		s.wait(time.Minute)
		w.wantStandby(large)
		large.flood(smallLog) // No time passes during it.
		s.wait(reviewEvery)
		s.want(slices.Sorted(slices.Values(w.work())), numbered(30)...)
		w.wantLoss()
	}
}

func TestTheStandbyEndsBeforeAJobExpires(t *testing.T) {
	for ttl, ends := range map[time.Duration]time.Duration{time.Second: time.Second / 2, 5 * time.Minute: 4 * time.Minute} {
		s, w, large := newStandby(t, jobsOnly)
		large.publish(wire.Head{Topic: "jobs", TTL: ttl}, "expires")
		s.wait(ends - time.Millisecond)
		w.wantStandby(large)
		s.wait(time.Millisecond)
		w.wantLoss("expires")
	}
}

func TestTheStandbyEndsBeforeAJobReachesTheRetentionTime(t *testing.T) {
	s, small, large := newSiteWithEvictedJobs(t, jobsOnly, "evicted")
	large.send("old")
	s.wait(journaltest.Retain - 3*time.Minute)
	w := small.join(jobsOnly)
	s.wait(time.Minute)
	w.wantStandby(large)
	s.wait(time.Minute)
	w.wantLoss("old")
}

// The jobs are so small that the log evicts more of them at once than a queue holds.
func TestTheStandbyEndsBeforeTheLogEvictsAJobThatItCannotHold(t *testing.T) {
	s, small, large := newSiteWithLogs(t, [2]int{largeLog, 4 * largeLog})
	large.join(jobsOnly).leave()
	large.send("evicted")
	large.flood(largeLog)
	w := small.join(jobsOnly)
	jobs := numbered(3 * readers.ReadAhead)
	large.send(jobs...)
	frame := strings.Repeat("x", 32<<10)
	for sent := 0; sent < largeLog && !w.State().Working; sent += len(frame) {
		if sent < largeLog/2 {
			w.wantStandby(large)
		}
		large.publish(wire.Head{Topic: "camera"}, frame)
		s.wait(time.Millisecond)
	}
	w.wantLoss(jobs...)
}

func TestTheStandbyOutlastsAReadingAfterJobsHaveOverflowedTheLog(t *testing.T) {
	for _, size := range []int{0, 200} {
		s, small, large := newSiteWithLogs(t, [2]int{smallLog, largeLog})
		large.join(jobsOnly).leave()
		jobs := numbered(2 * smallLog / (size + 150))
		for i := range jobs {
			jobs[i] += strings.Repeat("x", size)
		}
		large.send(jobs...)
		w := small.join(jobsOnly)
		large.publish(wire.Head{Topic: "temperature"}, "21.5")
		s.wait(15 * time.Second)
		w.wantStandby(large)
		other := large.join(jobsOnly)
		s.wait(5 * time.Second)
		s.want(other.work(), jobs...)
	}
}

func TestTheStandbyOutlastsAnEvictionWhileAnotherMemberWorks(t *testing.T) {
	s, w, large := newStandby(t, jobsOnly)
	other := large.join(jobsOnly)
	large.send("new")
	large.flood(smallLog)
	s.wait(5 * time.Second)
	w.wantStandby(large)
	s.want(other.work(), "evicted", "new")
}

func TestAStandbyHoldsJobsAgainAfterTheOtherMemberHasLeft(t *testing.T) {
	s, w, large := newStandby(t, jobsOnly)
	large.join(jobsOnly).leave()
	large.send("new")
	s.wait(5 * time.Second)
	w.wantStandby(large)
	large.flood(smallLog)
	s.wait(reviewEvery)
	w.wantLoss("new")
}

func TestAMemberGetsNoOldTransientMessageAfterAStandby(t *testing.T) {
	s, small, large := newSiteWithEvictedJobs(t, Options{}, "evicted")
	small.attachLane()
	w := small.join(Options{})
	small.sendTransient("stale")
	s.wait(time.Minute)
	small.sendTransient("recent")
	w.wantStandby(large)
	large.flood(smallLog)
	s.wait(reviewEvery)
	if got := w.work(); slices.Contains(got, "stale") || !slices.Contains(got, "recent") {
		t.Errorf("the member got %.10q", got)
	}
}
