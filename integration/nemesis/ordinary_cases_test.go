package nemesis_test

import (
	"slices"
	"strings"
	"testing"
)

func TestTheOrdinaryOracleFindsEachBrokenPromiseOfEvents(t *testing.T) {
	events := []sending{
		{Site: "shop", Sender: "till", Text: "a", Acknowledged: true},
		{Site: "shop", Sender: "till", Text: "b", Acknowledged: true},
		{Site: "shop", Sender: "till", Text: "unsure"},
		{Site: "hq", Sender: "boss", Text: "far", Acknowledged: true},
	}
	for _, test := range []struct {
		got         string // A slash separates a text from its run.
		hasPosition bool
		want        []anomaly
	}{
		{"a far b", true, nil},
		{"a b unsure far far", true, nil},
		{"b/2 a/1 far", true, nil},
		{"b a b far", false, nil},
		{"b far", false, []anomaly{{lost, "r", "a"}}},
		{"a b", true, []anomaly{{lost, "r", "far"}}},
		{"b a far", true, []anomaly{{reordered, "r", "a"}}},
		{"a b far unsure unsure", true, []anomaly{{repeated, "r", "unsure"}}},
		{"a b far x", false, []anomaly{{invented, "r", "x"}}},
	} {
		in := inbox{Site: "shop", Reader: "r", HasPosition: test.hasPosition}
		for word := range strings.FieldsSeq(test.got) {
			text, run, _ := strings.Cut(word, "/")
			in.Got = append(in.Got, receipt{text, run})
		}
		told := transcript{Events: events, Inboxes: []inbox{in}}
		if found := told.checkEvents(); !slices.Equal(found, test.want) {
			t.Errorf("in %q it finds %v, want %v", test.got, found, test.want)
		}
	}
}

func TestTheOrdinaryOracleFindsEachBrokenPromiseOfValues(t *testing.T) {
	values := []sending{
		{Topic: "price", Text: "1", Acknowledged: true},
		{Topic: "price", Text: "2", Acknowledged: true},
		{Topic: "price", Text: "3"},
		{Topic: "unsure", Text: "4"},
	}
	for prices, want := range map[[2]string][]anomaly{
		{"2", "2"}: nil,
		{"3", "3"}: nil,
		{"2", "3"}: {{diverged, "b", "price"}},
		{"1", ""}:  {{valueLost, "a", "price"}, {valueLost, "b", "price"}},
	} {
		tables := map[string]map[string]string{"a": {"price": prices[0]}, "b": {"price": prices[1]}}
		told := transcript{Values: values, Tables: tables}
		if found := told.checkValues(); !slices.Equal(found, want) {
			t.Errorf("in %q it finds %v, want %v", prices, found, want)
		}
	}
}

// stranded reports whether machines that were off get a part of an unknown run's backlog, and must
// then wait long for the rest.
func (r ordinaryRound) stranded() bool {
	wereOff := r.first.action != pause && r.first.action != partition
	return wereOff && r.restarts && r.lasts == longAbsence && slices.Equal(r.second.peers, []string{r.seller})
}

// A change to the planner must not make the one round of a landing harmless, or expensive.
func TestTheLandingSeedStrandsTheReadersAndTheBridge(t *testing.T) {
	fits := func(seed uint64) bool {
		p := drawOrdinaryPlan(seed, 1)
		r := p.rounds[0]
		sellerHasNoBridge := r.seller == shopMachine(bridgeMachines)
		readersLeave := r.mover == r.seller && r.target != r.seller
		return p.last == 3 && r.stranded() && r.second.action == powerCut && sellerHasNoBridge && readersLeave
	}
	seed := uint64(landingSeed)
	for !fits(seed) && seed < 1e6 {
		seed++
	}
	if seed != landingSeed {
		t.Errorf("the plan is %+v: try the seed %d", drawOrdinaryPlan(landingSeed, 1), seed)
	}
}

func TestOrdinaryPlansOftenHaveEachSituation(t *testing.T) {
	const plans = 1000
	for name, happens := range map[string]func(ordinaryRound) bool{
		"stranded readers":         ordinaryRound.stranded,
		"a new machine":            func(r ordinaryRound) bool { return r.joins != "" },
		"readers at a new machine": func(r ordinaryRound) bool { return r.joins == r.target },
		"a fault at the far end":   func(r ordinaryRound) bool { return slices.Contains(r.second.peers, headOffice) },
		"a power cut of the shop": func(r ordinaryRound) bool {
			return r.second.action == powerCut && len(r.second.peers) > len(r.first.peers)
		},
	} {
		count := 0
		for seed := range uint64(plans) {
			if slices.ContainsFunc(drawOrdinaryPlan(seed, ordinaryRounds).rounds, happens) {
				count++
			}
		}
		t.Logf("%d of %d plans have %s", count, plans, name)
		if count < plans/5 {
			t.Errorf("less than a fifth of the plans have %s", name)
		}
	}
}
