package check

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/internal/quantity"
	"hearsay/lab/internal/sim"
)

// This file adds kept values (like MQTT's retained messages) to schedules. It sets the values during the faults, and
// checks them after the faults have ended. The checker is in package sim.

const (
	// One in valuesOneIn schedules has values. maxTopics is how many topics a schedule may name.
	valuesOneIn = 6
	maxTopics   = 1000
	// agreeWithin is how long peers may take to agree in the healed mesh. They may have to compare digests first.
	agreeWithin = 20 * time.Second
	// outliveUpTo is the longest retention time for which a simulation waits, to check that values outlive the
	// retention.
	outliveUpTo = 20 * time.Second
	// stillEvery is the interval at which still samples the work done for retained values. It is longer than a peer
	// takes to notify its neighbors of a change, so pending work shows up between two samples.
	stillEvery = 11 * time.Second
	// keepRetry is the delay before a value is set again at a peer that is still loading the values of the mesh.
	keepRetry = 100 * time.Millisecond
)

// values makes peers compete to set and delete the values of a few topics. In half of these schedules, the retention
// time is shorter than the faults.
func (m *maker) values() {
	m.rng = rand.New(rand.NewPCG(m.Seed, 0x76616c756573))
	if m.rng.IntN(valuesOneIn) > 0 {
		return
	}
	if m.Retain == 0 && m.chance(50) {
		m.Retain = m.time(5*time.Second, 8*time.Second)
	}
	topics := m.number(1, 3)
	for range m.number(3, 10) {
		step := Step{
			At: m.time(0, m.End), Verb: Keep, Peers: m.speaker(), Topic: m.number(1, topics), Count: one(m, 1, 1, 3),
			Every: one(m, 0, time.Millisecond, 300*time.Millisecond), Bytes: quantity.Bytes(m.number(1, 200)),
		}
		if m.chance(25) {
			step.Bytes = 0
		}
		m.add(step)
		if m.chance(30) { // Add a competing write at the same instant.
			step.Peers = m.speaker()
			step.Bytes = 10
			m.add(step)
		}
	}
	if m.chance(30) {
		m.wrongClocks()
	}
	if m.chance(40) {
		m.Limits = m.number(2, 8)
	}
}

func (s *Schedule) keepsValues() bool {
	return slices.ContainsFunc(s.Steps, func(step Step) bool { return step.Verb == Keep || step.Verb == Chat && step.Topic > 0 })
}

// keep sets value i of a step, and schedules the next value. A size of 0 deletes the value.
func (p *play) keep(h *sim.Host, i int, s *Step) {
	for ; i < s.Count && !p.over; i++ {
		var value []byte
		if s.Bytes > 0 {
			value = text(h, s.At, i, int(s.Bytes))
		}
		// The checker expects no delivery of a message that the peer refuses.
		_, err := h.Post(wire.Head{Topic: fmt.Sprint("topic/", s.Topic)}, true, value)
		if errors.Is(err, sim.ErrValuesUnknown) {
			p.w.After(keepRetry, func() { p.keep(h, i, s) })
			return
		}
		h.Sync(func(error) {})
		if s.Every > 0 {
			p.w.After(s.Every, func() { p.keep(h, i+1, s) })
			return
		}
	}
}

// valueDemands holds the checks of retained values that run after all faults have ended. In a schedule without values,
// the checks always pass.
type valueDemands struct {
	*play
	disagreement func() *sim.Violation
}

func (p *play) valueDemands() *valueDemands { return &valueDemands{play: p} }

// note records the newest values that peers have now.
func (d *valueDemands) note() bool {
	if d.s.keepsValues() {
		d.disagreement = d.w.Disagreement()
		d.w.Armed.Note("disagree", true)
		d.w.Armed.Note("partial", false)
		d.w.Armed.Note("restless", false)
	}
	return true
}

// agreed checks that all peers and their readers converge on the values that note has recorded, or on later ones.
func (d *valueDemands) agreed() bool {
	most := agreeWithin + d.ring() + d.lossy()
	if d.w.Overflown() || len(d.s.Data) > 0 { // Readers wait for the messages that disks have lost.
		most += goneWithin
	}
	return d.disagreement == nil || d.within(most, d.disagreement)
}

// lasting checks that values outlive the retention time, reach a new peer, and then cause no more traffic.
func (d *valueDemands) lasting() bool {
	return d.disagreement == nil || d.outlived() && d.agreed() && d.loaded() && d.agreed() && d.still()
}

// outlived lets the retention time pass, unless it is the default or longer than outliveUpTo.
func (p *play) outlived() bool {
	return p.s.Retain == 0 || p.s.Retain > outliveUpTo || p.w.Pass(p.w.Now()+p.s.Retain*3/2, p.o.Stop)
}

// loaded starts a new peer. It checks that the peer has all values when the peer first considers its table complete.
func (p *play) loaded() bool {
	source := p.honest()
	if !p.w.Armed.Note("partial", p.findable() && source != nil && source.HasAllValues()) {
		return true
	}
	h := p.startNewcomer()
	most := enterWithin + agreeWithin + p.ring() + p.lossy()
	if p.w.Until(most, time.Millisecond, h.HasAllValues) < 0 {
		p.w.Violate(sim.Violation{Rule: "partial", Host: h, What: fmt.Sprintf("after %v %s still waits for values", most, h.Name)})
	} else if v := p.w.Partial(h, source); v != nil {
		p.w.Violate(*v)
	}
	return p.w.Failed() == nil && p.whole()
}

// still checks that values cause no anti-entropy round once all peers have them. Packet loss still breaks links, and the
// peers then change the records of machines that seem missing, which are values too.
func (p *play) still() bool {
	p.w.Armed.Note("restless", true)
	work := uint64(math.MaxUint64)
	return p.w.Demand(3*stillEvery+p.lossy(), stillEvery, p.o.Stop, func() *sim.Violation {
		before := work
		if work = p.w.ValueWork(); work == before {
			return nil
		}
		return &sim.Violation{Rule: "restless", What: "peers still exchange values, though all have the same"}
	})
}
