// Package topology says whether a mesh is whole. Live labs and the simulator ask it the same question.
package topology

import (
	"fmt"
	"slices"

	"hearsay/internal/quantity"
)

// Mesh is peers and their links. Peers are named by their index.
type Mesh struct {
	Peers []Peer
	Links func(peer int) []Link // that a running peer has
}

type Peer struct {
	Name        string
	Running     bool
	Unreachable bool // nobody can dial it, so it may be without links
	Opens       int  // how many links it opens; zero is as many as it needs
	Has         int  // how many links it has
}

type Link struct {
	To     int
	Agreed bool // the peer there runs, and has the same link
}

// enough is how many neighbors a peer needs, so that it is not cut off when one of them ends.
const enough = 2

// Flaw says why the mesh is not whole, or nothing if it is: it is one part, both ends of every link agree on it, and every
// peer has two neighbors, or fewer if it opens fewer links or there are too few peers. The flaw lasts until one of the
// returned peers gains or loses a link.
func (m Mesh) Flaw() (why string, peers []int) {
	others := -1
	for i := range m.Peers {
		if p := &m.Peers[i]; p.Running && !p.Unreachable {
			others++
		}
	}
	for i := range m.Peers { // what is found most cheaply comes first
		p := &m.Peers[i]
		need := min(enough, others)
		if p.Opens > 0 {
			need = min(need, p.Opens)
		}
		if p.Running && !p.Unreachable && p.Has < need {
			return p.Name + " has " + quantity.Count(p.Has, "neighbor"), []int{i}
		}
	}
	for i := range m.Peers {
		if !m.Peers[i].Running {
			continue
		}
		for _, l := range m.Links(i) {
			if !l.Agreed {
				return m.Peers[i].Name + " and " + m.Peers[l.To].Name + " do not agree on their link", []int{i, l.To}
			}
		}
	}
	parts := m.Parts()
	if len(parts) < 2 {
		return "", nil
	}
	least := slices.MinFunc(parts, func(a, b []int) int { return len(a) - len(b) })
	return fmt.Sprintf("%d parts, the smallest of %s with %s", len(parts), quantity.Count(len(least), "peer"), m.Peers[least[0]].Name), least
}

// Parts are the running peers that reach one another over links. An unreachable peer that has no link is in none.
func (m Mesh) Parts() (parts [][]int) {
	seen := make([]bool, len(m.Peers))
	for i := range m.Peers {
		if p := &m.Peers[i]; !p.Running || p.Unreachable || seen[i] {
			continue
		}
		part := []int{i}
		seen[i] = true
		for k := 0; k < len(part); k++ {
			for _, l := range m.Links(part[k]) {
				if l.Agreed && !seen[l.To] {
					seen[l.To] = true
					part = append(part, l.To)
				}
			}
		}
		parts = append(parts, part)
	}
	return parts
}
