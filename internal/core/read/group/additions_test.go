package group

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// addOnBothSides partitions a group of orders. One machine adds refunds, and then the other publishes and handles orders, and adds
// refunds too. It returns the members with both filters, while the site is still cut.
func (s *site) addOnBothSides(first, second *machine, share bool) (early, late *worker) {
	narrow := second.join(Options{Topics: ordersOnly, Share: share})
	s.isCut = true
	s.wait(10 * time.Second)
	early = first.join(Options{Topics: withRefunds, Share: share})
	second.post("between", "refunds", "orders")
	s.want(s.workFor(5*time.Second, narrow), "orders between")
	narrow.leave()
	return early, second.join(Options{Topics: withRefunds, Share: share})
}

func TestTheEarlierAdditionOfAFilterWins(t *testing.T) {
	for _, share := range []bool{false, true} {
		for first := range 2 {
			for _, stays := range []string{"both", "early", "late", "neither"} {
				t.Run(fmt.Sprint(share, first, stays), func(t *testing.T) {
					s, a, _ := newSite(t)
					early, late := s.addOnBothSides(s.machines[first], s.machines[1-first], share)
					if stays == "late" || stays == "neither" {
						early.leave()
					}
					if stays == "early" || stays == "neither" {
						late.leave()
					}
					s.wait(2 * removeAfter) // The other side's records are old enough to be removed when they arrive.
					s.isCut = false
					workers := []*worker{early, late}
					if stays == "neither" {
						workers = []*worker{a.join(Options{Topics: withRefunds, Share: share})}
					}
					s.want(s.workFor(20*time.Second, workers...), "refunds between")

					s.wait(2 * removeAfter)
					a.post("last", withRefunds...)
					s.want(sorted(s.workFor(3*time.Second, workers...)), "orders last", "refunds last")
				})
			}
		}
	}
}

func TestTheRecordsOfALaterAdditionAreRemoved(t *testing.T) {
	s, a, b := newSite(t)
	early, late := s.addOnBothSides(a, b, false)
	s.isCut = false
	s.workFor(20*time.Second, early, late)
	s.wait(2 * removeAfter)
	a.post("last", "orders")
	s.workFor(3*time.Second, early, late)
	if topics := a.records()[0].Topics; len(topics) != 2 {
		t.Errorf("the group has the records %q, want its start and one more", topics)
	}
}

// The later start loses, but its member has read refunds since before the other side added them.
func TestAFilterOfALosingStartKeepsItsMessages(t *testing.T) {
	s, a, b := newSite(t)
	s.isCut = true
	narrow := a.join(Options{Topics: ordersOnly})
	s.wait(5 * time.Second)
	founder := b.join(Options{Topics: withRefunds})
	founder.leave()
	a.post("between", "refunds", "orders")
	s.want(s.workFor(5*time.Second, narrow), "orders between")
	narrow.leave()
	wide := a.join(Options{Topics: withRefunds})
	s.isCut = false
	s.want(s.workFor(20*time.Second, wide), "refunds between")
}

func TestAStampListsNoPublishers(t *testing.T) {
	_, a, b := newSite(t)
	before := len(a.positionNow(a.site.now, true))
	a.send("1")
	b.send("2")
	if after := len(a.positionNow(a.site.now, true)); after > before+2 {
		t.Errorf("a stamp has grown from %d to %d bytes", before, after)
	}
}

func TestFiltersThatAreAddedDuringPartitionsSkipNothing(t *testing.T) {
	rapid.Check(t, func(rt *rapid.T) {
		s, a, _ := newSite(t)
		options := Options{Share: rapid.Bool().Draw(rt, "share"), Patience: time.Hour, Topics: ordersOnly}
		workers := [2]*worker{a.join(options)}
		read := ordersOnly
		var expected, done []string
		work := func(d time.Duration) {
			done = append(done, s.workFor(d, slices.DeleteFunc(slices.Clone(workers[:]), func(w *worker) bool { return w == nil })...)...)
		}
		deploy := func(side int, topics ...string) {
			if workers[side] != nil {
				workers[side].leave()
			}
			options.Topics = topics
			workers[side] = s.machines[side].join(options)
			if workers[side].State().Admitted {
				read = append(without(read, topics), topics...)
			}
		}
		side := rapid.IntRange(0, 1)
		s.isCut = true
		s.wait(10 * time.Second)
		for step := range rapid.IntRange(1, 12).Draw(rt, "steps") {
			added := rapid.SampledFrom([]string{"", "refunds", "returns", "refunds returns"}).Draw(rt, "added")
			deploy(side.Draw(rt, "member's side"), strings.Fields("orders "+added)...)
			s.machines[side.Draw(rt, "publisher's side")].post(fmt.Sprint(step), "refunds", "returns", "orders")
			for _, topic := range read {
				expected = append(expected, fmt.Sprint(topic, " ", step))
			}
			work(time.Duration(rapid.IntRange(0, 3).Draw(rt, "seconds")) * time.Second)
			if rapid.IntRange(0, 4).Draw(rt, "toggle") == 0 {
				s.isCut = !s.isCut
			}
		}
		s.isCut = false
		work(10 * time.Second)
		deploy(0, "orders", "refunds", "returns")
		work(20 * time.Second)
		if missing := without(expected, done); len(missing) > 0 {
			rt.Fatalf("%q are skipped", missing)
		}
	})
}
