package group

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/send/outbox"
)

func TestOptionsBeyondTheirLimitsAreRefused(t *testing.T) {
	_, a, _ := newSite(t)
	for _, o := range []Options{
		{}, {Name: "a\x7f"}, {Name: "a\n"}, {Name: "\xff"}, {Name: strings.Repeat("n", MaxName+1)}, {Name: "g", Topics: []string{"#/a"}},
		{Name: "g", Window: -1}, {Name: "g", Window: MaxWindow + 1}, {Name: "g", Patience: -1}, {Name: "g", SaveEvery: -1},
	} {
		if _, err := a.Join(noon, o, func() {}); err == nil || a.Active() {
			t.Fatalf("%+.20v is taken", o)
		}
	}
	if _, err := a.Join(noon, Options{Name: strings.Repeat(" ", MaxName), Window: MaxWindow}, func() {}); err != nil {
		t.Error(err)
	}
}

func TestTheNextMemberGetsWhatWasNotConfirmed(t *testing.T) {
	s, a, b := newSite(t)
	b.send("before the group")
	s.wait(5 * time.Second)
	first, next := a.join(Options{Window: 2}), b.join(Options{})
	changes := first.changes
	b.send("1", "2", "3")
	if got := first.State(); got != (State{Admitted: true, Working: true, Ready: true}) || first.changes != changes+1 {
		t.Fatalf("the first is %+v, after %d changes", got, first.changes-changes)
	}
	s.want(first.take(), "1", "2")
	if first.State().Ready || next.State() != (State{Admitted: true}) {
		t.Fatalf("with a full window the first is %+v, and the next %+v", first.State(), next.State())
	}
	s.want(next.take())
	first.confirm(1)
	s.want(first.take(), "3")
	first.leave()
	s.want(next.work(), "2", "3")
	if !errors.Is(first.State().Err, ErrLeft) || a.Active() || !a.Deadline().IsZero() || len(a.reports)+len(b.reports) > 0 {
		t.Errorf("the first is %+v; the reports are %v and %v", first.State(), a.reports, b.reports)
	}
}

func TestMembersThatShareGetEachJobOnce(t *testing.T) {
	s, a, b := newSite(t)
	first := a.join(Options{Share: true})
	jobs := numbered(3 * readers.ReadAhead)
	a.send(jobs[:100]...)
	got := first.take()
	second := b.join(Options{Share: true})
	s.wait(2 * releaseWithin)
	s.want(second.take()) // the first has yet to confirm
	first.confirm(len(got))
	s.wait(time.Second)
	a.send(jobs[100:]...)
	own := second.work()
	got = slices.Concat(got, own, first.work())
	slices.Sort(got)
	s.want(got, jobs...)
	if len(own) < len(jobs)/3 || len(own) > len(jobs)*2/3 {
		t.Errorf("the second got %d of %d", len(own), len(jobs))
	}
}

func TestAMemberWithWorkMustGiveSigns(t *testing.T) {
	s, a, b := newSite(t)
	first, next := a.join(Options{Patience: 5 * time.Second}), b.join(Options{})
	s.wait(time.Minute) // without work it may be silent
	a.send("1", "2")
	s.want(first.take(), "1", "2")
	for _, sign := range []func(){func() { first.Alive(s.now) }, func() { first.Attempt(s.now) }, func() { first.confirm(1) }, func() {}} {
		s.wait(5*time.Second - 1)
		if !first.State().Working {
			t.Fatalf("at %v it is %+v", s.now.Sub(noon), first.State())
		}
		sign()
	}
	s.wait(time.Second)
	if !errors.Is(first.State().Err, ErrSilent) || a.Limits()["group-patience"] != 1 || len(a.reports) != 1 {
		t.Fatalf("it is %+v, with %v and %v", first.State(), a.Limits(), a.reports)
	}
	s.want(next.work(), "2")
}

func TestAttemptsOutlastAMember(t *testing.T) {
	s, a, b := newSite(t)
	first, next := a.join(Options{}), b.join(Options{})
	counts := []int{first.Attempt(s.now)}
	a.send("1", "2")
	first.take()
	counts = append(counts, first.Attempt(s.now), first.Attempt(s.now))
	first.Withdraw()
	s.settle()
	s.isCut = true
	s.wait(20 * time.Second)
	s.want(next.take(), "1", "2")
	counts = append(counts, next.Attempt(s.now))
	next.confirm(1)
	if counts = append(counts, next.Attempt(s.now)); !slices.Equal(counts, []int{0, 1, 2, 2, 1}) {
		t.Errorf("the attempts are %v", counts)
	}
}

func TestARecordIsSavedOnceASecondAndOnlyForNews(t *testing.T) {
	s, a, b := newSite(t)
	w := a.join(Options{})
	saves := func(want int, during func()) {
		t.Helper()
		before := a.sets
		if during(); a.sets-before != want {
			t.Errorf("it was saved %d times, want %d", a.sets-before, want)
		}
	}
	s.wait(2 * time.Second)
	saves(0, func() { s.wait(3 * time.Second) })
	saves(3, func() {
		for range 25 {
			a.send("job")
			w.work()
			s.wait(100 * time.Millisecond)
		}
	})
	a.send("stuck")
	w.take()
	w.NoteError("no paper")
	s.wait(time.Second)
	stuck := b.records()[0].Shards[0].Error
	w.confirm(1)
	s.wait(time.Second)
	if after := b.records()[0].Shards[0].Error; stuck != "no paper" || after != "" {
		t.Errorf("the record has the error %q, and after a confirmation %q", stuck, after)
	}
}

