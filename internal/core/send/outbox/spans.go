package outbox

import (
	"cmp"
	"slices"
)

// Span is a range of this peer's messages, from First to Last. Messages are numbered from 1 in the order in which this run
// accepted them. The range is empty if Last is less than First. A Span is unrelated to trace spans.
type Span struct{ First, Last uint64 }

// Append adds s to a list, and joins it with the list's last span if the two leave no gap.
func Append(list []Span, s Span) []Span {
	if n := len(list); n > 0 && list[n-1].First <= s.First && s.First <= list[n-1].Last+1 {
		list[n-1].Last = max(list[n-1].Last, s.Last)
		return list
	}
	return append(list, s)
}

// from returns the spans of a sorted list that end at or after count.
func from(sorted []Span, count uint64) []Span {
	i, _ := slices.BinarySearchFunc(sorted, count, func(s Span, count uint64) int { return cmp.Compare(s.Last, count) })
	return sorted[i:]
}

// overlaps reports whether s overlaps any span of a sorted list.
func overlaps(sorted []Span, s Span) bool {
	rest := from(sorted, s.First)
	return s.First <= s.Last && len(rest) > 0 && rest[0].First <= s.Last
}
