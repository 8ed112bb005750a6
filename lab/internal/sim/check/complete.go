package check

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/lab/internal/sim"
)

// This file runs the programs that ask a peer whether it has all messages: reads by time, and the waits for a catch-up
// and for a handover. The checks are in package sim.

const (
	// maxFilters is how many filters a read by time may have.
	maxFilters = 4
	// maxReplayAhead is how far in the future a read by time may end.
	maxReplayAhead = 10 * time.Second
	// handoverFor is how long a program waits for a neighbor to hold all of its peer's messages. A timeout is not a
	// violation, because every neighbor may lack space or a disk.
	handoverFor = 40 * time.Second
	// answerWithin is how long an answer may take in a healed mesh. It covers the 30 s for which a peer waits for a
	// missing message, and a margin.
	answerWithin = 40 * time.Second
)

// asks reports whether the schedule has a step that asks a peer whether its data is complete: Replay, Await or
// Handover.
func (s *Schedule) asks() bool { return s.has(Replay, Await, Handover) }

func (s *Schedule) has(verbs ...Verb) bool {
	return slices.ContainsFunc(s.Steps, func(step Step) bool { return slices.Contains(verbs, step.Verb) })
}

func eventTopic(number int) string { return fmt.Sprintf("events/%d", number) }

// post publishes message i of a step on the step's topic, and schedules the next message.
func (p *play) post(h *sim.Host, i int, s *Step) {
	if i == s.Count || p.over {
		return
	}
	// The error can be ignored: the checker expects no delivery of a message that the peer refuses.
	_, _ = h.Post(wire.Head{Topic: eventTopic(s.Topic)}, false, text(h, s.At, i, int(s.Bytes)))
	p.w.After(s.Every, func() { p.post(h, i+1, s) })
}

// replay starts a read by time. The first three filters name topics 1, 2 and 3. The fourth filter has a wildcard, and
// also matches topic 1.
func (p *play) replay(h *sim.Host, s *Step) {
	p.programs++
	filters := [maxFilters]string{eventTopic(1), eventTopic(2), eventTopic(3), "+/1"}
	h.Replay(sim.Replay{Ago: s.For, Until: s.Offset, Filters: filters[:s.Count]})
}

// answered checks that every read by time ends, and that every peer reports that it has caught up.
func (p *play) answered() bool {
	if !p.s.asks() {
		return true
	}
	for _, h := range p.hosts {
		if !p.siphoner(h) {
			h.Await()
		}
	}
	most := answerWithin + p.ring() + p.lossy()
	if p.w.Overflown() || !p.w.AllHeard() { // A peer may be waiting for a message that no peer has.
		most += p.longestWait()
	}
	p.w.Armed.Note("unended", true)
	return p.within(most, func() *sim.Violation { return cmp.Or(p.w.Unended(), p.w.Unanswered()) })
}
