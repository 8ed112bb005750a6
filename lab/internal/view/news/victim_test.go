package news

import (
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/simfleet"
	"hearsay/lab/internal/watch"
)

// simulated is a mesh with the links of compose.yaml, and a lab that only watches it.
type simulated struct {
	t     *testing.T
	fleet *simfleet.Fleet
	watch *watch.Watch
}

// bystander hides the injected faults, as if another program had made them.
type bystander struct{ *simfleet.Fleet }

func (b bystander) Watch(report func(fleet.Event)) func() {
	return b.Fleet.Watch(func(e fleet.Event) {
		if e.Kind != fleet.Faulted {
			report(e)
		}
	})
}

// simulate starts the peers one after another, with a gap between them.
func simulate(t *testing.T, seed uint64, peers int, gap time.Duration) *simulated {
	s := &simulated{t: t}
	cfg, err := simfleet.Config(fleet.Config{Flags: map[string]string{"links": "2"}}, seed)
	s.must(err)
	s.watch, err = watch.New(watch.Options{NoPort: true, NoForward: true, NoPage: true})
	s.must(err)
	t.Cleanup(s.watch.Close)
	s.fleet = simfleet.New(cfg, s.watch.Take)
	s.watch.Follow(bystander{s.fleet})
	for range peers {
		s.do(fleet.New(s.fleet.Peers(), 1))
		s.sleep(gap)
	}
	s.sleep(5 * time.Second)
	return s
}

func (s *simulated) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *simulated) do(f fleet.Fault) { s.must(s.fleet.Do(s.t.Context(), f)) }

func (s *simulated) sleep(d time.Duration) {
	s.must(s.fleet.Sleep(s.t.Context(), d))
	s.watch.Poll(s.t.Context())
}

func TestTheVictimsDeathAlwaysLeadsToANewLink(t *testing.T) {
	for seed := range uint64(40) {
		s := simulate(t, seed, 6, time.Duration(seed%4)*150*time.Millisecond)
		victim, ok := Victim(s.watch.State())
		if !ok {
			t.Fatalf("seed %d has no victim", seed)
		}
		s.sleep(time.Duration(seed%3) * 10 * time.Second) // The user first looks at the traces.
		s.do(fleet.Of(fleet.Kill, victim.Number))
		s.sleep(5 * time.Second)
		state := s.watch.State()
		kill := state.Faults[0]
		if !slices.ContainsFunc(state.Links, func(l watch.Link) bool { return l.Since >= kill.At }) {
			t.Errorf("seed %d: no new link after the death of %s: %s", seed, victim.Name, kill.Text)
		}
	}
}

func TestAMeshWithAllLinksHasNoVictim(t *testing.T) {
	if victim, ok := Victim(simulate(t, 1, 3, 0).watch.State()); ok {
		t.Errorf("the victim is %s", victim.Name)
	}
}

func TestEachObservedFaultHasTheAddressOfItsTraceInTheLog(t *testing.T) {
	s := simulate(t, 1, 6, 0)
	log := Log{Jaeger: "JAEGER"}
	var lines []string
	faults := []fleet.Fault{fleet.Of(fleet.Pause, 1), fleet.Of(fleet.Resume, 1), fleet.Of(fleet.Stop, 6), fleet.Of(fleet.Kill, 2)}
	for _, f := range faults {
		s.do(f)
		for range 25 {
			s.sleep(time.Second)
			now := s.fleet.Now()
			s.watch.Read(func(m *watch.Model) { lines = append(lines, log.Look(now, m)...) })
		}
	}
	text := strings.Join(lines, "\n")
	t.Log(text)
	observed := s.watch.State().Faults
	if len(observed) != len(faults) {
		t.Fatalf("the lab has observed %+v", observed)
	}
	for _, f := range observed {
		if n := strings.Count(text, "JAEGER/trace/"+f.Trace); n != 1 {
			t.Errorf("the log has the trace of %s %d times", f.What, n)
		}
	}
}
