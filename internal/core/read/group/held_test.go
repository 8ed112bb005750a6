package group

import (
	"slices"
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

func TestTheStandbyEndsWhenMoreJobsArriveThanItCanHold(t *testing.T) {
	_, w, large := newStandby(t, jobsOnly)
	jobs := numbered(3 * readers.ReadAhead)
	large.send(jobs...)
	w.wantLoss(jobs...)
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
