package control_test

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"hearsay/lab/internal/control"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/simfleet"
	"hearsay/lab/internal/sim"
	"hearsay/lab/internal/watch"
)

// startLive is a lab of simulated peers.
func startLive(t *testing.T, n int) *lab {
	t.Helper()
	t.Parallel()
	w, err := watch.New(watch.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(w.Close)
	f := simfleet.Live(sim.Config{Seed: 1}, w.Take)
	t.Cleanup(func() { f.Close() })
	w.Follow(f)
	l := &lab{}
	if l.Server, err = control.New(control.Config{Fleet: f, Watch: w}); err != nil {
		t.Fatal(err)
	}
	if err := f.Do(t.Context(), fleet.New(f.Peers(), n)); err != nil {
		t.Fatal(err)
	}
	l.Serve()
	t.Cleanup(l.Close)
	l.Client = control.Dial(strconv.Itoa(l.Port()))
	return l
}

func (l *lab) fault(t *testing.T, q control.FaultRequest) (*control.Outcome, error) {
	t.Helper()
	q.Wait = true
	done := make(chan struct{})
	defer close(done)
	go func() {
		select {
		case <-done:
		case <-time.After(time.Minute):
			panic("the lab is stuck") // with the stacks of all
		}
	}()
	return l.Client.Fault(t.Context(), q)
}

func TestFaultsInSequence(t *testing.T) {
	l := startLive(t, 3)
	o, err := l.fault(t, control.FaultRequest{Order: fleet.Order{Fault: "scale", Count: 20}})
	want(t, o, err, "peer-4, ", " and 11 more started. Running now: 20 peers. They have ")
	wantFlowed(t, o)
	if st, err := l.Client.Status(t.Context()); err != nil || !st.Figures.Meshed || len(st.Parts) != 1 || len(st.Peers) != 20 {
		t.Errorf("whole, but %+v, %v", st, err)
	}
	o, err = l.fault(t, control.FaultRequest{Order: fleet.Order{Fault: "kill", Peers: "half"}})
	want(t, o, err, "killed.", "Healed in ")
	if o.Neighbors > 10 {
		t.Errorf("ten live, and %d noticed: %s", o.Neighbors, o.Text)
	}
	o, err = l.fault(t, control.FaultRequest{Order: fleet.Order{Fault: "heal"}})
	want(t, o, err, "The mesh was whole already")
}

func TestKillAll(t *testing.T) {
	l := startLive(t, 4)
	begun := time.Now()
	o, err := l.fault(t, control.FaultRequest{Order: fleet.Order{Fault: "kill", Peers: "all"}})
	want(t, o, err, "killed. No peer is running any more.")
	if took := time.Since(begun); took > 10*time.Second {
		t.Errorf("it took %v", took)
	}
	if o.Neighbors != 0 || strings.Contains(o.Text, "noticed") {
		t.Errorf("nobody was left to notice: %+v", o)
	}
	if st, err := l.Client.Status(t.Context()); err != nil || st.Figures.Meshed || st.Figures.Why != "no peer is running" {
		t.Errorf("all are dead: %+v, %v", st, err)
	}
	o, err = l.fault(t, control.FaultRequest{Order: fleet.Order{Fault: "start", Peers: "dead"}})
	want(t, o, err, "started. They have ")
	wantFlowed(t, o)
}
