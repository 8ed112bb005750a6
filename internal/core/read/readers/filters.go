package readers

// A peer with a narrow line tells its neighbors which transient messages its readers want. These
// methods implement plumtree.Readers.

// Changes returns a number that grows when a reader is added, is removed or changes its filters.
func (s *Set[Owner]) Changes() uint64 { return s.changes }

// Filters yields the filters by which the readers get transient messages, in no particular order.
func (s *Set[Owner]) Filters(yield func(string) bool) {
	for cursor := range s.byCursor {
		if !cursor.TransientFilters(yield) {
			return
		}
	}
}
