package watch

import (
	"maps"
	"slices"
)

// ring keeps the newest of something, each with a number of its own from 1.
type ring[T any] struct {
	limit int
	list  []T
	gone  int // numbers that are no longer kept

	touched map[int]bool // numbers of what was changed since changed was called
}

// add returns the number of what it added.
func (r *ring[T]) add(v T) int {
	r.list = append(r.list, v)
	if len(r.list) > r.limit+r.limit/4 { // in strides, so that nothing is moved for each
		n := len(r.list) - r.limit
		r.list = append(r.list[:0:0], r.list[n:]...)
		r.gone += n
		maps.DeleteFunc(r.touched, func(number int, _ bool) bool { return number <= r.gone })
	}
	return r.gone + len(r.list)
}

func (r *ring[T]) at(number int) *T {
	if i := number - r.gone - 1; i >= 0 && i < len(r.list) {
		return &r.list[i]
	}
	return nil
}

// touch notes that something was changed, and changed returns all that was since it was called last.
func (r *ring[T]) touch(number int) {
	if r.touched == nil {
		r.touched = map[int]bool{}
	}
	r.touched[number] = true
}

func (r *ring[T]) changed() (list []T) {
	for _, n := range slices.Sorted(maps.Keys(r.touched)) {
		list = append(list, *r.at(n))
	}
	clear(r.touched)
	return list
}

// last is a copy of the newest n.
func (r *ring[T]) last(n int) []T { return append([]T{}, r.list[max(0, len(r.list)-n):]...) }
