package group

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/member/presence"
	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
)

func TestAJoiningMemberWaitsOneTurnWithACompleteViewAndThenPolls(t *testing.T) {
	s, a, _ := newSite(t)
	a.join(Options{})
	m, err := a.Join(s.now, Options{Name: "g"}, func() {})
	if err != nil {
		t.Fatal(err)
	}
	for i, step := range []struct {
		loading, wrote bool
		due            time.Duration
	}{{false, true, 0}, {true, false, pollEvery}, {false, false, 0}} {
		a.loading = step.loading
		if wrote := a.Tend(s.now); wrote != step.wrote || m.State().Admitted || a.Deadline().Sub(s.now) != step.due || m.group.staleRoster == step.loading {
			t.Errorf("turn %d wrote: %t, the member is %+v, and the deadline is in %v", i, wrote, m.State(), a.Deadline().Sub(s.now))
		}
	}
	if a.Tend(s.now); !m.State().Admitted {
		t.Errorf("the member is %+v", m.State())
	}
}

func TestOnlyATokenOfItsGroupMakesThePeerReadTheRosterAgain(t *testing.T) {
	_, a, _ := newSite(t)
	g := a.join(Options{}).group
	for _, name := range []string{"a user's name", Key("another"), Key("g")} {
		var change presence.Change
		change.Name = name
		a.See([]presence.Change{change})
		if g.staleRoster != (name == Key("g")) {
			t.Errorf("after a change of %q, the roster is stale: %t", name, g.staleRoster)
		}
	}
	if a.Stop(noon, ErrLeft); !a.Deadline().IsZero() {
		t.Errorf("a stopped peer has the deadline %v", a.Deadline())
	}
}

func TestAFullQueueAsksForAnotherTurnImmediately(t *testing.T) {
	s, a, _ := newSite(t)
	a.join(Options{})
	for _, text := range numbered(readers.ReadAhead + 1) {
		a.publish(wire.Head{Topic: "jobs"}, text)
	}
	if a.Tend(s.now); !a.Deadline().Equal(s.now) {
		t.Errorf("the next turn is due in %v", a.Deadline().Sub(s.now))
	}
}

func TestAFailedSaveIsRepeatedImmediatelyOnlyIfTheOutboxWasBusy(t *testing.T) {
	for refusal, wait := range map[error]time.Duration{outbox.ErrBusy: 0, errors.New("the table is full"): saveEvery} {
		s, a, _ := newSite(t)
		w := a.join(Options{})
		s.wait(2 * saveEvery)
		a.send("1")
		a.refusal = refusal
		w.work()
		a.refusal = nil
		immediately, _ := a.saves(s.settle)
		if later, _ := a.saves(func() { s.wait(wait) }); immediately+later != 1 || (immediately == 1) != (wait == 0) {
			t.Errorf("%v: %d records are saved immediately, and %d within %v", refusal, immediately, later, wait)
		}
	}
}

func TestAnErrorIsSavedOnceEvenWhileTheShardYields(t *testing.T) {
	s, a, b := newSite(t)
	w := a.join(Options{Topics: ordersOnly})
	a.post("1", "orders")
	w.take()
	b.join(Options{Topics: withRefunds})
	w.NoteError("no paper")
	if saves, _ := a.saves(func() { s.wait(3 * saveEvery) }); saves != 1 || !w.group.shards[0].yielding {
		t.Errorf("the shard is saved %d times", saves)
	}
	if len(a.reports) > 0 {
		t.Errorf("the reports are %v", a.reports)
	}
}

func TestAMemberThatLeavesReleasesItsCursorAndKeepsItsFirstError(t *testing.T) {
	s, a, b := newSite(t)
	w := a.join(Options{})
	paused := b.join(Options{StandBy: time.Hour})
	paused.leave()
	w.Withdraw() // There is no attempt, so this does nothing.
	w.Leave()
	w.end(ErrSilent)
	s.wait(time.Second)
	if !errors.Is(w.State().Err, ErrLeft) || !errors.Is(paused.State().Err, ErrLeft) || len(a.cursors.All()) > 0 {
		t.Errorf("the members are %+v and %+v, with %d cursors", w.State(), paused.State(), len(a.cursors.All()))
	}
}

func TestAPeerThatStopsReleasesItsShardAndWithdrawsNoFinishedAttempt(t *testing.T) {
	s, a, b := newSite(t)
	w := a.join(Options{WithdrawOnStop: true})
	a.send("1")
	w.take()
	w.Attempt(s.now)
	w.Attempt(s.now)
	w.Withdraw()
	a.Stop(s.now, ErrLeft)
	a.presence.ReleaseAll()
	s.settle()
	held := b.records()[0].Shards[0].Held
	next := b.join(Options{})
	next.take()
	if attempt := next.Attempt(s.now); held || attempt != 2 {
		t.Errorf("the record says that the shard is held: %t, and the next attempt is %d", held, attempt)
	}
}

