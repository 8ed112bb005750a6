package check

import (
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/lab/quantity"
	"hearsay/lab/sim"
)

// Kept values in schedules: how they are drawn, set, and judged in act two. Package sim has the judge.

const (
	// valuesOneIn is how rare schedules with values are, and maxTopics how many topics a schedule may name.
	valuesOneIn = 6
	maxTopics   = 1000
	// agreeWithin is how long peers may take to agree once the mesh is whole: they may have to compare digests first.
	agreeWithin = 20 * time.Second
	// outliveUpTo is the longest retention that a run waits out, to see that values outlive it.
	outliveUpTo = 20 * time.Second
	// stillEvery is longer than a peer takes to tell its neighbors of a change.
	stillEvery = 11 * time.Second
	// keepRetry is how soon a value is set again at a peer that still waits for those of the mesh.
	keepRetry = 100 * time.Millisecond
)

// values has peers set and delete the values of a few topics, and so compete. Half of these schedules have a retention that is
// shorter than their faults.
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
		if m.chance(30) { // a rival, at the same instant
			step.Peers = m.speaker()
			step.Bytes = 10
			m.add(step)
		}
	}
	if m.chance(30) {
		m.wrongClocks()
	}
	if m.chance(30) {
		m.Older = m.some(m.number(1, m.Peers/2))
	}
	if m.chance(40) {
		m.Limits = m.number(2, 8)
	}
}

func (s *Schedule) keepsValues() bool {
	return slices.ContainsFunc(s.Steps, func(step Step) bool { return step.Verb == Keep || step.Verb == Chat && step.Topic > 0 })
}

// keep sets value i of a step, and sees to the next. A size of 0 deletes.
func (p *play) keep(h *sim.Host, i int, s *Step) {
	for ; i < s.Count && !p.over; i++ {
		var value []byte
		if s.Bytes > 0 {
			value = text(h, s.At, i, int(s.Bytes))
		}
		_, err := h.Post(wire.Head{Topic: fmt.Sprint("topic/", s.Topic)}, true, value) // what a peer refuses was never accepted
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

// valueDemands are the part of act two that concerns values. In a schedule without values they demand nothing.
type valueDemands struct {
	*play
	disagreement func() *sim.Violation
}

func (p *play) valueDemands() *valueDemands { return &valueDemands{play: p} }

// note notes the newest values that peers have.
func (d *valueDemands) note() bool {
	if d.s.keepsValues() {
		d.disagreement = d.w.Disagreement()
		d.w.Armed.Note("disagree", true)
		d.w.Armed.Note("partial", false)
		d.w.Armed.Note("restless", false)
	}
	return true
}

// agreed demands that all peers and their readers end on those, or on later ones.
func (d *valueDemands) agreed() bool {
	most := agreeWithin + d.ring() + d.lossy()
	if d.w.Overflown() || len(d.s.Data) > 0 { // readers wait at the holes that disks have left
		most += goneWithin
	}
	return d.disagreement == nil || d.within(most, d.disagreement)
}

// lasting demands that they outlive the retention, reach a newcomer, and then cost nothing.
func (d *valueDemands) lasting() bool {
	return d.disagreement == nil || d.outlived() && d.agreed() && d.loaded() && d.agreed() && d.still()
}

// outlived lets the retention pass.
func (p *play) outlived() bool {
	return p.s.Retain == 0 || p.s.Retain > outliveUpTo || p.w.Pass(p.w.Now()+p.s.Retain*3/2, p.o.Stop)
}

// loaded has a newcomer start. When it first takes its table for complete, it must have all values.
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

// still demands that values cost nothing once all peers have them: no round, and no copy.
func (p *play) still() bool {
	p.w.Armed.Note("restless", true)
	work := uint64(math.MaxUint64)
	return p.w.Demand(3*stillEvery, stillEvery, p.o.Stop, func() *sim.Violation {
		before := work
		if work = p.w.ValueWork(); work == before {
			return nil
		}
		return &sim.Violation{Rule: "restless", What: "peers still exchange or copy values, though all have the same"}
	})
}
