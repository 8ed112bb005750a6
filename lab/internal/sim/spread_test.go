package sim

import (
	"strings"
	"testing"
	"time"

	"hearsay/internal/nightly"
)

func spreadRun(t *testing.T, change func(*Plan)) *Run {
	t.Helper()
	p := good()
	p.Values = 5
	p.Transient = 8
	change(&p)
	r, err := NewRun(p)
	if err != nil {
		t.Fatal(err)
	}
	if err := r.Do(nil); err != nil {
		t.Fatal(err)
	}
	return r
}

func TestValuesAndTransientMessagesReachAllPeers(t *testing.T) {
	nightly.Long(t)
	t.Parallel()
	for name, test := range map[string]struct {
		fault   func(*Plan)
		slowest float64 // at least, after the fault, in ms
	}{
		"a crash":        {fault: func(p *Plan) { p.Kill = 0.5 }},
		"a silent death": {fault: func(p *Plan) { p.Peers, p.Kill, p.Silent = 100, 0.8, true }, slowest: 1000},
		"a partition":    {fault: func(p *Plan) { p.Partition, p.For = true, 5*time.Second }},
		"churn":          {fault: func(p *Plan) { p.Churn, p.For, p.Siphoners = 2, 3*time.Second, 2 }},
	} {
		r := spreadRun(t, test.fault)
		f := &r.Figures
		for i, x := range []Spread{f.Values, f.Transient, f.ValuesAfter, f.TransientAfter} {
			if x.Published != []int{5, 8}[i%2] || x.Reliable != 1 || x.MSAll <= 0 || i >= 2 && x.MSAll < test.slowest || i < 2 && x.MSAll > 100 {
				t.Errorf("%s: series %d came to %+v", name, i, x)
			}
		}
		// The tables themselves say the same: the survivor's values have replaced the first ones.
		for _, h := range r.World.hosts {
			if !h.judge.HoldsValues() {
				continue
			}
			values := h.Values()
			for _, v := range values {
				if published := h.w.Ledger.speakerOf(v.Origin).Messages[v.Seq-1].At; published < r.Times.Ended {
					t.Errorf("%s: %s still has the value of %s from before the fault", name, h.Name, v.Topic)
				}
			}
			if len(values) != 5 {
				t.Errorf("%s: %s has %d values", name, h.Name, len(values))
			}
		}
	}
}

func TestAPeerThatIsCutOffLacksValuesAndTransientMessages(t *testing.T) {
	t.Parallel()
	for _, values := range []int{0, 3} {
		r := spreadRun(t, func(p *Plan) { p.Peers, p.Values = 5, values })
		w := r.World
		w.Partition(nil, []int{5})
		r.beginSpread(w.hosts[0])
		var kept, transient Spread
		r.endSpread(&kept, &transient)
		if want := (Spread{Published: 8, Reliable: 0.75, MSAll: -1}); transient != want {
			t.Errorf("the transient messages came to %+v, want %+v", transient, want)
		}
		if v := w.Failed(); values > 0 && (v == nil || !strings.Contains(v.What, "peer-5 lacks the value of sim/value/1") || kept.Reliable != 0.75) {
			t.Errorf("the values came to %+v, and the violation is %v", kept, v)
		}
	}
}

func TestAsManyValuesAsAPlanAllowsFitIntoTheTable(t *testing.T) {
	t.Parallel()
	r := spreadRun(t, func(p *Plan) {
		p.Peers, p.Size, p.Rate, p.RetainBytes = 3, 0, 1000, 64<<10
		p.Values = p.mostValues()
	})
	if x := r.Figures.Values; x.Published < 40 || x.Reliable != 1 {
		t.Errorf("the values came to %+v", x)
	}
}

func TestFreeingTheKilledChangesNothing(t *testing.T) {
	nightly.Long(t)
	t.Parallel()
	for _, fault := range []func(*Plan){
		func(p *Plan) { p.Record = true },
		func(p *Plan) { p.Silent, p.Siphoners = true, 2 },
		func(p *Plan) { p.Partition, p.Churn, p.For = true, 2, 4*time.Second },
		func(p *Plan) {
			p.Peers, p.RetainBytes, p.Size, p.Partition, p.For = 12, 64<<10, 2800, true, 4*time.Second
			p.Messages = 60
		},
	} {
		var figures [2]Figures
		for i, lean := range []bool{false, true} {
			figures[i] = spreadRun(t, func(p *Plan) {
				p.Kill = 0.5
				p.Lean = lean
				fault(p)
			}).Figures
		}
		if figures[0] != figures[1] {
			t.Errorf("the figures are %+v, and with Lean %+v", figures[0], figures[1])
		}
	}
}

func TestAFreedPeerIgnoresWhatWasUnderWay(t *testing.T) {
	t.Parallel()
	// At these ages a newcomer has a look-up, dials, frames or announcements under way.
	for age := time.Duration(0); age < 3*time.Millisecond; age += 20 * time.Microsecond {
		w := New(Config{Seed: uint64(age), Join: true})
		w.Add(Options{}).Start()
		w.Run(time.Second)
		h := w.Add(Options{})
		h.Start()
		w.Run(age)
		h.Kill()
		h.free()
		if !w.Run(5 * time.Second) {
			t.Fatalf("killed after %v: %v", age, w.Failed())
		}
	}
}
