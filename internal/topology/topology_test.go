package topology

import (
	"fmt"
	"slices"
	"testing"
)

func TestFlaw(t *testing.T) {
	type links = [][]int // of each peer
	for _, test := range []struct {
		what  string
		links links
		set   func(p []Peer)
		want  string
		peers []int
	}{
		{"nobody", links{}, nil, "", nil},
		{"one peer", links{{}}, nil, "", nil},
		{"two peers", links{{1}, {0}}, nil, "", nil},
		{"a ring", links{{1, 2}, {0, 2}, {0, 1}}, nil, "", nil},
		{"a chain", links{{1}, {0, 2}, {1}}, nil, "peer-0 has 1 neighbor", []int{0}},
		{"a chain of peers that open one link", links{{1}, {0, 2}, {1}}, func(p []Peer) { p[0].Opens, p[2].Opens = 1, 1 }, "", nil},
		{"one end alone", links{{1, 2}, {0, 2}, {0, 1}, {0, 1}}, nil, "peer-3 and peer-0 do not agree on their link", []int{3, 0}},
		{"two rings", links{{1, 2}, {0, 2}, {0, 1}, {4, 5, 6}, {3, 5, 6}, {3, 4, 6}, {3, 4, 5}}, nil,
			"2 parts, the smallest of 3 peers with peer-0", []int{0, 1, 2}},
		{"a peer that has ended", links{{1}, {0}, {}}, func(p []Peer) { p[2].Running = false }, "", nil},
		{"an unreachable peer without a link", links{{1}, {0}, {}}, func(p []Peer) { p[2].Unreachable = true }, "", nil},
	} {
		m := Mesh{Links: func(peer int) (list []Link) {
			for _, far := range test.links[peer] {
				list = append(list, Link{far, slices.Contains(test.links[far], peer)})
			}
			return list
		}}
		for i, l := range test.links {
			m.Peers = append(m.Peers, Peer{Name: fmt.Sprintf("peer-%d", i), Running: true, Has: len(l)})
		}
		if test.set != nil {
			test.set(m.Peers)
		}
		if why, peers := m.Flaw(); why != test.want || !slices.Equal(peers, test.peers) {
			t.Errorf("%s: %q, %v; want %q, %v", test.what, why, peers, test.want, test.peers)
		}
	}
}
