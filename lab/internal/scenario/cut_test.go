package scenario

import (
	"context"
	"slices"
	"testing"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/fleet/simfleet"
)

// The halves link again most of a second after the cut has ended, and one more message expires meanwhile.
func TestWhatExpiresBeforeHalvesLinkIsNotLost(t *testing.T) {
	sc := mustParse(t, `
name: a
peers: 30
options: {retain: 3s}
steps: [wait: meshed, send: {from: all, rate: 4/s}, sleep: 1s, partition: half, sleep: 6s, heal: all, wait: meshed, sleep: 1s]
expect: [lost: 0]
`)
	e := newEngine(t, sc, 1)
	v := mustRun(t, sc, e).Verdict
	d := v.Figures.Deliveries()
	if !v.OK || d.Lost+d.Pending != 0 || d.Expired == 0 || d.Made+d.Expired != v.Figures.Published*29 {
		t.Errorf("the verdict is %+v", v)
	}
	if live := liveDeliveries(e.Watch.Figures()); live != d {
		t.Errorf("the live lab counts %+v, the verdict %+v", live, d)
	}
}

// neverHeals is an engine that tells of the end of a cut, and whose peers do not find each other again.
type neverHeals struct {
	*simfleet.Fleet
	fleet.Hub
}

func (n *neverHeals) Watch(tell func(fleet.Event)) func() {
	own, real := n.Hub.Watch(tell), n.Fleet.Watch(tell)
	return func() { own(); real() }
}

func (n *neverHeals) Do(ctx context.Context, f fleet.Fault) error {
	if f.Kind != fleet.Heal {
		return n.Fleet.Do(ctx, f)
	}
	n.Emit(fleet.Event{At: n.Now(), Kind: fleet.Faulted, Fault: &f})
	return nil
}

func TestAMeshThatNeverHealsLoses(t *testing.T) {
	sc := mustParse(t, `
name: a
peers: 4
options: {retain: 5s}
steps: [wait: meshed, sleep: 1s, isolate: 4, sleep: 6s, send: {from: 1, count: 5}, sleep: 2s, heal: all]
expect: [lost: 0]
`)
	e := newEngine(t, sc, 1)
	e.Fleet = &neverHeals{Fleet: e.Fleet.(*simfleet.Fleet)}
	res := mustRun(t, sc, e)
	if f := res.Verdict.Figures; f.Lost != 5 || f.Expired != 0 || !slices.Contains(failures(res), "lost") {
		t.Errorf("the verdict is %+v", res.Verdict)
	}
}

// Simulated peers are meshed a few milliseconds after their start.
func TestTheFirstMessageCountsForPeersThatWereMeshed(t *testing.T) {
	sc := mustParse(t, `
name: a
peers: 4
options: {retain: 2s}
steps: [wait: meshed, isolate: 4, send: {from: 1, count: 5}, sleep: 6s, heal: all, wait: meshed]
expect: [lost: 0]
`)
	v := mustRun(t, sc, newEngine(t, sc, 1)).Verdict
	if f := v.Figures; !v.OK || f.Delivered != 10 || f.Expired != 5 {
		t.Errorf("the verdict is %+v", v)
	}
}
