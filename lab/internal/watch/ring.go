package watch

import (
	"maps"
	"slices"
)

// ring keeps the newest items of a list. Items are numbered from 1 in the order in which they are added.
type ring[T any] struct {
	limit int
	list  []T
	gone  int // how many items were dropped

	touched map[int]bool // the numbers of the items that were touched since the last call of changed
}

// add appends v and returns its number.
func (r *ring[T]) add(v T) int {
	r.list = append(r.list, v)
	if len(r.list) > r.limit+r.limit/4 { // trim in batches, to avoid copying the list for every item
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

// touch marks an item as changed. The changed method returns the marked items and clears the marks.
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

// last returns a copy of the newest n items.
func (r *ring[T]) last(n int) []T { return append([]T{}, r.list[max(0, len(r.list)-n):]...) }
