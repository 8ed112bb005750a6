package sim

import (
	"slices"
	"time"
)

// churnLeaves is how many peers always live while others come and go: a mesh.
const churnLeaves = 2

func (r *Run) breakIt() bool {
	w, p := r.World, &r.Plan
	if !p.broken() {
		return true
	}
	if p.Kill > 0 && !r.kill() {
		return false
	}
	if r.Times.Broke < 0 {
		r.Times.Broke = w.Now()
	}
	var a, b []*Host
	if p.Partition {
		a, b = w.hosts[:p.Peers/2], w.hosts[p.Peers/2:]
		var far []int
		for _, h := range b {
			far = append(far, h.Number)
		}
		w.Partition(nil, far)
	} else {
		a = w.hosts[:p.Peers]
	}
	if p.For > 0 && !r.endure(a, b) {
		return false
	}
	r.Figures.Parts, r.Figures.Largest = w.judge.Parts()
	if p.Partition {
		w.Heal()
	}
	r.Times.Ended = w.Now()
	r.speakFirst()
	if p.Values+p.Transient > 0 {
		r.beginSpread(r.someone(w.hosts[:p.Peers], (*Host).running))
	}
	if r.record != nil {
		r.record.mend(r)
	}
	return true
}

// kill ends a share of the peers at one instant. The speaker, which may be among them, has just said something.
func (r *Run) kill() bool {
	w, p := r.World, &r.Plan
	order := w.rng.Perm(p.Peers)
	if !r.say(r.speaker, p.Messages) || !w.Run(w.cfg.Latency.Min) {
		return false
	}
	r.Times.Broke = w.Now()
	for _, i := range order[:p.Victims()] {
		if p.Silent {
			w.hosts[i].Crash()
		} else {
			w.hosts[i].Kill()
		}
		if p.Lean {
			w.hosts[i].free()
		}
	}
	return true
}

// endure lets the fault last, while a peer of each side speaks.
func (r *Run) endure(sides ...[]*Host) bool {
	w, p := r.World, &r.Plan
	end := w.Now() + p.For
	// About as many messages as before, on each side, but none faster than then.
	gap := max(p.For/time.Duration(max(1, p.Messages)), time.Duration(float64(time.Second)/p.Rate))
	speakers := make([]*Host, len(sides))
	talk := w.every(gap, func() {
		r.settle()
		for i, side := range sides {
			if s := speakers[i]; len(side) > 0 && (s == nil || !s.running()) {
				speakers[i] = r.someone(side, (*Host).running)
			}
			if s := speakers[i]; s != nil {
				s.Publish(p.text(s, w.Ledger.Published)) // an error: it is busy, and nothing was promised
			}
		}
	})
	churn := func() {}
	if p.Churn > 0 {
		r.Figures.Churned = 0
		churn = w.every(time.Duration(float64(time.Second)/p.Churn), func() {
			if w.Now() < end {
				r.churn(speakers)
			}
		})
	}
	ok := w.Pass(end, r.stopped)
	talk()
	churn()
	return ok && r.wait(RestartTo+time.Second, func() *Violation { return unless(r.starting == 0) })
}

// someone is a random one of some peers of whom fit holds, or nil.
func (r *Run) someone(hosts []*Host, fit func(*Host) bool) *Host {
	for range 64 {
		if h := hosts[r.World.rng.IntN(len(hosts))]; fit(h) {
			return h
		}
	}
	for _, h := range hosts {
		if fit(h) {
			return h
		}
	}
	return nil
}

// churn kills one living peer that is not speaking, and has it started again later. Two always stay.
func (r *Run) churn(speaking []*Host) {
	w, p := r.World, &r.Plan
	if r.starting >= p.Peers-p.Victims()-churnLeaves {
		return
	}
	h := r.someone(w.hosts[:p.Peers], func(h *Host) bool { return h.running() && !slices.Contains(speaking, h) })
	if h == nil {
		return
	}
	h.Kill()
	r.Figures.Churned++
	r.starting++
	w.After(w.between(RestartFrom, RestartTo), func() {
		r.starting--
		h.Start()
	})
}

// speakFirst has a survivor speak when the last fault ends, before any peer can have noticed, and follows its message.
func (r *Run) speakFirst() {
	w := r.World
	r.first.due = w.count(func(h *Host) bool { return h.alive && !h.firewalled }) - 1
	h := r.someone(w.hosts[:r.Plan.Peers], (*Host).running)
	if h == nil {
		return
	}
	seq, err := h.Publish(r.Plan.text(h, w.Ledger.Published))
	if err != nil {
		return // it is busy: there is no first message to follow
	}
	r.first.from, r.first.origin, r.first.seq = w.Now(), h.origin, seq
}
