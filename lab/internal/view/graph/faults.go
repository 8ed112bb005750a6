package graph

import (
	"fmt"
	"math"
	"slices"
	"strings"

	"hearsay/internal/quantity"
)

const (
	// amber is the color of the halo around a peer with delay or packet loss.
	amber = "#E69F00"
	// namedUpTo is the most peers that a line about a fault lists by number. For more peers, it shows only their count.
	namedUpTo = 8
	// noteHeight is the height of one line of text beneath the title.
	noteHeight = 16.0
)

// note is a line beneath the title.
type note struct {
	Text string
	Y    float64
}

// faults describes the current faults, with one line for each kind of fault.
func (g *Graph) faults() (lines []string) {
	if len(g.Cut) > 1 {
		lines = append(lines, "cut: "+g.sides())
	}
	var kinds []string
	hit := map[string][]int{}
	for _, p := range g.Peers {
		of := slices.DeleteFunc(slices.Clone(p.Faults), func(kind string) bool { return kind == "isolated" })
		switch {
		case !p.Alive:
			of = []string{"down"}
		case p.Paused:
			of = append(of, "paused")
		}
		for _, kind := range of {
			if hit[kind] == nil {
				kinds = append(kinds, kind)
			}
			hit[kind] = append(hit[kind], p.Number)
		}
	}
	for _, kind := range kinds {
		lines = append(lines, kind+": "+g.some(hit[kind]))
	}
	return lines
}

func (g *Graph) sides() string {
	if len(g.Cut) > 3 {
		return quantity.Count(len(g.Cut), "side")
	}
	return quantity.Join(g.Cut, " | ", g.some)
}

func (g *Graph) some(peers []int) string {
	switch {
	case len(peers) == 1:
		return "peer " + quantity.List(peers)
	case len(peers) == len(g.Peers):
		return "all peers"
	case len(peers) > namedUpTo:
		return quantity.Count(len(peers), "peer")
	}
	return "peers " + quantity.List(peers)
}

// slowed reports whether a peer's faults include delay or loss.
func slowed(faults []string) bool {
	return slices.ContainsFunc(faults, func(kind string) bool { return kind != "isolated" })
}

// box is the bounding box of the centres of some peers.
type box struct{ left, top, right, bottom float64 }

// cutLines returns the SVG path of the lines between the sides of a partition. It returns "" if straight lines cannot separate
// the sides.
func (g *Graph) cutLines(at func(peer int) (x, y float64)) string {
	var boxes []box
	all := box{math.Inf(1), math.Inf(1), math.Inf(-1), math.Inf(-1)}
	none := all
	for _, side := range g.Cut {
		b := none
		for _, p := range g.Peers {
			if p.Part > 0 && slices.Contains(side, p.Number) {
				x, y := at(p.Number)
				b = b.with(x, y)
				all = all.with(x, y)
			}
		}
		if b != none {
			boxes = append(boxes, b)
		}
	}
	slices.SortFunc(boxes, func(a, b box) int { return int(a.left - b.left) })
	var path strings.Builder
	for i := 1; i < len(boxes); i++ {
		if boxes[i-1].right >= boxes[i].left {
			return stackedCut(boxes, all)
		}
		fmt.Fprintf(&path, "M%.0f %.0fV%.0f", (boxes[i-1].right+boxes[i].left)/2, all.top-2*radius, all.bottom+2*radius)
	}
	return path.String()
}

// stackedCut is like cutLines, but draws horizontal lines between sides that are stacked vertically.
func stackedCut(boxes []box, all box) string {
	slices.SortFunc(boxes, func(a, b box) int { return int(a.top - b.top) })
	var path strings.Builder
	for i := 1; i < len(boxes); i++ {
		if boxes[i-1].bottom >= boxes[i].top {
			return ""
		}
		fmt.Fprintf(&path, "M%.0f %.0fH%.0f", all.left-2*radius, (boxes[i-1].bottom+boxes[i].top)/2, all.right+2*radius)
	}
	return path.String()
}

func (b box) with(x, y float64) box {
	return box{min(b.left, x), min(b.top, y), max(b.right, x), max(b.bottom, y)}
}
