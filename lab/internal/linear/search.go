package linear

import (
	"context"
	"math/bits"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"
)

const (
	// maxStates bounds how many partial orders one run of Porcupine remembers. Each takes about 400 bytes. Beyond it a history is undecided.
	maxStates = 500_000
	// quickStates is that bound for the first run, which is enough for nearly all correct histories.
	quickStates = 5000
)

// search looks for an order of a history, of which it keeps some operations as stepsOf describes. Ctx must have a deadline.
//
// Porcupine tries unknown operations first, since their calls are the oldest. To refute a history it then tries each subset of them.
// So if the first run does not decide, further runs may use 0, 1, 2 and more unknown operations. Each teaches the next which partial
// orders need fewer of them.
func search(ctx context.Context, history []Op, keep []bool) Verdict {
	s := newSearcher(ctx, history, keep)
	if slices.ContainsFunc(s.steps, lacksMark) {
		return Undecided
	}
	if verdict, _ := s.run(maxUnknown, quickStates); verdict != Undecided {
		return verdict
	}
	return newSearcher(ctx, history, keep).deepen()
}

func lacksMark(op porcupine.Operation) bool {
	x := op.Input.(step)
	return x.role == unknown && x.mark == 0
}

func newSearcher(ctx context.Context, history []Op, keep []bool) *searcher {
	return &searcher{ctx: ctx, steps: stepsOf(history, keep), cheapest: map[position][]uint64{}}
}

// deepen permits more and more unknown steps, until a run finds an order or has no use for more.
func (s *searcher) deepen() Verdict {
	for allowed := 0; ; allowed++ {
		verdict, wantedMore := s.run(allowed, maxStates)
		if verdict != NotLinearizable || !wantedMore {
			return verdict
		}
	}
}

type searcher struct {
	ctx   context.Context
	steps []porcupine.Operation
	// cheapest has, for each position, sets of unknown steps with which an order has reached it.
	cheapest map[position][]uint64
}

// position is how far an order has come.
type position struct {
	state
	// known is the XOR of the marks of its steps, without the unknown ones. Two of a million sets collide with a chance of 3 in 10^8.
	known uint64
}

// order is a partial order of the steps. It is Porcupine's state.
type order struct {
	position
	used uint64 // The marks of its unknown steps.
}

// extend returns the order with one more step, and whether that is possible.
func (o order) extend(x step) (order, bool) {
	var possible bool
	o.state, possible = o.after(x)
	switch {
	case o.ended:
	case x.role == unknown:
		o.used |= x.mark
	default:
		o.known ^= x.mark
	}
	return o, possible
}

func (o order) hash() uint64 {
	const spread = 0x9e3779b97f4a7c15 // Porcupine combines this hash with another by XOR, so it must use all bits.
	return uint64(o.values) * spread
}

// isWasteful reports whether another order has reached the same position with only some of this one's unknown steps, and otherwise
// records this one. If any complete order exists, one with the fewest unknown steps exists too, and no part of that one is wasteful.
func (s *searcher) isWasteful(o order) bool {
	if o.unobserved || o.ended {
		return false
	}
	sets := s.cheapest[o.position]
	if slices.ContainsFunc(sets, func(set uint64) bool { return set != o.used && set&o.used == set }) {
		return true
	}
	if !slices.Contains(sets, o.used) {
		s.cheapest[o.position] = append(sets, o.used)
	}
	return false
}

// run runs Porcupine once. It permits only orders with at most the allowed number of unknown steps, and reports whether it has refused one.
func (s *searcher) run(allowed, mostStates int) (_ Verdict, wantedMore bool) {
	deadline, _ := s.ctx.Deadline()
	left := time.Until(deadline)
	if left <= 0 { // Porcupine takes that for no limit.
		return Undecided, false
	}
	// Porcupine has no bound on memory. It remembers each order after a possible step, unless it finds an equal one.
	states := 0
	gaveUp := false
	refused := false
	model := porcupine.Model{
		Init: func() any { return order{position: position{state: state{values: bit(Missing)}}} },
		Step: func(before, input, _ any) (bool, any) {
			gaveUp = gaveUp || states > mostStates || s.ctx.Err() != nil
			next, possible := before.(order).extend(input.(step))
			if gaveUp || !possible {
				return false, nil
			}
			if bits.OnesCount64(next.used) > allowed {
				refused = true
				return false, nil
			}
			if s.isWasteful(next) {
				return false, nil
			}
			states++
			return true, next
		},
		Equal: func(a, b any) bool {
			if a == b {
				states--
			}
			return a == b
		},
		Hash: func(o any) uint64 { return o.(order).hash() },
	}
	switch result := porcupine.CheckOperationsTimeout(model, s.steps, left); {
	case result == porcupine.Ok:
		return Linearizable, false
	case result == porcupine.Illegal && !gaveUp:
		return NotLinearizable, refused
	}
	return Undecided, false
}
