package lesson

import (
	"maps"
	"slices"

	"hearsay/lab/internal/watch"
)

// ring returns the linked peers in the order in which their links connect them, or nil if the links
// are not one ring. The page places the peers in that order, so that no two links cross.
func ring(links []watch.Link) []int {
	neighbors := map[int][]int{}
	for _, l := range links {
		neighbors[l.From] = append(neighbors[l.From], l.To)
		neighbors[l.To] = append(neighbors[l.To], l.From)
	}
	if len(neighbors) == 0 {
		return nil
	}
	var order []int
	peer := slices.Min(slices.Collect(maps.Keys(neighbors)))
	for !slices.Contains(order, peer) {
		if len(neighbors[peer]) != 2 {
			return nil
		}
		order = append(order, peer)
		next := slices.Min(neighbors[peer])
		if slices.Contains(order, next) {
			next = slices.Max(neighbors[peer])
		}
		peer = next
	}
	if len(order) < len(neighbors) {
		return nil // There are further rings.
	}
	return order
}
