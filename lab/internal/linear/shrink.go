package linear

import (
	"cmp"
	"context"
	"slices"
	"sort"
)

// shrinker drops operations from a wrong history for as long as it stays wrong. To delete a write would be unsound, since a correct
// read of its value would then look wrong. So a dropped write stays in the search as one that may have happened: see stepsOf.
type shrinker struct {
	ctx     context.Context
	history []Op
	keep    []bool // Invariant: no order exists for these operations.
}

// shrink returns a set of operations that no order explains, and from which none can be dropped. If time runs out, the set is larger
// but still has no order. It avoids reads that found no key if it can.
func shrink(ctx context.Context, history []Op) (core []int, needsMissing bool) {
	s := shrinker{ctx: ctx, history: history, keep: keepAll(history)}
	missing := s.kept(func(op Op) bool { return op.Kind == Read && op.From == Missing })
	needsMissing = len(missing) > 0 && !s.drop(missing)
	s.dropTail()
	s.dropAny(s.kept(func(Op) bool { return true }))
	return s.kept(func(Op) bool { return true }), needsMissing
}

// kept returns the indexes of the kept operations that match.
func (s *shrinker) kept(matches func(Op) bool) (indexes []int) {
	for i, op := range s.history {
		if s.keep[i] && matches(op) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// drop drops these operations if the rest is still wrong, and reports whether it did.
func (s *shrinker) drop(indexes []int) bool {
	keep := slices.Clone(s.keep)
	for _, i := range indexes {
		keep[i] = false
	}
	if search(s.ctx, s.history, keep) != NotLinearizable {
		return false
	}
	s.keep = keep
	return true
}

// dropTail drops all that returned after the history first went wrong, so that the example is the earliest one.
func (s *shrinker) dropTail() {
	known := s.kept(func(op Op) bool { return !op.Unknown })
	slices.SortStableFunc(known, func(a, b int) int { return cmp.Compare(s.history[a].Return, s.history[b].Return) })
	sort.Search(len(known), func(first int) bool { return s.drop(known[first:]) })
}

// dropAny drops as many of these operations as it can, by halves. It tries the older ones first, so those near the failure stay.
func (s *shrinker) dropAny(indexes []int) {
	if s.drop(indexes) || len(indexes) <= 1 {
		return
	}
	half := len(indexes) / 2
	s.dropAny(indexes[:half])
	s.dropAny(indexes[half:])
}
