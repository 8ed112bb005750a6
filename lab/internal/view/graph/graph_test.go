package graph

import (
	"bytes"
	"encoding/xml"
	"math"
	"strings"
	"testing"

	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/watch"
)

// mesh has two parts, one who has ended, and one who is paused.
func mesh() *Graph {
	return &Graph{
		Title: `two "parts"`,
		Peers: []watch.PeerView{
			{Peer: fleet.Peer{Number: 1, Name: "peer-1", Alive: true}, Part: 1, Root: true}, {Peer: fleet.Peer{Number: 2, Name: "peer-2", Alive: true}, Part: 1},
			{Peer: fleet.Peer{Number: 3, Name: "peer-3", Alive: true}, Part: 1}, {Peer: fleet.Peer{Number: 4, Name: "peer-4", Alive: true}, Part: 2, Unreachable: true},
			{Peer: fleet.Peer{Number: 5, Name: "peer-5", Alive: true, Paused: true}}, {Peer: fleet.Peer{Number: 6, Name: `pe"er\6`}},
		},
		Links: []watch.Link{{From: 1, To: 2, Eager: true, State: watch.LinkWhole}, {From: 3, To: 1, State: watch.LinkWhole}, {From: 2, To: 5}},
	}
}

func TestDOT(t *testing.T) {
	got := string(mesh().DOT())
	for _, want := range []string{`label="two \"parts\""`, `6 [label="pe\"er\\6", style=dashed`, "1 -> 2 [style=solid]", "3 -> 1 [style=dashed]", "2 -> 5 [style=dotted]", "doublecircle"} {
		if !strings.Contains(got, want) {
			t.Errorf("no %s in\n%s", want, got)
		}
	}
}

// Nobody stands on another's place, whatever the parts are, and all stand inside.
func TestLayout(t *testing.T) {
	for _, sizes := range [][]int{{1}, {2}, {6}, {3, 3}, {200}, {50, 1, 1, 1}, {0, 30}, {4, 0, 7}} {
		var g Graph
		for part, size := range sizes {
			for range size {
				g.Peers = append(g.Peers, watch.PeerView{Peer: fleet.Peer{Number: len(g.Peers) + 1, Alive: part != 1}, Part: part + 1})
			}
		}
		places, w, h := g.layout()
		if len(places) != len(g.Peers) {
			t.Errorf("%v: %d places", sizes, len(places))
		}
		for a, p := range places {
			if p.x < 0.4 || p.y < 0.4 || p.x > w-0.4 || p.y > h-0.4 {
				t.Errorf("%v: %d stands at %v, outside of %g by %g", sizes, a, p, w, h)
			}
			for b, q := range places {
				if a < b && math.Hypot(p.x-q.x, p.y-q.y) < 0.9 {
					t.Errorf("%v: %d and %d are too near: %v and %v", sizes, a, b, p, q)
				}
			}
		}
	}
}

func TestSVG(t *testing.T) {
	for _, g := range []*Graph{mesh(), {Title: "nobody"}} {
		svg, err := g.SVG()
		if err != nil {
			t.Fatal(err)
		}
		if err := xml.Unmarshal(svg, new(struct{})); err != nil {
			t.Errorf("%v in\n%s", err, svg)
		}
		if dots, links := bytes.Count(svg, []byte(`r="15"`)), bytes.Count(svg, []byte("<path")); dots != len(g.Peers) || links != 2*len(g.Links) {
			t.Errorf("%d dots and %d pieces of links in\n%s", dots, links, svg)
		}
	}
}
