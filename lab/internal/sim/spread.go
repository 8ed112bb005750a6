package sim

import (
	"fmt"
	"strconv"
	"time"

	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
	"hearsay/internal/quantity"
)

// This file publishes and measures a Run's kept values and transient messages. One peer publishes them before the
// fault. A surviving peer publishes them again as soon as the fault ends, and its values replace the first ones.

// valueTopic is the topic prefix of the values. A number follows it.
const valueTopic = "sim/value/"

// Spread measures the reliability and latency of one publisher's values or transient messages. It is zero if none were
// published.
type Spread struct {
	Published int     `json:"published" says:"by one peer"`
	Reliable  float64 `json:"reliability" as:"share" says:"of these reached the other living peers that can be dialled"`
	MSAll     float64 `json:"ms_to_all" says:"ms from publishing to the last peer, for the slowest"` // It is -1 unless all peers have all messages.
}

// series tracks either the values or the transient messages of one publisher.
type series struct {
	wanted  int
	sent    []time.Duration // The publication time of each message.
	got     []int32         // How many messages each host has, indexed by the host's number minus one.
	slowest time.Duration
}

// arrived records that h has received message i of the series.
func (s *series) arrived(h *Host, i int) {
	s.got[h.Number-1]++
	s.slowest = max(s.slowest, h.w.Now()-s.sent[i])
}

// spread tracks one publisher's values and transient messages, and the peers that have received them.
type spread struct {
	from      *Host
	due       []*Host // The other living peers that can be dialled.
	values    series
	topics    []string // The topics of the published values.
	versions  []uint64 // The lowest version that each published value can have.
	transient series
	refusal   error // The last error that the publisher got, or nil.
}

// beginSpread makes a peer publish the plan's values and transient messages from now on, at the plan's rate.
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

func (s *spread) isDue(h *Host) bool { return h != s.from && h.judge.HoldsValues() }

// pace publishes the next message of a series, and schedules the following one.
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
	version := uint64(1) // The lowest version that the new value can have.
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

// lookAt records which values a peer has after its turn. It reads the table of values, because a value may also arrive
// by anti-entropy.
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

// heard records the delivery of a transient message. It ignores messages that the publisher sent before this series.
func (s *spread) heard(h *Host, origin wire.Origin, seq uint64) {
	before := s.from.mesh.NextTransient() - 1 - uint64(len(s.transient.sent))
	if s.isDue(h) && origin == s.from.TransientOrigin() && seq > before {
		s.transient.arrived(h, int(seq-before-1))
	}
}

// unpublished returns a violation until all messages are published.
func (s *spread) unpublished() *Violation {
	if len(s.values.sent) == s.values.wanted && len(s.transient.sent) == s.transient.wanted {
		return nil
	}
	return &Violation{Rule: "busy", Host: s.from, What: fmt.Sprintf("%s cannot publish: %v", s.from.Name, s.refusal)}
}

// incomplete returns a violation while a peer lacks a value. A missing transient message breaks no rule, because the
// messages may have exceeded what peers retain.
func (s *spread) incomplete() *Violation {
	if h := s.lacking(&s.values); h != nil {
		topic := s.topics[s.values.got[h.Number-1]]
		return &Violation{Rule: "disagree", Host: h, What: fmt.Sprintf("%s lacks the value of %s that %s has set", h.Name, topic, s.from.Name)}
	}
	return unless(s.lacking(&s.transient) == nil)
}

// lacking returns a peer that lacks a message of the series, or nil.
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

// endSpread waits until all peers have the values and transient messages, and fills in the figures. It returns the time
// at which the wait ended, or -1 if there was nothing to wait for or the run must end.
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
	if r.Stopped || w.failure != nil || !r.through(saidWithin) {
		return -1, false
	}
	return w.Now(), true
}

// spreadBefore makes the run's publisher send values and transient messages, and then waits until the time of the
// fault.
func (r *Run) spreadBefore() (ok bool) {
	r.beginSpread(r.speaker)
	r.Times.Spread, ok = r.endSpread(&r.Figures.Values, &r.Figures.Transient)
	return ok && r.World.Pass(r.Plan.At, r.stopped)
}

// spreadAfter waits for the values and transient messages that a surviving peer has published since the fault.
func (r *Run) spreadAfter() (ok bool) {
	r.Times.SpreadAgain, ok = r.endSpread(&r.Figures.ValuesAfter, &r.Figures.TransientAfter)
	return ok
}
