package check

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"hearsay/lab/internal/armed"
	"hearsay/lab/sim"
)

// This file runs ordinary schedules, which stay inside the promise of the README. Package oracle
// checks them in the judge's place. ordinary_make.go draws them.

const (
	// ordinaryRetain and ordinaryBytes are the default limits of a peer with a data folder on a
	// small disk.
	ordinaryRetain = 7 * day
	ordinaryBytes  = 64 << 20

	// recoverWithin is how long after the last fault all messages must have arrived.
	recoverWithin = 3 * time.Minute

	// watchFor is how long the run continues after that, for late repeats and warnings. One seed in
	// watchLongOneIn continues for watchLong, which exceeds all timeouts for missing messages.
	watchFor       = 8 * time.Second
	watchLong      = 11 * time.Minute
	watchLongOneIn = 128
)

// ordinaryVerbs are the steps that stay inside the promise.
var ordinaryVerbs = []Verb{
	Start, Stop, Kill, Crash, Restart, Pause, Resume, Blackout, Partition, Narrow, Widen,
	Send, Keep, Once, Read, work,
}

// checkOrdinary returns an error if the schedule leaves the conditions of the promise.
func (s *Schedule) checkOrdinary() error {
	for _, f := range s.fields() {
		if !f.value().IsZero() && !slices.Contains([]string{"ordinary", "share", "bandwidth"}, f.name) {
			return fmt.Errorf("an ordinary schedule has data folders and default settings: leave out %q", f.name)
		}
	}
	if len(s.Slots)+len(s.Keeps) > 0 {
		return errors.New(`an ordinary schedule has default settings: leave out "slots" and "keeps"`)
	}
	if s.End > ordinaryRetain-time.Hour {
		return errors.New("in an ordinary schedule all machines return within the retention: end it within 167h")
	}
	for _, step := range s.Steps {
		if !slices.Contains(ordinaryVerbs, step.Verb) {
			return fmt.Errorf("%q: an ordinary schedule has only the steps %v", step, ordinaryVerbs)
		}
	}
	return nil
}

func (p *play) runOrdinary() {
	p.users = p.w.NewUsers()
	for range p.s.Peers {
		p.hosts = append(p.hosts, p.w.Add(sim.Options{Data: true, Retain: ordinaryRetain, RetainBytes: ordinaryBytes}))
	}
	p.homes = map[int]*sim.Host{}
	for _, name := range armed.Situations {
		p.met.Note(name, false)
	}
	defer func() { p.w.Armed = p.met }() // The judge's own coverage means nothing here.
	if !p.actOne() {
		return
	}
	p.heal()
	for _, h := range p.hosts {
		h.Start()
	}
	complete := func() bool { return p.w.Demand(recoverWithin, time.Second, p.o.Stop, p.users.Verdict) }
	watch := watchFor
	if p.s.Seed%watchLongOneIn == 0 {
		watch = watchLong
	}
	if complete() && p.w.Pass(p.w.Now()+watch, p.o.Stop) && complete() {
		p.met.Note(armed.FalseAlarm, len(p.users.Warnings) > 0)
	}
}

// use performs a step of a program, and returns false for any other step.
func (p *play) use(s *Step, h *sim.Host) bool {
	switch s.Verb {
	case Send:
		p.repeat(s, s.Count, func() { p.users.Send(h, int(s.Bytes)) })
	case Keep:
		p.repeat(s, s.Count, func() { p.users.Set(h, s.Topic, int(s.Bytes)) })
	case Once:
		p.repeat(s, s.Count, func() { p.users.Once(h, s.For) })
	case Read:
		p.users.Read(h, s.Reader)
	case work:
		p.users.Work(h, p.s.share, s.Count, s.Every)
	default:
		return false
	}
	p.programs++
	return true
}

// repeat calls f count times, at the interval of the step.
func (p *play) repeat(s *Step, count int, f func()) {
	if count > 0 && !p.over {
		f()
		p.w.After(s.Every, func() { p.repeat(s, count-1, f) })
	}
}

// noteSituation records what the step that is about to happen really meets.
func (p *play) noteSituation(s *Step) {
	var h *sim.Host
	if len(s.Peers) > 0 {
		h = p.hosts[s.Peers[0]-1]
	}
	switch s.Verb {
	case Stop, Kill, Crash, Restart, Pause, Blackout, Partition:
		hits := len(s.Groups) > 0 || h != nil && h.Alive()
		p.met.Note(armed.SecondFault, hits && p.hasNarrowLine() && slices.ContainsFunc(p.hosts, catchesUp))
	case Start:
		p.met.Note(armed.NewMachine, h.ID() == "" && p.w.Ledger.Acknowledged > 0)
	case Read:
		p.met.Note(armed.MovedReader, h.Alive() && p.homes[s.Reader] != nil && p.homes[s.Reader] != h)
		p.homes[s.Reader] = h
	case Once:
		p.met.Note(armed.SendOnce, h.Alive())
	case work:
		p.met.Note(armed.Group, h.Alive())
	case Keep:
		p.met.Note(armed.Values, h.Alive())
	}
	p.met.Note(armed.Days, s.At > day)
}

func (p *play) hasNarrowLine() bool {
	return p.s.Bandwidth > 0 || slices.ContainsFunc(p.stake, func(d during) bool { return d.b == itsLine && d.to == forever })
}

// catchesUp reports whether the peer of h has a neighbor, and knows that it lacks several messages.
func catchesUp(h *sim.Host) bool {
	out, in := h.Degree()
	if out+in == 0 {
		return false
	}
	stats := h.Status().Tree
	return stats.Missing+stats.Awaited > 1
}
