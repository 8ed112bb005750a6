package readers_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/read/readers"
)

func TestManyIdleReadersAreFilledOnlyWhenSomethingChangesForThem(t *testing.T) {
	p := newPeer()
	var set readers.Set[int]
	var all []*readers.Reader
	var everyone []int
	for i := range readers.SpareFrom + 1 {
		all = append(all, p.open(readers.Options{Filters: filters(fmt.Sprint(i))}))
		everyone = append(everyone, i)
		set.Add(all[i], i)
	}
	turn := func(why string, want []int, deadline time.Time, topics ...int) {
		t.Helper()
		due := map[int][]string{}
		for _, topic := range topics {
			due[topic] = append(due[topic], p.event(fmt.Sprint(topic)))
		}
		var filled []int
		set.Turn(p.Log, p.Now, func(i int) {
			filled = append(filled, i)
			if got := p.drain(all[i]); !slices.Equal(got, due[i]) {
				t.Errorf("%s: reader %d gets %v, want %v", why, i, got, due[i])
			}
		})
		if !slices.Equal(filled, want) || !set.Deadline().Equal(deadline) {
			t.Errorf("%s: %v are filled, want %v; the deadline is %v, want %v", why, filled, want, set.Deadline(), deadline)
		}
	}
	var never time.Time
	turn("at first", everyone, never, 0)
	turn("a message for one", []int{3}, never, 3)
	p.Wait(time.Second)
	p.value("unwanted")
	turn("a value for none", nil, never)
	all[6].Wake()
	turn("one is woken", []int{6}, never)
	p.Settle()
	turn("a change that may concern all", everyone, never)
	until := p.Now().Add(readers.SpareFor)
	p.Settle()
	p.Wait(readers.SpareFor - 1)
	turn("another such change, and a message", []int{4}, until, 4)
	p.Wait(1)
	turn("at the deadline", everyone, never, 5)
	if set.StopSparing() {
		t.Error("some are spared although all were filled")
	}
	turn("on request", everyone, never)

	for range 2 {
		set.Remove(all[0])
	}
	turn("one has left", []int{1}, never, 0, 1)
	if !set.StopSparing() || !slices.Equal(set.All(), everyone[1:]) {
		t.Errorf("none is spared, or the owners are %v", set.All())
	}
	turn("on request", everyone[1:], never)
	set.Remove(all[1])
	turn("too few are left", everyone[2:], never, 2)
}
