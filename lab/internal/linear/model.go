package linear

import (
	"math/rand/v2"
	"time"

	"github.com/anishathalye/porcupine"
)

// maxUnknown is how many unknown operations fit a set of bits. A history with more is undecided.
const maxUnknown = 64

// state is a register after some order of operations.
type state struct {
	// values has one bit for each value that the register may hold. There are several after a write that may have been skipped.
	values uint8
	// unobserved is set between an unknown operation and the operation that observes its value.
	unobserved bool
	// ended is set after the last known operation. The unknown ones that are left never took effect.
	ended bool
}

func bit(value int) uint8 { return 1 << value }

// role says how a step takes part in a search.
type role uint8

const (
	required role = iota // The operation takes effect between its call and its return.
	optional             // The operation stores its value between its call and its return, or does nothing.
	unknown              // The operation takes effect at any time after its call, or never.
	ending               // The step follows all returns.
)

type step struct {
	Op
	role role
	// mark identifies the step in a set. An unknown step has a bit of its own, and any other a random number.
	mark uint64
}

// after returns the state that follows a step, and whether the step is possible.
//
// An unknown operation has no deadline, so k of them would multiply the search by 2^k. But one that takes effect matters only if it
// changes the value and another operation observes that value, and it can be moved to just before that observer. The model permits
// it only there, which accepts the same histories.
func (s state) after(x step) (state, bool) {
	switch {
	case s.ended:
		return s, true
	case s.unobserved && (x.role == optional || x.role == ending || !x.Observes()):
		return s, false
	case x.role == ending:
		return state{ended: true}, true
	case x.role == optional:
		return state{values: s.values | bit(x.To)}, true
	case x.Observes() && s.values&bit(x.From) == 0:
		return s, false
	case x.role == unknown:
		return state{values: bit(x.To), unobserved: true}, s.values&bit(x.To) == 0
	case x.Stores():
		return state{values: bit(x.To)}, true
	}
	return state{values: bit(x.From)}, true
}

// stepsOf turns a history into Porcupine's. Only the operations that keep marks must take effect as they were recorded. Any other
// read is dropped, and any other write or cas may store its value or not. That only permits more orders, so if no order exists for
// the result, none exists for the whole history.
func stepsOf(history []Op, keep []bool) []porcupine.Operation {
	var last time.Duration
	for _, op := range history {
		last = max(last, op.Call, op.Return)
	}
	end := int64(last) + 1
	steps := []porcupine.Operation{{Input: step{role: ending}, Call: end, Return: end}}
	marks := rand.NewPCG(1, 1)
	unknowns := 0
	for i, op := range history {
		x := step{Op: op, mark: marks.Uint64()}
		returns := int64(op.Return)
		if !keep[i] {
			if !op.Stores() {
				continue
			}
			x.Kind = Write
			x.role = optional
		}
		if op.Unknown {
			x.role = unknown
			x.mark = 1 << unknowns
			unknowns++
			returns = end + 1
		}
		steps = append(steps, porcupine.Operation{Input: x, Call: int64(op.Call), Return: returns})
	}
	return steps
}
