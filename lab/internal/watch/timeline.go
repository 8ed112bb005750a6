package watch

import (
	"math"
	"slices"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/kit/otlp"
)

// timeline is what something was, since when, the oldest first.
type timeline[T any] []moment[T]

type moment[T any] struct {
	from time.Time
	is   T
}

// period is a time in which something was so; until is zero while it is.
type period struct{ from, until time.Time }

// add says what it is from a time on. Beyond maxPeriods the oldest is forgotten.
func (l *timeline[T]) add(at time.Time, is T) {
	if n := len(*l); n > 0 && !at.After((*l)[n-1].from) {
		(*l)[n-1].is = is
		return
	}
	if len(*l) == maxPeriods {
		*l = slices.Delete(*l, 0, 1)
	}
	*l = append(*l, moment[T]{at, is})
}

func (l timeline[T]) last() (is T) {
	if len(l) > 0 {
		is = l[len(l)-1].is
	}
	return is
}

// index is the moment that t lies in; -1 is before all that is remembered.
func (l timeline[T]) index(t time.Time) int {
	i := len(l) - 1
	for i >= 0 && l[i].from.After(t) {
		i--
	}
	return i
}

// period is the time around t in which ok held all along, or nil if it did not at t.
func (l timeline[T]) period(t time.Time, ok func(T) bool) *period {
	i := l.index(t)
	if i < 0 || !ok(l[i].is) {
		return nil
	}
	s := &period{}
	for _, m := range l[i+1:] {
		if !ok(m.is) {
			s.until = m.from
			break
		}
	}
	for ; i >= 0 && ok(l[i].is); i-- {
		s.from = l[i].from
	}
	return s
}

// during reports whether ok held at some time from one to the other.
func (l timeline[T]) during(from, to time.Time, ok func(T) bool) bool {
	return slices.ContainsFunc(l[max(0, l.index(from)):], func(m moment[T]) bool { return !m.from.After(to) && ok(m.is) })
}

// Times are written as milliseconds since 1970 with three decimals, which a browser's numbers hold exactly, and
// durations as milliseconds likewise.

func millis(t time.Time) float64 {
	if t.IsZero() {
		return 0
	}
	return float64(t.UnixMicro()) / 1000
}

// sinceMS is the time from a to b; what clocks that differ a little would make negative is zero.
func sinceMS(a, b time.Time) float64 { return max(0, quantity.MS(b.Sub(a))) }

var textAttr = otlp.String

func unixMillis(ms float64) time.Time { return time.UnixMicro(int64(math.Round(ms * 1000))) }
