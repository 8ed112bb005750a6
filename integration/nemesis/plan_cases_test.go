package nemesis_test

import (
	"maps"
	"reflect"
	"slices"
	"testing"
)

// shortRounds is the fewest rounds that have every kind of fault.
const shortRounds = 4

var sampleReaders = []string{"r1", "r2", "r3", "r4", "r5"}

func TestASeedGivesOnePlan(t *testing.T) {
	short := plan(7, shortRounds, sampleReaders)
	if long := plan(7, 50, sampleReaders); !reflect.DeepEqual(short, long[:len(short)]) {
		t.Errorf("the long plan does not begin with the short one:\n%v\n%v", short, long)
	}
	if reflect.DeepEqual(short, plan(8, shortRounds, sampleReaders)) {
		t.Error("two seeds give the same plan")
	}
}

func TestAShortPlanHasEveryFault(t *testing.T) {
	for seed := range uint64(200) {
		steps := plan(seed, shortRounds, sampleReaders)
		for _, fault := range []action{partition, deafen, kill, terminate, pause} {
			if !slices.ContainsFunc(steps, func(s step) bool { return s.action == fault }) {
				t.Errorf("seed %d has no %s", seed, fault)
			}
		}
		if !slices.ContainsFunc(steps, func(s step) bool { return s.action == kill && len(s.peers) == len(peerNames) }) {
			t.Errorf("seed %d has no blackout", seed)
		}
		for _, reader := range sampleReaders {
			if !slices.ContainsFunc(steps, func(s step) bool { return s.reader == reader }) {
				t.Errorf("seed %d never kills %s", seed, reader)
			}
		}
	}
}

func TestAStoragePlanHasEveryFaultOfStorage(t *testing.T) {
	for seed := range uint64(200) {
		steps := storagePlan(seed, sampleReaders)
		first := func(a action) int { return slices.IndexFunc(steps, func(s step) bool { return s.action == a }) }
		for _, fault := range []action{flood, freeze, fill, replace, replaceStalled} {
			if first(fault) < 0 {
				t.Errorf("seed %d has no %s", seed, fault)
			}
		}
		if first(flood) > min(first(replace), first(replaceStalled)) {
			t.Errorf("seed %d replaces a peer whose log fits into memory", seed)
		}
		if !slices.ContainsFunc(steps, func(s step) bool { return s.delay > toleratedOutage }) {
			t.Errorf("seed %d has no long outage", seed)
		}
	}
}

func TestEveryStepIsPossibleAndEveryFaultEnds(t *testing.T) {
	for seed := range uint64(200) {
		awaits := map[string]action{} // the action that ends the fault of a peer, a reader or the network
		change := func(s step, name string, from, to action) {
			if awaits[name] != from {
				t.Fatalf("seed %d: %v, while %s awaits %q", seed, s, name, awaits[name])
			}
			awaits[name] = to
		}
		for _, s := range slices.Concat(plan(seed, 20, sampleReaders), storagePlan(seed, sampleReaders)) {
			switch s.action {
			case partition, deafen:
				for _, name := range peerNames {
					change(s, name, "", "")
				}
				change(s, "network", "", heal)
			case heal:
				change(s, "network", heal, "")
			case kill, terminate:
				for _, name := range s.peers {
					change(s, name, "", start)
				}
			case pause:
				for _, name := range s.peers {
					change(s, name, "", unpause)
				}
			case freeze:
				change(s, s.peers[0], "", thaw)
			case fill:
				change(s, s.peers[0], "", free)
			case flood:
				change(s, s.peers[0], "", "")
			case replace, replaceStalled, audit:
				for _, name := range slices.Concat(peerNames, sampleReaders, []string{"network"}) {
					change(s, name, "", "")
				}
			case start, unpause, thaw, free:
				change(s, s.peers[0], s.action, "")
			case killReader:
				change(s, s.reader, "", resumeReader)
			case resumeReader:
				if end := awaits[s.peers[0]]; end != thaw && end != free { // a peer with a broken disk serves readers
					change(s, s.peers[0], "", "")
				}
				change(s, s.reader, resumeReader, "")
			}
		}
		maps.DeleteFunc(awaits, func(_ string, end action) bool { return end == "" })
		if len(awaits) > 0 {
			t.Errorf("seed %d ends without %v", seed, awaits)
		}
	}
}
