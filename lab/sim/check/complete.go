package check

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/lab/sim"
)

// Programs that ask a peer whether it has everything: reads by time, and the two waits. Package sim has the judges.

const (
	// maxFilters is how many filters a read by time may have.
	maxFilters = 4
	// maxReplayAhead is how far in the future it may end.
	maxReplayAhead = 10 * time.Second
	// handoverFor is how long a wait for a handover goes on. It need not succeed, since no neighbor may have room or a disk.
	handoverFor = 40 * time.Second
	// answerWithin is how long an answer may take in a healed mesh: the 30 s for which a message is expected, and a few more.
	answerWithin = 40 * time.Second
)

// asks reports whether the schedule has such a program.
func (s *Schedule) asks() bool { return s.has(Replay, Await, Handover) }

func (s *Schedule) has(verbs ...Verb) bool {
	return slices.ContainsFunc(s.Steps, func(step Step) bool { return slices.Contains(verbs, step.Verb) })
}

func eventTopic(number int) string { return fmt.Sprintf("events/%d", number) }

// post publishes message i of a step on its topic, and sees to the next.
func (p *play) post(h *sim.Host, i int, s *Step) {
	if i == s.Count || p.over {
		return
	}
	_, _ = h.Post(wire.Head{Topic: eventTopic(s.Topic)}, false, text(h, s.At, i, int(s.Bytes))) // what a peer refuses was never accepted
	p.w.After(s.Every, func() { p.post(h, i+1, s) })
}

// replay begins a read by time. Its filters name topics 1, 2 and 3. The fourth has a wildcard, and matches topic 1 once more.
func (p *play) replay(h *sim.Host, s *Step) {
	p.programs++
	filters := [maxFilters]string{eventTopic(1), eventTopic(2), eventTopic(3), "+/1"}
	h.Replay(sim.Replay{Ago: s.For, Until: s.Offset, Filters: filters[:s.Count]})
}

// answered demands that every read by time ends, and that every peer says that it has caught up.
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
	if p.w.Overflown() || !p.w.AllHeard() { // a peer waits behind a message that no peer has
		most += p.longestWait()
	}
	p.w.Armed.Note("unended", true)
	return p.within(most, func() *sim.Violation { return cmp.Or(p.w.Unended(), p.w.Unanswered()) })
}
