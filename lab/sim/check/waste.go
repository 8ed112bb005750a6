package check

import (
	"fmt"
	"slices"

	"hearsay/lab/sim"
)

// wasteAllowance is how many bytes a narrow line may waste in addition to a tenth of its traffic. It covers two
// messages of the largest size while the broadcast tree forms.
const wasteAllowance = 128 << 10

// harmless lists the steps that cannot justify a duplicate.
var harmless = []Verb{Start, Narrow, Widen, Send, Post, Order, Batch, Consume, Read, Recall, Unread, Replay, Await, Handover, SetTime}

// thrifty checks that a narrow line has carried very few duplicates. The rule applies only if there is no other fault,
// because a closed link loses its queue, and a late packet looks like a lost one.
func (p *play) thrifty() bool {
	if !p.s.has(Narrow) {
		return true
	}
	if !p.w.Armed.Note("waste", p.s.onlyNarrow()) {
		return true
	}
	for _, h := range p.hosts {
		if t := h.Traffic(); t.Wasted > t.Bytes/10+wasteAllowance {
			what := fmt.Sprintf("the narrow line of %s has carried %d KiB of messages, and %d KiB of them in vain", h.Name, t.Bytes>>10, t.Wasted>>10)
			p.w.Violate(sim.Violation{Rule: "waste", Host: h, What: what})
			return false
		}
	}
	return true
}

// onlyNarrow reports whether narrow lines are the only fault from the first Narrow step on. A peer may still be
// catching up after an earlier fault.
func (s *Schedule) onlyNarrow() bool {
	narrowed := s.Steps[slices.IndexFunc(s.Steps, func(step Step) bool { return step.Verb == Narrow })].At
	lasting := 0 // The number of cuts that have not ended.
	for _, step := range s.Steps {
		switch {
		case slices.Contains(harmless, step.Verb):
		case step.At > narrowed:
			return false
		case step.Verb == Cut:
			lasting++
		case step.Verb == Free:
			lasting--
		case step.Verb != Stop && step.Verb != Kill:
			return false
		}
	}
	return lasting <= 0 && s.Loss <= lossyFrom
}
