package check

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"hearsay/lab/internal/sim"
)

// This file runs a schedule's short-lived senders and resuming readers. After all faults have ended, it checks their
// results with the checker of package sim.

const (
	// sendersWithin is the time limit for all short-lived senders to exit. It exceeds a sender's timeout for connecting
	// plus its timeout for closing.
	sendersWithin = 3 * time.Minute
	// calmWithin is the time limit for World.Undisturbed to become true after the last fault.
	calmWithin = 10 * time.Second
	// waitMost is the longest time that a peer waits for a message that no peer has, whatever the retention time.
	waitMost = 10 * time.Minute
	// restedAfter is how long to wait after the mesh has healed, so that the checker assumes that every peer is up to
	// date.
	restedAfter = 7 * time.Second
	// toldEvery is the interval at which the readers are checked during a wait.
	toldEvery = time.Second
)

// runSenders starts sender i of a step next to h, and schedules the next sender.
func (p *play) runSenders(h *sim.Host, i int, s *Step) {
	for ; i < s.Count && !p.over; i++ {
		p.runSender(h, i, s)
		if s.Every > 0 {
			p.w.After(s.Every, func() { p.runSenders(h, i+1, s) })
			return
		}
	}
}

func (p *play) runSender(h *sim.Host, i int, s *Step) {
	p.programs++
	h.RunSender(sim.Sender{SendOnly: s.Verb == Once, Wait: s.For, Text: sim.Text(0, "%s beside %s %v %d", s.Verb, h.Name, s.At, i)})
}

// addReaders creates the readers that the steps name. A reader's first step decides whether it asks for history.
func (p *play) addReaders() {
	for _, s := range p.s.Steps {
		for len(p.readers) < s.Reader {
			p.readers = append(p.readers, nil)
		}
		if s.Reader > 0 && p.readers[s.Reader-1] == nil {
			p.readers[s.Reader-1] = p.w.NewReader(fmt.Sprintf("reader-%d", s.Reader), s.Verb == Recall)
			p.programs++
		}
	}
}

// sendersGone waits until all senders have closed.
func (p *play) sendersGone() bool {
	return p.within(sendersWithin, func() *sim.Violation {
		if !p.w.Sending() {
			return nil
		}
		return &sim.Violation{Rule: "hang", What: "a sender still runs"}
	})
}

// readersBack resumes all disconnected readers.
func (p *play) readersBack() bool {
	p.resumeReaders()
	p.readersBackAt = p.w.Now()
	p.w.Reckon()
	return p.w.Failed() == nil
}

func (p *play) resumeReaders() {
	for i, r := range p.readers {
		if r == nil || !r.Away() {
			continue
		}
		if h := p.honest(); h != nil {
			p.note(fmt.Sprintf("read %d reader %d", h.Number, i+1))
			r.Read(h)
		}
	}
}

// After all faults have ended, sendersHeard runs up to overlapSteps of the schedule's sender steps again, concurrently.
// Each of these steps starts up to overlapEach senders.
const (
	overlapEach  = 6
	overlapSteps = 2
)

// sendersHeard starts some of the schedule's senders again, concurrently, after all faults have ended. It checks that
// every sender is told "sent", and that the messages reach all peers.
func (p *play) sendersHeard() bool {
	steps := slices.DeleteFunc(slices.Clone(p.s.Steps), func(s Step) bool { return s.Verb != Job && s.Verb != Once })
	if len(steps) == 0 || p.w.Until(calmWithin, lookEvery, p.w.Undisturbed) < 0 {
		return p.w.Failed() == nil
	}
	for _, s := range steps[:min(len(steps), overlapSteps)] {
		s.At = p.w.Now()
		s.Count = min(s.Count, overlapEach)
		s.Every = 0
		p.note(s.action())
		for i := range s.Count {
			p.runSender(p.hosts[s.Peers[i%len(s.Peers)]-1], i, &s)
		}
	}
	return p.sendersGone() && p.whole() && p.heard()
}

// told checks that every reader has each message that it expects, or was notified of the loss.
func (p *play) told() bool {
	if len(p.readers) == 0 {
		return true
	}
	most := p.longestWait() + goneWithin
	untold, hidden, forgotten := p.w.Untold(), p.w.Hidden(), p.w.Forgotten()
	if !p.w.Demand(most, toldEvery, p.o.Stop, func() *sim.Violation { return cmp.Or(forgotten(), untold(), hidden()) }) {
		return false
	}
	return p.w.Failed() == nil
}

// longestWait is how long a peer may wait for a message that no peer has.
func (p *play) longestWait() time.Duration {
	most := max(p.s.retain(), p.s.DataRetain)
	for _, k := range p.s.Keeps {
		most = max(most, k.For)
	}
	most = min(most, waitMost)
	return most + most/8 // Peers check for expired messages eight times per retention time.
}

// moved disconnects every reader and resumes it once more, after the mesh has become idle. Whatever state the faults
// have left behind, no reader may lose a message or get a false loss notice.
func (p *play) moved() bool {
	if len(p.readers) == 0 {
		return true
	}
	h := p.honest()
	if h == nil {
		return true
	}
	if !p.w.Pass(max(p.w.Now(), p.readersBackAt+restedAfter), p.o.Stop) {
		return false
	}
	for _, x := range p.hosts {
		x.Unsubscribe()
	}
	if !p.say(h) || !p.w.Run(spreadFor) {
		return false
	}
	p.resumeReaders()
	return p.w.Run(spreadFor) && p.told() && p.calm()
}

// calm checks that no reader was notified of a possible loss (a gap) when the peers could know that nothing was lost.
func (p *play) calm() bool {
	if v := p.w.FalseAlarm(); v != nil {
		p.w.Violate(*v)
	}
	return p.w.Failed() == nil
}
