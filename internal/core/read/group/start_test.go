package group

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/send/outbox"
)

// starts counts those in a machine's table.
func (m *machine) starts() (count int) {
	for _, group := range m.records() {
		count += len(slices.DeleteFunc(group.Topics, func(topic string) bool { return !strings.Contains(topic, "/start/") }))
	}
	return count
}

// apart has a member join on each side of a partition, the one at a first. Then it heals the site.
func (s *site) apart(atA, atB Options) (early, late *worker) {
	s.isCut = true
	early = s.machines[0].join(atA)
	s.wait(5 * time.Second)
	late = s.machines[1].join(atB)
	s.isCut = false
	s.wait(10 * time.Second)
	return early, late
}

func TestMembersThatJoinTogetherWriteOneStart(t *testing.T) {
	s, a, b := newSite(t)
	var members []*Member
	for _, m := range []*machine{b, a, b, a} {
		member, err := m.Join(s.now, Options{Name: "g"}, func() {})
		if err != nil {
			t.Fatal(err)
		}
		members = append(members, member)
	}
	s.wait(claimFor - 1)
	early := a.sets + b.sets
	s.wait(1)
	if early != 0 || a.sets != 1 || b.sets != 0 {
		t.Fatalf("%d records are set before the claim has stood, and then %d and %d", early, a.sets, b.sets)
	}
	s.wait(time.Second)
	for i, m := range members {
		if !m.State().Admitted || m.State().Working != (i == 1) {
			t.Errorf("member %d is %+v", i, m.State())
		}
	}
}

func TestOfMembersThatDisagreeAfterAPartitionOneIsTold(t *testing.T) {
	for because, other := range map[string]Options{"reads other topics": {Topics: []string{"jobs"}}, "one member work at a time: join it without --share": {Share: true}} {
		s, a, _ := newSite(t)
		first, second := s.apart(Options{}, other)
		a.send("1")
		s.want(first.work(), "1")
		if err := second.State().Err; !errors.Is(err, ErrMismatch) || !strings.Contains(err.Error(), because) || a.starts() != 1 {
			t.Errorf("%+v is %+v, among %d starts", other, second.State(), a.starts())
		}
	}
}

func TestAMemberWhoseStartHasLostDoesNotShareAgainstTheGroup(t *testing.T) {
	s, a, b := newSite(t)
	s.isCut = true
	b.join(Options{}).leave()
	s.wait(5 * time.Second)
	w := a.join(Options{Share: true})
	s.isCut = false
	if s.wait(10 * time.Second); !errors.Is(w.State().Err, ErrMismatch) {
		t.Errorf("it is %+v", w.State())
	}
}

func TestAGroupIsTemporaryOnlyIfItWasOnBothSides(t *testing.T) {
	for _, temporary := range [][2]bool{{true, true}, {true, false}, {false, true}} {
		s, a, _ := newSite(t)
		s.apart(Options{Temporary: temporary[0]}, Options{Temporary: temporary[1]})
		if got := a.records()[0]; got.Temporary != (temporary[0] && temporary[1]) || a.starts() != 1 {
			t.Errorf("of %v becomes %+v", temporary, got)
		}
	}
}

func TestAStartThatIsRemovedUnderAMemberComesBack(t *testing.T) {
	s, a, b := newSite(t)
	w := a.join(Options{})
	a.send("1")
	for _, topic := range b.records()[0].Topics {
		b.posts = append(b.posts, outbox.Post{Topic: topic})
	}
	s.settle()
	s.wait(settleFor - 1)
	early := b.starts()
	if s.wait(1); early != 0 || b.starts() != 1 {
		t.Fatalf("there are %d starts, and then %d", early, b.starts())
	}
	w.leave()
	s.want(b.join(Options{}).work(), "1")
}

func TestTheListSaysWhoHoldsEachShard(t *testing.T) {
	s, a, b := newSite(t)
	a.join(Options{Share: true, Label: "one"})
	last := b.join(Options{Share: true, Label: "two"})
	s.wait(5 * time.Second)
	got := a.records()[0]
	held := slices.Concat(got.Members[0].Shards, got.Members[1].Shards)
	slices.Sort(held)
	if len(slices.Compact(held)) != SharedShards || len(got.Members[1].Shards) != SharedShards/2 || got.Members[1].Label != "two" {
		t.Fatalf("the members are %+v", got.Members)
	}
	a.refusal = outbox.ErrBusy // so the records stay those of the member that leaves
	left := s.now
	last.leave()
	for i, shard := range a.records()[0].Shards {
		released := slices.Contains(got.Members[1].Shards, i)
		if shard.Held == released || shard.Saved.Equal(left) != released {
			t.Errorf("shard %d is %+v", i, shard)
		}
	}
}
