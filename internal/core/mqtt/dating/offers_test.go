package dating

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"
	"time"

	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/crossing"
	"hearsay/internal/core/wire"
)

const someOrigin = "0123456789abcdef0123456789abcdef.1"

func trailAt(site string, version, seq uint64) *crossing.Trail {
	return &crossing.Trail{From: crossing.From{ID: wire.MessageID(someOrigin, seq), Name: "till", Time: time.Unix(0, 0)}, Sites: []string{site}, Version: version}
}

// enter makes a value the winner of its topic, whatever its trail says. A nil trail stands for a local write.
func enter(table *values.Table, topic string, trail *crossing.Trail) {
	head := wire.Head{Topic: topic, Version: table.Revision() + 1}
	if trail != nil {
		head.Headers = []wire.Header{{Key: crossing.Header, Value: trail.String()}}
	}
	table.Offer(0, &values.Arrival{Head: &head, Text: []byte("x"), Origin: someOrigin, Seq: head.Version})
}

// afterRestoring returns what is still outdated when the time for a restoration is over.
func afterRestoring[C any](offers *Offers[C], table *values.Table) (list []Outdated[C]) {
	for range restoreTicks + 1 {
		list = append(list, offers.Outdated(table)...)
	}
	return list
}

func TestOnlyAnOlderWriteOfTheSameSiteIsOutdated(t *testing.T) {
	for name, c := range map[string]struct {
		topic    string
		trail    *crossing.Trail
		outdated bool
	}{
		"an older write":                     {"t", trailAt("A", 4, 1), true},
		"another write with the same number": {"t", trailAt("A", 5, 1), true},
		"the offered write":                  {"t", trailAt("A", 5, 2), false},
		"a newer write":                      {"t", trailAt("A", 6, 3), false},
		"a write of another site":            {"t", trailAt("B", 4, 1), false},
		"a local write":                      {"t", nil, false},
		"a write on another topic":           {"u", trailAt("A", 4, 1), false},
	} {
		table := values.NewTable(1 << 30)
		var offers Offers[string]
		offers.Note(table, "t", trailAt("A", 5, 2), "first")
		offers.Note(table, "t", trailAt("A", 3, 1), "second")
		enter(table, c.topic, c.trail)
		var want []Outdated[string]
		if c.outdated {
			want = []Outdated[string]{{"t", "second"}}
		}
		if got := afterRestoring(&offers, table); !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
		if again := afterRestoring(&offers, table); again != nil {
			t.Errorf("%s: it is reported again as %v", name, again)
		}
	}
}

func TestAnOfferThatTheTableRefusesAsksForNoComparison(t *testing.T) {
	table := values.NewTable(1 << 30)
	var offers Offers[int]
	offers.Note(table, "t", trailAt("A", 1, 1), 1)
	enter(table, "t", trailAt("A", 1, 1))
	offers.Note(table, "t", trailAt("A", 2, 2), 1)
	if got := afterRestoring(&offers, table); got != nil {
		t.Errorf("got %v", got)
	}
}

func TestAValueFromThisPeersOwnBacklogIsOutdatedOnlyIfItStays(t *testing.T) {
	table := values.NewTable(1 << 30)
	var offers Offers[int]
	bring := func(topic string, trail *crossing.Trail) {
		offers.Note(table, topic, trail, 1)
		head := wire.Head{Topic: topic, Version: table.Revision() + 1, Headers: []wire.Header{{Key: crossing.Header, Value: trail.String()}}}
		table.Offer(0, &values.Arrival{Head: &head, Text: []byte("x"), Origin: someOrigin, Seq: head.Version, Own: true})
	}
	for _, topic := range []string{"replaced", "stays"} {
		offers.Note(table, topic, trailAt("A", 2, 2), 1) // A comparison brings a deletion, which the table does not store.
		bring(topic, trailAt("A", 1, 1))
	}
	for tick := range backlogTicks {
		if got := offers.Outdated(table); got != nil {
			t.Fatalf("got %v at tick %d", got, tick)
		}
	}
	bring("replaced", trailAt("A", 2, 2))
	if got := offers.Outdated(table); len(got) != 1 || got[0].Topic != "stays" {
		t.Errorf("got %v", got)
	}
}

func TestOffersForgetTheOlderHalfAtTheirLimit(t *testing.T) {
	table := values.NewTable(1 << 30)
	var offers Offers[int]
	trail := trailAt("A", 2, 2)
	for i := range 2*MaxOffers + 1 {
		offers.Note(table, strconv.Itoa(i), trail, i)
	}
	enter(table, strconv.Itoa(MaxOffers-1), trailAt("A", 1, 1))
	enter(table, strconv.Itoa(MaxOffers), trailAt("A", 1, 1))
	if got := afterRestoring(&offers, table); len(got) != 1 || got[0].From != MaxOffers {
		t.Errorf("got %v", got)
	}
	if first, second := offers.TakeForgotten(), offers.TakeForgotten(); first != MaxOffers || second != 0 {
		t.Errorf("%d topics count as forgotten, and then %d", first, second)
	}
}

// Any write of the past may enter the table at any time, as if a paused peer had held it.
func TestComparisonsOnRequestEndWithTheValuesOfTheWritingSite(t *testing.T) {
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		table := values.NewTable(1 << 30)
		var offers Offers[int]
		written := map[string][]*crossing.Trail{}
		bring := func(topic string) {
			trail := written[topic][len(written[topic])-1]
			offers.Note(table, topic, trail, 0)
			if old := table.Get(topic); old == nil || trail.Replaces(old.Headers) {
				enter(table, topic, trail)
			}
		}
		tick := func() (compared bool) {
			if afterRestoring(&offers, table) == nil {
				return false
			}
			for i := range 3 {
				if topic := fmt.Sprint(i); written[topic] != nil {
					bring(topic)
				}
			}
			return true
		}
		for step := range uint64(40) {
			topic := fmt.Sprint(random.IntN(3))
			past := written[topic]
			switch choice := random.IntN(3); {
			case choice == 0 || past == nil:
				written[topic] = append(past, trailAt("A", step/4+1, step+1))
				bring(topic)
			case choice == 1:
				enter(table, topic, past[random.IntN(len(past))])
			default:
				tick()
			}
		}
		tick()
		if tick() {
			t.Fatalf("seed %d: a comparison asks for another", seed)
		}
		for topic, past := range written {
			got, _ := crossing.In(table.Get(topic).Headers)
			if want := past[len(past)-1]; got.ID != want.ID {
				t.Fatalf("seed %d: %s is %s, want %s", seed, topic, got.ID, want.ID)
			}
		}
	}
}
