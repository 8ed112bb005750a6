package check

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"hearsay/lab/sim"
)

// The programs beside the peers, and what act two demands for them. Package sim has the judge.

const (
	// sendersWithin is longer than a sender waits for a link and then takes to close.
	sendersWithin = 3 * time.Minute
	// calmWithin is longer than it takes until the last fault counts as mended.
	calmWithin = 10 * time.Second
	// waitMost is the longest that a peer waits for a message that no peer has, however long messages are kept.
	waitMost = 10 * time.Minute
	// restedAfter is longer than the judge allows for news to reach every peer of a whole mesh.
	restedAfter = 7 * time.Second
	// toldEvery is how often readers are looked at meanwhile.
	toldEvery = time.Second
)

// runSenders starts sender i of a step beside a peer, and sees to the next.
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

// addReaders makes the readers that steps name. Its first step says whether one asks for history.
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

// readersBack has the readers resume that are away.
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

// Act two starts overlapEach senders of each of overlapSteps steps together: twelve at most.
const (
	overlapEach  = 6
	overlapSteps = 2
)

// sendersHeard starts some senders of the schedule again, all together, now that nothing is wrong. It demands that all are told
// "sent", and that their messages are everywhere.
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

// told demands that every reader has what it expects or has been told.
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
	return most + most/8 // peers look for what has expired eight times in a window
}

// moved has every reader resume once more, in the mesh at rest. Whatever the faults have left in the peers and the positions,
// that must cost no message and raise no false alarm.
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

// calm demands that no reader was alarmed for nothing.
func (p *play) calm() bool {
	if v := p.w.FalseAlarm(); v != nil {
		p.w.Violate(*v)
	}
	return p.w.Failed() == nil
}
