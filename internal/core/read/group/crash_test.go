package group

import (
	"maps"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func TestACrashCountsAgainstTheOldestDeliveredMessages(t *testing.T) {
	for _, share := range []bool{false, true} {
		s, a, _ := newSite(t)
		w := a.join(Options{Share: share})
		a.send(numbered(30)...)
		want := map[string]int{}
		for _, count := range []int{3, 1} {
			for _, m := range w.Take(s.now, nil)[:count] {
				want[m.ID()]++
			}
			w.Crash(count)
			s.wait(time.Second)
			w = a.join(Options{Share: share})
		}
		list := w.Take(s.now, nil)
		if got := w.Crashes(list); got != nil {
			t.Errorf("a member that does not count crashes gets %v", got)
		}
		w.CountCrashes()
		got := map[string]int{}
		for i, count := range w.Crashes(list) {
			got[list[i].ID()] = count
		}
		if !maps.Equal(got, want) {
			t.Errorf("share %t: the crashes are %v, want %v", share, got, want)
		}
	}
}

func TestACrashCountsOnlyTheFirstMessagesThatAreRedelivered(t *testing.T) {
	s, a, _ := newSite(t)
	a.attachLane()
	w := a.join(Options{})
	a.sendTransient("transient")
	w.take()
	a.send(numbered(maxAttempts + 2)...)
	w.take()
	w.Crash(99)
	s.wait(time.Second)
	w = a.join(Options{})
	w.CountCrashes()
	got := slices.Sorted(maps.Keys(w.Crashes(w.Take(s.now, nil))))
	if !slices.Equal(got, []int{0, 1, 2, 3, 4, 5, 6, 7}) {
		t.Errorf("the messages %v have a count", got)
	}
}

func TestAnEvictionIsACrashOnlyForAMemberThatCountsThem(t *testing.T) {
	for counts, want := range map[bool]map[int]int{false: nil, true: {0: 1}} {
		s, a, b := newSite(t)
		first, next := a.join(Options{Patience: time.Second}), b.join(Options{})
		if counts {
			first.CountCrashes()
		}
		next.CountCrashes()
		a.send("1", "2")
		first.take()
		s.wait(3 * time.Second)
		if got := next.Crashes(next.Take(s.now, nil)); !maps.Equal(got, want) {
			t.Errorf("counts %t: the crashes are %v", counts, got)
		}
	}
}

func TestAShardResumesWithTheHigherOfItsOwnAndTheOtherSidesAttempts(t *testing.T) {
	own := record{Shards: 1, Start: "s", Peer: "x", Position: behind(0, 0), Attempts: []attempt{{"a", 1}, {"b", 5}, {"c", 1}}}
	foreign := record{Shards: 1, Start: "s", Peer: "y", Position: behind(0, 0), Attempts: []attempt{{"d", 9}}}
	values := written(own, foreign)
	s := &shard{group: &group{board: boardOf(values)}, start: "s", topic: values[0].Topic}
	s.attempts = s.withOwnAttempts([]attempt{{"a", 2}, {"b", 3}})
	if want := []attempt{{"a", 2}, {"b", 5}, {"c", 1}}; !slices.Equal(s.attempts, want) {
		t.Errorf("the attempts are %v, want %v", s.attempts, want)
	}
	if got := []int{s.attemptAt("d"), s.attemptAt("e"), s.attemptAt("a")}; !slices.Equal(got, []int{10, 1, 3}) {
		t.Errorf("the next attempts are %v", got)
	}
	for _, id := range numbered(maxAttempts + 1) {
		s.attemptAt(id)
	}
	if len(s.attempts) != maxAttempts || s.attempts[0].ID != "0001" || len(s.withOwnAttempts(s.attempts)) != maxAttempts {
		t.Errorf("a full list has %v", s.attempts)
	}
}

func TestAnAcknowledgementRemovesTheAttemptsOfOnlyItsMessage(t *testing.T) {
	s, a, _ := newSite(t)
	w := a.join(Options{})
	a.send("1", "2")
	list := w.Take(s.now, nil)
	w.blame(2)
	w.confirm(1)
	w.CountCrashes()
	if got := w.Crashes(list); !maps.Equal(got, map[int]int{1: 1}) {
		t.Errorf("the counts are %v", got)
	}
}

func TestAnExpiredMessageIsNeitherDeliveredNorLeftBehind(t *testing.T) {
	for wait, want := range map[time.Duration][]string{time.Second - 1: {"brief"}, time.Second: nil} {
		s, a, _ := newSite(t)
		w := a.join(Options{Temporary: true})
		a.publish(wire.Head{Topic: "jobs", TTL: time.Second}, "brief")
		s.wait(wait)
		if count, _ := w.group.countBacklog(s.now, w.Member); count != len(want) {
			t.Errorf("after %v the backlog has %d messages", wait, count)
		}
		s.want(w.take(), want...)
	}
}
