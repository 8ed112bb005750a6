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
)

func TestAMemberWithAnAddedFilterIsAdmittedOnlyOnceItsPositionIsSaved(t *testing.T) {
	for _, refusal := range []error{nil, outbox.ErrBusy, errors.New("the table is full")} {
		_, a, b := newSite(t)
		a.join(Options{Topics: ordersOnly, Share: true})
		b.muted = true
		b.refusal = refusal
		got := b.join(Options{Topics: withRefunds, Share: true}).State()
		fails := refusal != nil && !errors.Is(refusal, outbox.ErrBusy)
		if got.Admitted || errors.Is(got.Err, ErrNotAdmitted) != fails || refusal == nil && b.sets != SharedShards {
			t.Errorf("%v: the member is %+v, after %d records", refusal, got, b.sets)
		}
	}
}

func TestAMismatchNamesOnlyTheUsersFilters(t *testing.T) {
	_, a, b := newSite(t)
	a.join(Options{Topics: []string{"orders/#", NoTopic}})
	err := b.join(Options{Topics: []string{"refunds/#", NoTopic}}).State().Err
	if !errors.Is(err, ErrMismatch) || !strings.Contains(err.Error(), `other topics than ["refunds/#"]`) {
		t.Errorf("the error is %v", err)
	}
}

func TestAMemberIsAdmittedOnceTheStartIsSyncedOrTheDiskHasFailedToSync(t *testing.T) {
	for keepsFailing, wait := range map[bool]time.Duration{false: pollEvery, true: syncWithin} {
		s, a, _ := newSite(t)
		a.unsynced = true
		member := a.join(Options{})
		if member.State().Admitted {
			t.Fatal("the member is admitted before the sync")
		}
		a.unsynced = keepsFailing
		s.wait(wait)
		if !member.State().Admitted {
			t.Errorf("the member is not admitted %v later", wait)
		}
		warned := len(a.reports) == 1 && errors.Is(a.reports[0].Err, errStartUnsynced)
		if warned != keepsFailing {
			t.Errorf("after %v, the operator is told %v", wait, a.reports)
		}
	}
}

func TestAFoundingMemberWritesItsStartOnce(t *testing.T) {
	_, a, _ := newSite(t)
	a.muted = true
	if got := a.join(Options{}).State(); got != (State{}) || a.sets != 1 {
		t.Errorf("the member is %+v, after %d records", got, a.sets)
	}
}

func TestAMemberWhoseFiltersAreNeitherMoreNorFewerIsRefused(t *testing.T) {
	_, a, b := newSite(t)
	a.join(Options{Topics: withRefunds})
	err := b.join(Options{Topics: []string{"jobs", "orders", "returns"}}).State().Err
	if !errors.Is(err, ErrMismatch) || !strings.Contains(err.Error(), "separate deploys") {
		t.Errorf("the error is %v", err)
	}
}

