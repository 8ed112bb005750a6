package sim

import (
	"fmt"
	"strconv"
	"time"

	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
	"hearsay/lab/quantity"
)

// This file has a run's kept values and transient messages. One peer publishes them while nothing is broken, and a survivor does
// so again from the instant at which the fault ends. Its values replace the first ones.

// valueTopic and a number are the topic of each value.
const valueTopic = "sim/value/"

// Spread is how far and how fast the values or transient messages of one publisher came. It is zero if there were none.
type Spread struct {
	Published int     `json:"published" says:"by one peer"`
	Reliable  float64 `json:"reliability" as:"share" says:"of these reached the other living peers that can be dialled"`
	MSAll     float64 `json:"ms_to_all" says:"ms from publishing to the last peer, for the slowest"` // -1 unless all peers have all
}

// series is the values, or the transient messages, of one publisher.
type series struct {
	wanted  int
	sent    []time.Duration // when each was published
	got     []int32         // how many each host has, by its number minus one
	slowest time.Duration
}

// arrived notes that a host has the i-th of the series.
func (s *series) arrived(h *Host, i int) {
	s.got[h.Number-1]++
	s.slowest = max(s.slowest, h.w.Now()-s.sent[i])
}

// spread is one publisher's values and transient messages, and who has them.
type spread struct {
	from      *Host
	due       []*Host // the other living peers that can be dialled
	values    series
	topics    []string // of the values that are published
	versions  []uint64 // likewise
	transient series
	refusal   error // the last one that the publisher got; or nil
}

// beginSpread has a peer publish the plan's values and transient messages from now on, at the plan's rate.
func (r *Run) beginSpread(from *Host) {
	w, p := r.World, &r.Plan
	if from == nil || p.Values+p.Transient == 0 {
		return
	}
	s := &spread{
		from:      from,
		values:    series{wanted: p.Values, got: make([]int32, len(w.hosts))},
		transient: series{wanted: p.Transient, got: make([]int32, len(w.hosts))},
	}
	for _, h := range w.hosts {
		if s.isDue(h) {
			s.due = append(s.due, h)
		}
	}
	w.spread = s
	s.pace(p, &s.values, s.setValue)
	s.pace(p, &s.transient, s.sendTransient)
}

func (s *spread) isDue(h *Host) bool { return h != s.from && h.judge.values.holdsValues() }

// pace publishes the next of a series, and sees to it that the others follow.
func (s *spread) pace(p *Plan, of *series, publish func(text []byte) error) {
	w := s.from.w
	if len(of.sent) == of.wanted || w.spread != s {
		return
	}
	wait := time.Duration(float64(time.Second) / p.Rate)
	if err := publish(p.text(s.from, len(of.sent))); err != nil {
		s.refusal = err
		wait = outbox.RetryEvery
	} else {
		of.sent = append(of.sent, w.Now())
	}
	w.After(wait, func() { s.pace(p, of, publish) })
}

func (s *spread) setValue(text []byte) error {
	topic := valueTopic + strconv.Itoa(len(s.topics)+1)
	version := uint64(1) // the least that the new value has
	if v := s.from.mesh.Log().ValueTable().Get(topic); v != nil {
		version += v.Version
	}
	if _, err := s.from.Post(wire.Head{Topic: topic}, true, text); err != nil {
		return err
	}
	s.topics = append(s.topics, topic)
	s.versions = append(s.versions, version)
	return nil
}

func (s *spread) sendTransient(text []byte) error {
	_, err := s.from.PostTransient(wire.Head{}, false, text)
	return err
}

// lookAt notes which values a peer has after its turn. It looks at the table, since a value may also come in a round.
func (s *spread) lookAt(h *Host) {
	if !s.isDue(h) {
		return
	}
	for i := int(s.values.got[h.Number-1]); i < len(s.topics); i++ {
		v := h.mesh.Log().ValueTable().Get(s.topics[i])
		if v == nil || v.Version < s.versions[i] || v.Name != s.from.Name {
			return
		}
		s.values.arrived(h, i)
	}
}

// heard notes the delivery of a transient message. Those of the publisher's run that came before this series do not count.
func (s *spread) heard(h *Host, origin wire.Origin, seq uint64) {
	before := s.from.mesh.NextTransient() - 1 - uint64(len(s.transient.sent))
	if s.isDue(h) && origin == s.from.TransientOrigin() && seq > before {
		s.transient.arrived(h, int(seq-before-1))
	}
}

// unpublished is a violation until all is published.
func (s *spread) unpublished() *Violation {
	if len(s.values.sent) == s.values.wanted && len(s.transient.sent) == s.transient.wanted {
		return nil
	}
	return &Violation{Rule: "busy", Host: s.from, What: fmt.Sprintf("%s cannot publish: %v", s.from.Name, s.refusal)}
}

// incomplete is a violation as long as a peer lacks a value. One that only lacks a transient message breaks no promise: they may
// have been more than peers keep.
func (s *spread) incomplete() *Violation {
	if h := s.lacking(&s.values); h != nil {
		topic := s.topics[s.values.got[h.Number-1]]
		return &Violation{Rule: "disagree", Host: h, What: fmt.Sprintf("%s lacks the value of %s that %s has set", h.Name, topic, s.from.Name)}
	}
	return unless(s.lacking(&s.transient) == nil)
}

// lacking is a peer that lacks some of a series, or nil.
func (s *spread) lacking(of *series) *Host {
	for _, h := range s.due {
		if int(of.got[h.Number-1]) < len(of.sent) {
			return h
		}
	}
	return nil
}

func (s *spread) figures(of *series) Spread {
	if len(of.sent) == 0 {
		return Spread{}
	}
	got := 0
	for _, h := range s.due {
		got += int(of.got[h.Number-1])
	}
	x := Spread{Published: len(of.sent), Reliable: float64(got) / float64(len(of.sent)*len(s.due)), MSAll: -1}
	if s.lacking(of) == nil {
		x.MSAll = quantity.MS(of.slowest)
	}
	return x
}

// endSpread waits until all peers have what is being published, and fills in the figures. It returns when the wait was
// over, or -1 if there was none or the run must end.
func (r *Run) endSpread(values, transient *Spread) (at time.Duration, ok bool) {
	w, s := r.World, r.World.spread
	if s == nil {
		return -1, true
	}
	if r.wait(r.Plan.spreading()+healWithin, s.unpublished) {
		r.wait(healWithin, s.incomplete)
	}
	w.spread = nil
	*values = s.figures(&s.values)
	*transient = s.figures(&s.transient)
	if r.Stopped || w.judge.failure != nil || !r.through(saidWithin) {
		return -1, false
	}
	return w.Now(), true
}

// spreadBefore has the peer that spoke publish values and transient messages, and waits for the fault.
func (r *Run) spreadBefore() (ok bool) {
	r.beginSpread(r.speaker)
	r.Times.Spread, ok = r.endSpread(&r.Figures.Values, &r.Figures.Transient)
	return ok && r.World.Pass(r.Plan.At, r.stopped)
}

// spreadAfter waits for those that a survivor has published since the fault.
func (r *Run) spreadAfter() (ok bool) {
	r.Times.SpreadAgain, ok = r.endSpread(&r.Figures.ValuesAfter, &r.Figures.TransientAfter)
	return ok
}
