package group

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"hearsay/internal/core/log/journaltest"
	"hearsay/internal/core/wire"
)

var (
	ordersOnly  = []string{"orders"}
	withRefunds = []string{"orders", "refunds"}
)

// post publishes one message on each topic, with the topic and a mark as its text.
func (m *machine) post(mark string, topics ...string) {
	for _, topic := range topics {
		m.publish(wire.Head{Topic: topic}, topic+" "+mark)
	}
	m.site.settle()
}

func sorted(texts []string) []string { return slices.Sorted(slices.Values(texts)) }

func TestAMemberThatAddsAFilterTakesOver(t *testing.T) {
	for _, share := range []bool{false, true} {
		s, a, b := newSite(t)
		old := a.join(Options{Topics: ordersOnly, Share: share})
		a.post("1", withRefunds...)
		s.want(s.workFor(2*time.Second, old), "orders 1")
		wide := b.join(Options{Topics: withRefunds, Share: share})
		a.post("2", withRefunds...)
		done := s.workFor(2*time.Second, wide)
		s.want(slices.DeleteFunc(sorted(done), func(job string) bool { return job == "refunds 1" }), "orders 2", "refunds 2")
		if got := old.State(); got != (State{Admitted: true}) {
			t.Errorf("the old member is %+v", got)
		}
	}
}

func TestMessagesOfAnAddedFilterWaitWhileOldMembersWork(t *testing.T) {
	for _, share := range []bool{false, true} {
		s, a, _ := newSite(t)
		old := a.join(Options{Topics: ordersOnly, Share: share})
		a.join(Options{Topics: withRefunds, Share: share}).leave()
		for _, mark := range []string{"1", "2"} {
			a.post(mark, withRefunds...)
			s.want(s.workFor(2*time.Second, old), "orders "+mark)
			s.wait(2 * removeAfter)
		}
		old.leave()
		s.want(sorted(a.join(Options{Topics: withRefunds, Share: share}).work()), "refunds 1", "refunds 2")
		if len(a.reports) == 0 || !strings.Contains(a.reports[0].Err.Error(), `no longer reads ["refunds"]`) {
			t.Errorf("the reports are %v", a.reports)
		}
	}
}

func TestTheRecordsOfFormerFiltersAreRemovedInTheEnd(t *testing.T) {
	for _, filters := range [][2][]string{{ordersOnly, withRefunds}, {withRefunds, ordersOnly}} {
		s, a, _ := newSite(t)
		a.join(Options{Topics: filters[0]}).leave()
		w := a.join(Options{Topics: filters[1]})
		s.wait(journaltest.Retain + removeAfter)
		a.post("1", "orders")
		s.want(s.workFor(2*time.Second, w), "orders 1")
		if got := a.records()[0]; len(got.Topics) != 2 || !slices.Equal(got.Filters, filters[1]) {
			t.Errorf("after a change from %q the group is %+v", filters[0], got)
		}
	}
}

func TestChangesOfFiltersNeitherSkipNorRepeatAMessage(t *testing.T) {
	topics := []string{"orders", "refunds", "returns"}
	rapid.Check(t, func(rt *rapid.T) {
		s, _, _ := newSite(t)
		options := Options{Share: rapid.Bool().Draw(rt, "share"), Patience: time.Hour}
		var workers []*worker
		var expected, done []string
		widest, sent := 0, 0
		join := func(width int) {
			options.Topics = topics[:width]
			workers = append(workers, s.machines[rapid.IntRange(0, 1).Draw(rt, "machine")].join(options))
			widest = max(widest, width)
		}
		join(1)
		rt.Repeat(map[string]func(*rapid.T){
			"join": func(t *rapid.T) { join(rapid.IntRange(1, len(topics)).Draw(t, "filters")) },
			"leave": func(t *rapid.T) {
				if len(workers) > 0 {
					i := rapid.IntRange(0, len(workers)-1).Draw(t, "member")
					workers[i].leave()
					workers = slices.Delete(workers, i, i+1)
				}
			},
			"send": func(*rapid.T) {
				sent++
				s.machines[0].post(fmt.Sprint(sent), topics...)
				for _, topic := range topics[:widest] {
					expected = append(expected, fmt.Sprint(topic, " ", sent))
				}
			},
			"work": func(*rapid.T) { done = append(done, s.workFor(time.Second/5, workers...)...) },
		})
		join(len(topics))
		done = sorted(append(done, s.workFor(3*time.Second, workers...)...))
		if missing := without(expected, done); len(missing) > 0 || len(slices.Compact(slices.Clone(done))) != len(done) {
			rt.Fatalf("%q are skipped, and %q done", missing, done)
		}
	})
}

func TestAnAddedFilterBeginsEvenIfItsMemberNeverWorks(t *testing.T) {
	s, a, b := newSite(t)
	old := a.join(Options{Topics: ordersOnly})
	a.post("1", "orders")
	s.want(old.take(), "orders 1") // The shard cannot move until this job is confirmed.
	b.join(Options{Topics: withRefunds}).leave()
	old.confirm(1)
	a.post("2", "refunds", "orders")
	s.want(s.workFor(2*time.Second, old), "orders 2")
	old.leave()
	s.want(b.join(Options{Topics: withRefunds}).work(), "refunds 2")
}