func TestAStandbyWaitsForAPausedMemberToResume(t *testing.T) {
	for standBy, active := range map[time.Duration]bool{0: true, time.Minute: false} {
		s, a, _ := newSite(t)
		g := a.join(Options{}).group
		joining := &Member{group: g, options: Options{StandBy: standBy}, token: g.roster[0], joinedAt: s.now, admitBy: s.now.Add(admitWithin), informed: true}
		joining.token.ID = "joining"
		joining.token.Active = false
		other := g.roster[0]
		other.Active = false
		other.Paused = true
		g.see(roster{other})
		if err := g.admit(s.now, joining); err != nil || joining.token.Active != active || !active && !joining.pausing.pausedAt.Equal(s.now) {
			t.Errorf("with a StandBy of %v, the token is %+v: %v", standBy, joining.token, err)
		}
	}
}

func TestShardsAreAssignedOnlyToMembersThatAgreeWithTheFirst(t *testing.T) {
	first := token{ID: "a", Shards: SharedShards, Filters: "f", Width: 2, Active: true}
	narrow := &Member{token: token{ID: "b", Shards: SharedShards, Width: 1, Active: true}}
	joining := &Member{token: token{ID: "c", Shards: 1}}
	g := &group{members: []*Member{narrow, joining}}
	g.see(roster{narrow.token})
	g.see(nil)
	if g.dealt[0] != nil {
		t.Error("a shard stays assigned to a member that has left the roster")
	}
	g.see(roster{first, narrow.token})
	if slices.Contains(g.dealt[:], narrow) || narrow.err != nil || joining.err != nil {
		t.Errorf("the narrower member has a shard, or the errors are %v and %v", narrow.err, joining.err)
	}
}

func TestAMemberWaitsForARecordOfTheActiveFiltersUnlessTheyAreItsOwn(t *testing.T) {
	g := &group{active: roster{{Shards: 1, Filters: digest(withRefunds)}}}
	for want, filters := range map[bool][]string{true: withRefunds, false: ordersOnly} {
		m := &Member{options: Options{Topics: filters}, token: token{Shards: 1, Filters: digest(filters)}}
		if decided, err := g.checkFilters(m); decided != want || err != nil {
			t.Errorf("the filters %q are decided: %t, %v", filters, decided, err)
		}
	}
	if includes(ordersOnly, nil) || !includes(nil, nil) {
		t.Error("reading all messages does not count as a filter of its own")
	}
	_, a, b := newSite(t)
	a.join(Options{Share: true})
	if err := b.join(Options{}).State().Err; !strings.Contains(err.Error(), "join it with --share") {
		t.Errorf("a member that does not share gets the error %v", err)
	}
}

func TestTheBoardHasARecordOnlyWithItsTopicAndItsText(t *testing.T) {
	values := written(record{Shards: 1, Position: behind(0, 0)})
	b := boardOf(values)
	if !b.has(values[0].Topic, values[0].Text) || b.has(values[0].Topic, nil) || b.has("another", values[0].Text) {
		t.Error("the board finds another record, or not its own")
	}
}

func TestTheListFollowsTheStartOfTheNewestRecordAndNamesEachDroppedFilterOnce(t *testing.T) {
	of := func(start string, shard int, peer string, filters ...string) record {
		return record{Group: "g", Shards: 1, Shard: shard, Start: start, Peer: peer, Filters: filters, Position: behind(0, 0), Temporary: start == "s"}
	}
	got := List(written(of("s", startShard, ""), of("t", startShard, ""), of("t", 0, "x", "b", "c"), of("t", 0, "y", "a", "b"), of("t", 0, "z", "d")), nil)[0]
	if got.Temporary || !slices.Equal(got.Unread, []string{"a", "b", "c"}) {
		t.Errorf("the group is %+v", got)
	}
}

func TestAnOpenShardSavesWhatItLearnsFromTheOtherSide(t *testing.T) {
	site, a, _ := newSite(t)
	g := a.join(Options{}).group
	site.wait(2 * saveEvery)
	s := g.shards[0]
	other := record{Shards: 1, Start: s.start, Position: behind(3, 0), GivenUp: storedGivenUp{Text: GivenUpPrefix + "no paper"}}
	g.wake() // as readRecord does
	s.join(g.board.take(&journal.Message{Topic: "other", Text: other.text(), Published: site.now}))
	if saves, _ := a.saves(site.settle); saves != 1 || marks(t, s.saving.position) != "3 0" || s.givenUp.Text != other.GivenUp.Text {
		t.Errorf("the shard is saved %d times, as %s", saves, s.saving.text)
	}
}

func TestAnIdleShardHandsOverOnlyTheLastSecondOfTransientMessages(t *testing.T) {
	s, a, _ := newSite(t)
	w := a.join(Options{})
	a.send("1")
	w.work()
	s.wait(5 * time.Second)
	w.Alive(s.now) // The group has rested, and catches up when it wakes.
	if got := w.group.shards[0].transients; s.now.Sub(got.since) != handoverSlack || len(got.taken) > 0 {
		t.Errorf("the shard would hand over %+v", got)
	}
}