func TestAMemberIsRefusedIfItsPeerHasNoRoomForAToken(t *testing.T) {
	s, a, _ := newSite(t)
	for range presence.MaxTokens {
		if _, err := a.presence.Hold("other", nil); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := a.Join(s.now, Options{Name: "g"}, func() {}); !errors.Is(err, ErrNotAdmitted) || a.Active() {
		t.Errorf("the error is %v", err)
	}
}

func TestTheListShowsDroppedFiltersWithThePositionOfTheirBacklog(t *testing.T) {
	progress := func(start string, shard int, seq uint64, filters ...string) record {
		return record{Group: "g", Shards: 1, Shard: shard, Start: start, Peer: strings.Join(filters, "-"), Filters: filters, Position: behind(seq, 0)}
	}
	values := written(progress("s", startShard, 1, "first"), progress("t", 0, 9, "lost"), progress("s", 0, 2, withRefunds...), progress("s", 0, 5, ordersOnly...))
	got := List(values, nil)[0]
	if !slices.Equal(got.Unread, []string{"refunds"}) || marks(t, got.Shards[0].UnreadAt) != "2 0" || marks(t, got.Shards[0].Position) != "5 0" {
		t.Errorf("the group is %+v", got)
	}
	wide := token{Active: true, Shards: 1, Filters: digest(withRefunds)}
	got = List(values, []presence.Token{{Name: Key("g"), Data: wide.data()}})[0]
	if !slices.Equal(got.Filters, withRefunds) || got.Unread != nil || got.Shards[0].UnreadAt != "" {
		t.Errorf("with a member that has both filters, the group is %+v", got)
	}
}

func TestAClaimStandsLongerWhileTheViewOfTheMembersIsIncomplete(t *testing.T) {
	s, a, _ := newSite(t)
	w := a.join(Options{})
	a.presence.Linked(s.now, true)
	for age, want := range map[time.Duration]bool{restFor - 1: false, restFor: true} {
		a.due = time.Time{}
		claim := shard{group: w.group, claimedAt: s.now.Add(-age)}
		if got := claim.claimHasStood(s.now); got != want || a.Deadline().Sub(s.now) != pollEvery {
			t.Errorf("a claim of the age %v has stood: %t, with the deadline %v", age, got, a.Deadline())
		}
	}
}

func TestAMemberCountsALossOfSeveralShardsOnceAndAddsUpLaterOnes(t *testing.T) {
	s, a, _ := newSite(t)
	w := a.join(Options{})
	for range 2 {
		w.group.wake() // as the shard does that finds the loss
		w.noteLoss(readers.Losses{Missed: 1, Gaps: 2, Transient: 3}, "gone")
		w.noteLoss(readers.Losses{Missed: 1, Transient: 3}, "")
		s.settle()
	}
	if got := w.State().Lost; got != (readers.Losses{Missed: 2, Gaps: 4, Transient: 6}) || a.reports[1].Cause != "gone" {
		t.Errorf("the member has lost %+v, with the reports %+v", got, a.reports)
	}
}

func TestAnInactiveMemberWorksOnlyIfItIsNeeded(t *testing.T) {
	idle := token{ID: "idle", Width: 1, Active: true}
	busy := token{ID: "busy", Width: 1, Active: true, Busy: true}
	for name, c := range map[string]struct {
		others    roster
		blocked   bool
		holds     uint16
		pausedFor time.Duration
		want      bool
	}{
		"it is alone":                 {blocked: true, holds: 1, want: true},
		"another has more filters":    {others: roster{{ID: "wide", Width: 2, Paused: true}}},
		"an active one has others":    {others: roster{{ID: "other", Width: 1, Filters: "f", Active: true}}},
		"it was not blocked":          {others: roster{idle}, want: true},
		"it still holds a shard":      {others: roster{busy}, blocked: true, holds: 1},
		"all others are busy":         {others: roster{busy}, blocked: true, want: true},
		"some are busy and some idle": {others: roster{busy, idle}, blocked: true, pausedFor: time.Hour},
		"the others may yet get busy": {others: roster{idle}, blocked: true, pausedFor: minBlockedPause - 1},
		"the others have stayed idle": {others: roster{idle}, blocked: true, pausedFor: minBlockedPause, want: true},
	} {
		log := journal.New(noon, 1<<20, time.Hour)
		g := &group{peer: NewPeer(Config{Log: &log}), roster: c.others, active: c.others.active()}
		m := &Member{group: g, token: token{ID: "m", Width: 1, Holds: c.holds}, pausing: pausing{blocked: c.blocked, pausedAt: noon}}
		if got := m.mayWork(noon.Add(c.pausedFor)); got != c.want {
			t.Errorf("%s: the member may work: %t", name, got)
		}
	}
}

func TestOnlyMembersWithTheSameOrMoreFiltersCouldTakeOver(t *testing.T) {
	for other, want := range map[token]int{
		{ID: "m", Width: 2}: 0, {ID: "same", Width: 2}: 1, {ID: "more", Width: 3, Filters: "f"}: 1,
		{ID: "fewer", Width: 1, Filters: "f"}: 0, {ID: "shares", Width: 3, Shards: SharedShards}: 0,
	} {
		m := &Member{group: &group{admitted: roster{other}}, token: token{ID: "m", Width: 2}}
		if got := m.Others(); got != want {
			t.Errorf("beside %+v, the member counts %d others", other, got)
		}
	}
}