func TestAMemberThatWantsAnotherGroupIsRefused(t *testing.T) {
	s, a, b := newSite(t)
	refused := func(o Options, because string) {
		t.Helper()
		if got := b.join(o).State(); got.Admitted || !errors.Is(got.Err, ErrMismatch) || !strings.Contains(got.Err.Error(), because) {
			t.Errorf("%+v is %+v, want %q", o, got, because)
		}
	}
	both := []string{"jobs", "orders"}
	first := a.join(Options{Topics: both})
	refused(Options{Topics: []string{"jobs", "refunds"}}, "a member of \"g\" at p0 reads other topics")
	refused(Options{Topics: []string{"refunds"}}, "a member of \"g\" at p0 reads other topics")
	refused(Options{Topics: both, Share: true}, "one member work at a time")
	first.leave()
	refused(Options{Topics: both, Share: true}, "one member work at a time")
	refused(Options{}, "and this member all messages: keep one")
	a.send("1")
	s.want(b.join(Options{Topics: both[:1]}).work(), "1")
	if len(b.reports) != 1 || !strings.Contains(b.reports[0].Err.Error(), `no longer reads ["orders"]`) {
		t.Errorf("the reports are %v", b.reports)
	}
}

func TestAMemberIsNotAdmittedWithoutAStart(t *testing.T) {
	s, a, b := newSite(t)
	a.loading = true
	b.refusal = errors.New("the table is full")
	if got := b.join(Options{}).State(); !errors.Is(got.Err, ErrNotAdmitted) || b.Limits()["group-record"] != 1 || len(b.reports) != 1 {
		t.Errorf("it is %+v, with %v and %v", got, b.Limits(), b.reports)
	}
	waiting := a.join(Options{})
	s.wait(admitWithin - time.Second)
	early := waiting.State()
	if s.wait(time.Second); early != (State{}) || !errors.Is(waiting.State().Err, ErrNotAdmitted) {
		t.Errorf("without the values it is %+v, and then %+v", early, waiting.State())
	}
	b.refusal = outbox.ErrBusy
	patient := b.join(Options{})
	b.send("1")
	b.refusal = nil
	s.wait(time.Second)
	s.want(patient.work(), "1")
}

func TestOfTwoStartsTheEarlierCounts(t *testing.T) {
	s, a, b := newSite(t)
	s.isCut = true
	early := b.join(Options{})
	b.send("1")
	early.leave()
	s.wait(5 * time.Second)
	late := a.join(Options{})
	s.isCut = false
	s.wait(10 * time.Second)
	s.want(late.work(), "1")
	if got := late.State(); got.Lost != (readers.Losses{}) || len(a.groups[Key("g")].starts.all) != 1 {
		t.Errorf("it is %+v, among %d starts", got, len(a.groups[Key("g")].starts.all))
	}
}

func TestOnlyATemporaryGroupEndsWithItsLastMember(t *testing.T) {
	for _, second := range []Options{{Temporary: true}, {}} {
		_, a, b := newSite(t)
		first, last := a.join(Options{Temporary: true}), b.join(second)
		first.leave()
		before := len(a.records())
		last.leave()
		if after := len(a.records()); before != 1 || (after == 0) != second.Temporary {
			t.Errorf("beside %+v there are %d groups, and in the end %d", second, before, after)
		}
	}
}

func TestAGroupThatHasLostItsStartTellsOfAGap(t *testing.T) {
	s, a, b := newSite(t)
	a.join(Options{}).leave()
	for _, topic := range a.records()[0].Topics {
		if strings.Contains(topic, "/start/") {
			a.posts = append(a.posts, outbox.Post{Topic: topic})
		}
	}
	s.settle()
	w := b.join(Options{})
	a.send("1", "2")
	got := w.Take(s.now, nil)
	if len(got) != 2 || !got[0].Gap || got[1].Gap || w.State().Lost != (readers.Losses{Gaps: 1}) {
		t.Errorf("it got %+v, and is %+v", got, w.State())
	}
	if want := []Report{{Group: "g", Losses: readers.Losses{Gaps: 1}, Cause: journal.GapDamaged}}; !slices.Equal(b.reports, want) {
		t.Errorf("the reports are %+v", b.reports)
	}
}

func TestAPeerThatStopsSavesItsProgress(t *testing.T) {
	s, a, b := newSite(t)
	first, next := a.join(Options{}), b.join(Options{})
	a.send("1", "2")
	first.take()
	first.Confirm(s.now, 1)
	changes := first.changes
	a.Stop(s.now, ErrLeft)
	a.presence.ReleaseAll()
	s.wait(time.Second)
	s.want(next.work(), "2")
	if a.Active() || first.changes != changes+1 || !errors.Is(first.State().Err, ErrLeft) {
		t.Errorf("after the stop its member is %+v, and was told of %d changes", first.State(), first.changes-changes)
	}
}

func TestAPeerThatStopsWithdrawsOnlyAnOpenAttemptOfAMemberThatAsks(t *testing.T) {
	for _, c := range []struct {
		withdraw bool
		failure  string
		want     int
	}{{true, "", 1}, {true, "no paper", 2}, {false, "", 2}} {
		s, a, b := newSite(t)
		first, next := a.join(Options{WithdrawOnStop: c.withdraw}), b.join(Options{})
		a.send("1")
		first.take()
		first.Attempt(s.now)
		first.NoteError(c.failure)
		s.settle()
		a.Stop(s.now, ErrLeft)
		a.presence.ReleaseAll()
		s.wait(time.Second)
		next.take()
		if got := next.Attempt(s.now); got != c.want {
			t.Errorf("%+v: the next member begins attempt %d", c, got)
		}
	}
}
