package group

import (
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/log/journaltest"
	"hearsay/internal/core/wire"
)

const (
	smallLog = 1 << 20
	largeLog = 4 << 20
)

var (
	jobsOnly   = Options{Topics: []string{"jobs"}}
	sharedJobs = Options{Topics: []string{"jobs"}, Share: true}
)

// flood publishes enough messages of another topic to push all earlier ones out of a log of the given size.
func (m *machine) flood(log int) {
	frame := strings.Repeat("x", 32<<10)
	for range 3 * log / 2 / len(frame) {
		m.publish(wire.Head{Topic: "camera"}, frame)
		m.site.settle()
	}
}

// newSiteWithEvictedJobs returns a site whose group has had a member at the large machine, and has none now. The jobs
// are only in the log of that machine.
func newSiteWithEvictedJobs(t *testing.T, o Options, jobs ...string) (s *site, small, large *machine) {
	s, small, large = newSiteWithLogs(t, [2]int{smallLog, largeLog})
	w := large.join(o)
	large.send("done")
	s.want(w.work(), "done")
	w.leave()
	large.send(jobs...)
	large.flood(smallLog)
	return s, small, large
}

// wantStandby checks that the member stands by for the given machine, and has reported no loss.
func (w *worker) wantStandby(awaited *machine) {
	w.site.t.Helper()
	w.site.want(w.work())
	members := awaited.site.machines[0].records()[0].Members
	i := slices.IndexFunc(members, func(p Present) bool { return p.ID == w.token.ID })
	if state := w.State(); state.Working || state.Lost.Missed+state.Lost.Gaps > 0 || i < 0 || members[i].Awaits != awaited.self.Name {
		w.site.t.Fatalf("at %v the member does not stand by: it is %+v, and the list has %+v", w.site.now.Sub(noon), state, members)
	}
}

// wantLoss checks that the member has reported a loss, and gets the given jobs.
func (w *worker) wantLoss(jobs ...string) {
	w.site.t.Helper()
	w.site.want(w.work(), jobs...)
	if state := w.State(); !state.Working || state.Lost.Missed == 0 || w.token.Awaits != "" {
		w.site.t.Fatalf("at %v the member has not gone on after a loss: it is %+v", w.site.now.Sub(noon), state)
	}
}

func TestAMemberLeavesEvictedJobsToOneWhosePeerHasThem(t *testing.T) {
	for _, o := range []Options{jobsOnly, sharedJobs} {
		s, small, large := newSiteWithEvictedJobs(t, o, numbered(5)...)
		first, second := small.join(o), small.join(o)
		large.send("0005")
		s.wait(time.Minute)
		first.wantStandby(large)
		second.wantStandby(large)
		second.leave()

		returned := large.join(o)
		s.want(slices.Sorted(slices.Values(returned.work())), numbered(6)...)
		returned.leave()
		s.wait(3 * time.Second)
		large.send("new")
		s.want(first.work(), "new")
		if lost := first.State().Lost; lost.Missed+lost.Gaps > 0 || len(small.reports) > 0 {
			t.Errorf("the member has lost %+v, with the reports %+v", lost, small.reports)
		}
		if !large.Idle() || len(large.presence.Tokens()) > 1 {
			t.Errorf("the large machine still answers, with the tokens %+v", large.presence.Tokens())
		}
	}
}

func TestTheStandbyEndsAfterTenMinutesAndIsNotRepeated(t *testing.T) {
	s, small, large := newSiteWithEvictedJobs(t, jobsOnly, "evicted")
	w := small.join(jobsOnly)
	large.send("kept")
	s.wait(standByLimit - 3*time.Second)
	w.wantStandby(large)
	s.wait(5 * time.Second)
	w.wantLoss("kept")

	w.leave()
	large.send("evicted too")
	large.flood(smallLog)
	large.send("kept too")
	small.join(jobsOnly).wantLoss("kept too")
}

func TestOnlyTheTimeOfStandingByCountsAcrossMembers(t *testing.T) {
	s, small, large := newSiteWithEvictedJobs(t, jobsOnly, "evicted")
	w := small.join(jobsOnly)
	s.wait(time.Minute)
	w.leave()
	s.wait(time.Minute)
	if !large.Idle() {
		t.Error("the large machine answers although no member waits")
	}
	w = small.join(jobsOnly)
	s.wait(standByLimit - 70*time.Second)
	w.wantStandby(large)
	s.wait(15 * time.Second)
	w.wantLoss()
}

func TestTheStandbyHasNoLimitWhileAnotherMemberWorks(t *testing.T) {
	s, small, large := newSiteWithEvictedJobs(t, jobsOnly, "slow")
	w := small.join(jobsOnly)
	other := large.join(Options{Topics: jobsOnly.Topics, Patience: time.Hour})
	s.want(other.take(), "slow")
	s.wait(standByLimit + time.Minute)
	if other.Others() != 0 {
		t.Error("a member that lacks the job could take it over")
	}
	other.leave()
	s.wait(time.Minute)
	w.wantStandby(large)
}

