package watch

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"hearsay/lab/topology"
)

// Apart reports whether the network between two peers is cut.
func (m *Model) Apart(a, b int) bool { return m.network.last().Apart(a, b) }

// Cut is the sides of the network as people write them: groups of numbers. A whole network has none.
func (m *Model) Cut() [][]int {
	n := m.network.last()
	if !n.Cut() {
		return [][]int{}
	}
	groups := map[int][]int{}
	for _, p := range m.places {
		if p.seen && !p.left && (!p.Visitor || p.Alive || n.Names(p.Number)) {
			side := n.Side(p.Number)
			if side < 0 {
				side = MaxPlaces - side // isolated peers come last
			}
			groups[side] = append(groups[side], p.Number)
		}
	}
	list := [][]int{}
	for _, side := range slices.Sorted(maps.Keys(groups)) {
		list = append(list, groups[side])
	}
	return list
}

// sides counts the sides of the network on which peers run.
func (m *Model) sides() int {
	net := m.network.last()
	sides := map[int]bool{}
	for _, p := range m.places {
		if p.running() {
			sides[net.Side(p.Number)] = true
		}
	}
	return len(sides)
}

// partTable is the parts of the mesh: running peers that reach one another over links. They are numbered from 1 in the order
// of their lowest members, so that a part keeps its number while others come and go behind it.
type partTable struct {
	dirty bool
	of    map[int]int // by place
	list  [][]int
}

func (m *Model) Parts() [][]int {
	if !m.parts.dirty && m.parts.of != nil {
		return m.parts.list
	}
	mesh := topology.Mesh{Peers: make([]topology.Peer, len(m.places)), Links: m.linksByPlace()}
	for i, p := range m.places {
		mesh.Peers[i].Running = p.running()
		mesh.Peers[i].Unreachable = p.Visitor // without links it is no part
	}
	of, list := make(map[int]int, len(m.places)), mesh.Parts()
	if m.nodes {
		list = m.nodeParts()
	}
	for i, part := range list {
		for k := range part {
			part[k]++ // numbers of peers begin at 1
			of[part[k]] = i + 1
		}
		slices.Sort(part)
	}
	m.parts = partTable{of: of, list: list}
	if len(m.partsPast) == 0 || !maps.Equal(m.partsPast.last(), of) {
		m.partsPast.add(m.measures.shaken, of)
	}
	return list
}

// linksByPlace is what package topology must know of links.
func (m *Model) linksByPlace() func(place int) []topology.Link {
	list := make([][]topology.Link, len(m.places))
	for _, l := range m.links {
		from, to := l.From-1, l.To-1
		agreed := l.State == LinkWhole && m.places[from].running() && m.places[to].running()
		if l.Has[0] {
			list[from] = append(list[from], topology.Link{To: to, Agreed: agreed})
		}
		if l.Has[1] {
			list[to] = append(list[to], topology.Link{To: from, Agreed: agreed})
		}
	}
	return func(place int) []topology.Link { return list[place] }
}

// meshed says what keeps the running peers from being one good mesh, or nothing if they are one. Each side of a cut network
// is a mesh of its own.
func (m *Model) meshed() string {
	if m.Running() == 0 {
		return "no peer is running"
	}
	if m.nodes {
		return ""
	}
	links, peers := m.linksByPlace(), make([]topology.Peer, len(m.places))
	for i, p := range m.places {
		peers[i] = topology.Peer{Name: p.called(), Unreachable: p.unreachable() || p.Visitor, Opens: p.said.slots.Links, Has: len(links(i))}
	}
	sides, net := map[int]topology.Mesh{}, m.network.last()
	for i, p := range m.places {
		if p.running() {
			side := net.Side(p.Number)
			if sides[side].Peers == nil {
				sides[side] = topology.Mesh{Peers: slices.Clone(peers), Links: links}
			}
			sides[side].Peers[i].Running = true
		}
	}
	for _, side := range sides {
		if why, _ := side.Flaw(); why != "" {
			return why
		}
	}
	for _, p := range m.places {
		if why := m.unlinked(p); why != "" && p.Alive {
			return why
		}
	}
	return ""
}

// shaken notes that the topology has changed, and sees whether the mesh is whole again.
func (m *Model) shaken(at time.Time) {
	m.parts.dirty = true
	if at.After(m.measures.shaken) {
		m.measures.shaken = at
	}
	m.recheck(m.measures.shaken) // events of different peers come in any order
}

// recheck sees whether the mesh is whole, if that is news: since at, when the topology was last changed.
func (m *Model) recheck(at time.Time) {
	if (m.measures.formed < 0 || m.faults.mending()) && m.meshed() == "" {
		if m.measures.formed < 0 && m.Running() > 1 {
			m.measures.formed = sinceMS(m.measures.startedAt, at)
		}
		m.mended(at)
	}
}

func (m *Model) Running() (n int) {
	for _, p := range m.places {
		if p.running() {
			n++
		}
	}
	return n
}

func itoa(n int) string { return strconv.Itoa(n) }
