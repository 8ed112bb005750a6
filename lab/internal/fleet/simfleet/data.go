package simfleet

import (
	"errors"
	"time"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/sim"
)

// startMargin is the tolerance around a peer's start. A peer may treat a message that was published up to this long after its
// start as a message from before its start.
const startMargin = time.Second

var errEnded = errors.New("the peer has ended")

// GiveDisks gives each peer that is added from now on a simulated disk.
func (f *Fleet) GiveDisks() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.data = true
}

// Saves reports whether the peers have disks: see fleet.Saves.
func (f *Fleet) Saves() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.data
}

// awaitSync acknowledges a message once its peer has synced it to disk. The channel synced receives one value, unless the
// fleet is closed first.
func (f *Fleet) awaitSync(p *place, m *fleet.Message, synced chan<- error) {
	p.syncing = append(p.syncing, synced)
	p.host.Sync(func(err error) { // callbacks run in the order of the Sync calls
		p.syncing = p.syncing[1:]
		if err == nil {
			f.note(p, fleet.Event{Kind: fleet.Saved, Message: &fleet.Message{ID: m.ID, Seq: m.Seq}})
		}
		synced <- err
	})
}

// ended reports the end of a run, and fails the calls that are waiting for a sync of its disk.
func (f *Fleet) ended(p *place, how fleet.FaultKind) {
	for _, synced := range p.syncing {
		synced <- errEnded
	}
	p.syncing = nil
	p.history = nil
	f.note(p, fleet.Event{Kind: fleet.Ended, Reason: string(how)})
}

// cutPower ends peers at the same instant, without notifying their neighbors.
func (f *Fleet) cutPower(peers []int) {
	var hosts []*sim.Host
	for _, n := range peers {
		hosts = append(hosts, f.places[n-1].host)
	}
	f.world.Blackout(hosts...)
}

// tellRecovered emits a fleet.Recovered event for each message from before a peer's start that the peer can now give to a
// reader.
func (f *Fleet) tellRecovered() {
	if !f.data {
		return
	}
	for _, p := range f.places {
		if p.history == nil {
			continue
		}
		for _, m := range p.history.Take() {
			if !m.Published.After(p.started.Add(startMargin)) {
				f.note(p, fleet.Event{Kind: fleet.Recovered, Message: &fleet.Message{ID: m.ID(), Seq: m.Seq, Hops: m.Hops}})
			}
		}
	}
}
