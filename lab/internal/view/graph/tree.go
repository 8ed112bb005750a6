package graph

import (
	"cmp"
	"slices"

	"hearsay/lab/internal/watch"
)

const (
	// ringUpTo is the most peers that are drawn on circles. With more peers, the lines across a circle are too hard to follow.
	ringUpTo = 12
	// treeGap is how many pixels lie between the centres of two leaves.
	treeGap = 42.0
	// rowGap is the distance between two rows of a tree. shelfWidth is the maximum width of a shelf, which is a row of trees
	// side by side. Both are in units of treeGap.
	rowGap     = 2.0
	shelfWidth = 26.0
)

func (g *Graph) isTree() bool { return len(g.Peers) > ringUpTo }

// forest holds one spanning tree for each connected component of the mesh, with the root peer at the top.
type forest struct {
	tops     []int
	parent   map[int]int // the parent of each peer; 0 for the top of a tree
	children map[int][]int
}

// branch is a link as one of its ends sees it.
type branch struct {
	from, to int
	eager    bool
}

func (g *Graph) forest() *forest {
	members := slices.DeleteFunc(slices.Clone(g.Peers), func(p watch.PeerView) bool { return !p.Alive || p.Part == 0 })
	part := map[int]int{}
	for _, p := range members {
		part[p.Number] = p.Part
	}
	branches := map[int][]branch{}
	eager := map[int]int{} // eager links per peer; in a component without a root, the peer with the most is the top
	for _, l := range g.Links {
		if part[l.From] > 0 && part[l.From] == part[l.To] {
			branches[l.From] = append(branches[l.From], branch{l.From, l.To, l.Eager})
			branches[l.To] = append(branches[l.To], branch{l.To, l.From, l.Eager})
		}
		if l.Eager {
			eager[l.From]++
			eager[l.To]++
		}
	}
	rank := map[bool]int{true: 0, false: 1}
	slices.SortStableFunc(members, func(a, b watch.PeerView) int {
		return cmp.Or(cmp.Compare(a.Part, b.Part), cmp.Compare(rank[a.Root], rank[b.Root]), cmp.Compare(eager[b.Number], eager[a.Number]))
	})
	f := &forest{parent: map[int]int{}, children: map[int][]int{}}
	for _, p := range members {
		if !f.has(p.Number) {
			f.tops = append(f.tops, p.Number)
			f.grow(p.Number, branches)
		}
	}
	return f
}

func (f *forest) has(peer int) bool {
	_, ok := f.parent[peer]
	return ok
}

// joins reports whether a link connects a parent and its child in the forest.
func (f *forest) joins(l watch.Link) bool {
	return f.parent[l.From] == l.To || f.parent[l.To] == l.From
}

// grow builds one tree by a breadth-first search over eager links. It uses a lazy link only for a peer that no eager link
// reaches.
func (f *forest) grow(top int, branches map[int][]branch) {
	eager := []branch{{to: top}}
	var lazy []branch
	for len(eager)+len(lazy) > 0 {
		queue := &eager
		if len(eager) == 0 {
			queue = &lazy
		}
		b := (*queue)[0]
		*queue = (*queue)[1:]
		if f.has(b.to) {
			continue
		}
		f.parent[b.to] = b.from
		f.children[b.from] = append(f.children[b.from], b.to)
		for _, next := range branches[b.to] {
			if next.eager {
				eager = append(eager, next)
			} else {
				lazy = append(lazy, next)
			}
		}
	}
}

// block is the layout of a single tree, with its first leaf at x = 0 and its top at y = 0.
type block struct {
	places        map[int]place
	leaves, depth float64
}

// add gives each leaf beneath a peer a column of its own, centres each parent above its children, and returns the peer's x.
func (b *block) add(f *forest, peer int, y float64) float64 {
	var below []float64
	for _, child := range f.children[peer] {
		below = append(below, b.add(f, child, y+rowGap))
	}
	x := b.leaves
	if len(below) == 0 {
		b.leaves++
	} else {
		x = (below[0] + below[len(below)-1]) / 2
	}
	b.places[peer] = place{x, y}
	b.depth = max(b.depth, y)
	return x
}

// treeLayout places the trees side by side, and wraps them into several rows (shelves) if necessary. Peers that belong to no
// component go into a row below the trees.
func (g *Graph) treeLayout() (places map[int]place, width, height float64) {
	const margin = 0.75
	f := g.forest()
	places = map[int]place{}
	at := place{margin, margin}
	bottom := margin - rowGap
	nextShelf := func() { at = place{margin, bottom + rowGap} }
	shelve := func(top int, space float64) {
		b := block{places: map[int]place{}}
		b.add(f, top, 0)
		if at.x > margin && at.x+b.leaves > shelfWidth {
			nextShelf()
		}
		for n, p := range b.places {
			places[n] = place{at.x + p.x, at.y + p.y}
		}
		width = max(width, at.x+b.leaves-1+margin)
		bottom = max(bottom, at.y+b.depth)
		at.x += b.leaves + space
	}
	for _, top := range f.tops {
		shelve(top, 1)
	}
	nextShelf()
	for _, p := range g.Peers {
		if !f.has(p.Number) {
			shelve(p.Number, 0)
		}
	}
	return places, width, bottom + margin
}