func TestTheStandbyEndsWithItsReason(t *testing.T) {
	for name, c := range map[string]struct {
		event  func(s *site, large *machine)
		within time.Duration
	}{
		"the peer becomes unreachable": {func(s *site, _ *machine) { s.isCut = true }, 20 * time.Second},
		"the peer evicts the jobs too": {func(_ *site, large *machine) { large.flood(largeLog) }, 3 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			s, small, large := newSiteWithEvictedJobs(t, jobsOnly, "evicted")
			w := small.join(jobsOnly)
			w.wantStandby(large)
			c.event(s, large)
			s.wait(c.within)
			small.send("new")
			w.wantLoss("new")
		})
	}
}

func TestTheStandbyEndsWhenTheJobsExpire(t *testing.T) {
	s, small, large := newSiteWithEvictedJobs(t, jobsOnly)
	large.publish(wire.Head{Topic: "jobs", TTL: 20 * time.Second}, "expires")
	large.flood(smallLog)
	w := small.join(jobsOnly)
	w.wantStandby(large)
	s.wait(22 * time.Second)
	w.wantLoss()
}

func TestAMemberDoesNotStandByIfOnlyOtherTopicsWereEvicted(t *testing.T) {
	_, small, large := newSiteWithEvictedJobs(t, jobsOnly)
	large.send("kept")
	small.join(jobsOnly).wantLoss("kept")
}

func TestAMemberDoesNotStandByForAPeerThatNeverHadOne(t *testing.T) {
	_, small, large := newSiteWithLogs(t, [2]int{smallLog, largeLog})
	w := small.join(jobsOnly)
	large.send("done")
	w.work()
	w.leave()
	large.send("evicted")
	large.flood(smallLog)
	large.send("kept")
	small.join(jobsOnly).wantLoss("kept")
}

func TestAPeerOfAnEarlierReleaseIsAwaitedOnlyForItsAnswer(t *testing.T) {
	s, small, large := newSiteWithEvictedJobs(t, jobsOnly, "evicted")
	large.isOld = true
	large.send("kept")
	w := small.join(jobsOnly)
	s.wait(answerWithin)
	w.wantLoss("kept")
}

func TestAGroupRemembersThePeerOfAMemberThatNeverWorked(t *testing.T) {
	s, small, large := newSiteWithLogs(t, [2]int{smallLog, largeLog})
	w := small.join(jobsOnly)
	large.join(jobsOnly).leave()
	w.leave()
	large.send("evicted")
	large.flood(smallLog)
	small.join(jobsOnly).wantStandby(large)
	s.want(large.join(jobsOnly).work(), "evicted")
}

func TestAMemberThatFallsBehindFinishesItsJobsAndHandsOver(t *testing.T) {
	s, small, large := newSiteWithLogs(t, [2]int{smallLog, 2 * largeLog})
	slow, other := small.join(jobsOnly), large.join(jobsOnly)
	jobs := numbered(100)
	for i := range jobs {
		jobs[i] += strings.Repeat("x", 48<<10) // The shard reads ahead by less than all of these.
		large.send(jobs[i])
	}
	done := slow.work()
	s.wait(time.Second)
	slow.wantStandby(large)
	s.want(append(done, other.work()...), jobs...)
}

func TestALossBehindAStuckJobIsReportedInTheEnd(t *testing.T) {
	s, small, large := newSiteWithLogs(t, [2]int{})
	w := small.join(Options{Topics: jobsOnly.Topics, Patience: time.Hour})
	large.join(jobsOnly)
	small.send("stuck")
	s.want(w.take(), "stuck")
	small.lose(2)
	s.wait(standByLimit + time.Second)
	if lost := w.State().Lost; lost.Missed != 2 {
		t.Errorf("the member has reported %+v", lost)
	}
}

// sendOnlyToOther publishes a job that no reader at m gets, as if its log had evicted it.
func (m *machine) sendOnlyToOther(text string) {
	seq := m.self.Publish(journaltest.Message{Published: m.site.now, Head: wire.Head{Topic: "jobs"}, Expired: true})
	m.self.Message(seq).Text = text
	m.log.Receive(m.self, seq)
	m.self.Message(seq).Expired = false
}

func TestTwoMembersDoNotStandByForEachOther(t *testing.T) {
	s, a, b := newSite(t)
	first, second := a.join(jobsOnly), b.join(jobsOnly)
	b.send("done")
	s.want(first.work(), "done")
	s.wait(2 * time.Second)
	s.isCut = true // So each member meets its loss before the job that it has.
	b.sendOnlyToOther("at a")
	s.wait(100 * time.Millisecond)
	a.sendOnlyToOther("at b")
	s.isCut = false
	s.wait(5 * time.Second)
	first.wantLoss("at a")
	s.wait(5 * time.Second)
	if first.token.Awaits+second.token.Awaits != "" {
		t.Errorf("the members still stand by for %q and %q", first.token.Awaits, second.token.Awaits)
	}
}
