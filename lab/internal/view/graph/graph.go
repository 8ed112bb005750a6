// Package graph draws which peers are linked: as DOT for Graphviz, and as SVG.
package graph

import (
	"bytes"
	"cmp"
	_ "embed"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"text/template"

	"hearsay/lab/internal/watch"
)

// Graph is a mesh. Its peers are in the order of their numbers.
type Graph struct {
	Title string
	Peers []watch.PeerView
	Links []watch.Link
	Cut   [][]int // the sides of the network, if it is cut
}

// pushes is whether messages go from From to To, and whether back.
func pushes(l watch.Link) [2]bool {
	if l.State != watch.LinkWhole {
		return [2]bool{}
	}
	return l.Push
}

// directions are the arrowheads of DOT for each value of pushes. An edge itself leads from the peer that dialled.
var directions = map[[2]bool]string{{false, false}: "none", {true, false}: "forward", {false, true}: "back", {true, true}: "both"}

func (g *Graph) DOT() []byte {
	// In a string of DOT only the quote and the backslash are special.
	quote := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", " ").Replace
	var b bytes.Buffer
	fmt.Fprintf(&b, "digraph mesh {\n\tlabel=\"%s\";\n\tlayout=neato; overlap=false; node [shape=circle, fontname=sans];\n", quote(g.Title))
	for _, n := range g.Peers {
		var more string
		switch {
		case !n.Alive:
			more = ", style=dashed, color=gray, fontcolor=gray"
		case n.Paused:
			more = ", style=dashed"
		case n.Root:
			more = ", shape=doublecircle"
		case n.Unreachable:
			more = ", shape=diamond"
		}
		fmt.Fprintf(&b, "\t%d [label=\"%s\"%s];\n", n.Number, quote(n.Name), more)
	}
	for _, l := range g.Links {
		style := "dashed"
		switch {
		case l.State != watch.LinkWhole:
			style = "dotted"
		case l.Eager:
			style = "solid"
		}
		fmt.Fprintf(&b, "\t%d -> %d [style=%s] [dir=%s];\n", l.From, l.To, style, directions[pushes(l)])
	}
	b.WriteString("}\n")
	return b.Bytes()
}

const (
	gap    = 80.0 // between neighbors on a circle
	radius = 15.0 // of a peer
	above  = 30.0 // for the title
	below  = 46.0 // for the legend
	least  = 520.0
)

const ink, soft, red, paper = "#222222", "#707070", "#C01C28", "#FFFFFF"

// tints are Okabe and Ito's colours, one for each part. The circles tell parts apart without them.
var tints = []string{"#0072B2", "#D55E00", "#009E73", "#CC79A7", "#E69F00", "#56B4E9"}

type (
	line struct{ Path, Tip, Colour, Dashes, Opacity string }
	dot  struct {
		X, Y, Foot                    float64
		Fill, Edge, Dashes, Ring, Ink string
		Halo                          string
		Number                        int
	}
)

//go:embed mesh.svg
var source string

var picture = template.Must(template.New("mesh").Parse(source))

func (g *Graph) SVG() ([]byte, error) {
	places, w, h := g.layout()
	unit := gap
	var trees *forest
	if g.isTree() {
		unit = treeGap
		trees = g.forest()
	}
	var notes []note
	top := above
	for _, text := range g.faults() {
		notes = append(notes, note{text, top + 7})
		top += noteHeight
	}
	width, height := math.Round(max(least, w*unit)), math.Round(h*unit+top+below)
	left := (width - w*unit) / 2
	v := struct {
		Title                          string
		Width, Height, Legend, Legend2 float64
		Tree                           bool
		Lines                          []line
		Dots                           []dot
		Notes                          []note
		Cut                            string
	}{Title: g.Title, Notes: notes, Width: width, Height: height, Legend: height - 28, Legend2: height - 12, Tree: g.isTree()}
	at := func(n int) (x, y float64) {
		return math.Round(left + places[n].x*unit), math.Round(top + places[n].y*unit)
	}
	v.Cut = g.cutLines(at)
	for _, l := range g.Links {
		ax, ay := at(l.From)
		bx, by := at(l.To)
		v.Lines = append(v.Lines, arrow(l, place{ax, ay}, place{bx, by}, trees != nil && !trees.joins(l)))
	}
	for _, n := range g.Peers {
		x, y := at(n.Number)
		d := dot{X: x, Y: y, Foot: y + 4, Fill: tints[max(0, n.Part-1)%len(tints)], Ink: paper, Number: n.Number}
		switch {
		case !n.Alive:
			d.Fill, d.Edge, d.Dashes, d.Ink = paper, soft, "3", soft
		case n.Paused:
			d.Fill, d.Edge, d.Ink = paper, ink, ink
		}
		switch {
		case n.Unreachable:
			d.Ring = red
		case n.Root:
			d.Ring = ink
		}
		if n.Alive && slowed(n.Faults) {
			d.Halo = amber
		}
		v.Dots = append(v.Dots, d)
	}
	var b bytes.Buffer
	err := picture.Execute(&b, v)
	return b.Bytes(), err
}

// arrow draws a link between two peers, clear of both, with a tip at each end to which messages go. A link across a tree
// is faint, and bends: a straight one would run through the peers of a row.
func arrow(l watch.Link, a, b place, across bool) line {
	out := line{Colour: soft, Dashes: "5", Opacity: "1"}
	control := place{(a.x + b.x) / 2, (a.y + b.y) / 2}
	if across {
		bend := min(0.3, 55/max(1, math.Hypot(b.x-a.x, b.y-a.y)))
		control.x -= (b.y - a.y) * bend
		control.y += (b.x - a.x) * bend
		out.Opacity = "0.3"
	}
	// point lies so far from a peer's centre along the link, and so far to the side.
	point := func(peer place, along, aside float64) string {
		long := max(1, math.Hypot(control.x-peer.x, control.y-peer.y))
		ux := (control.x - peer.x) / long
		uy := (control.y - peer.y) / long
		return fmt.Sprintf("%.1f %.1f", peer.x+ux*along-uy*aside, peer.y+uy*along+ux*aside)
	}
	var ends [2]string
	for i, peer := range []place{b, a} {
		ends[i] = point(peer, radius, 0)
		if pushes(l)[i] {
			ends[i] = point(peer, radius+10, 0)
			out.Tip += "M" + point(peer, radius+2, 0) + "L" + point(peer, radius+10, 3.2) + "L" + point(peer, radius+10, -3.2) + "z"
		}
	}
	out.Path = fmt.Sprintf("M%sQ%.1f %.1f %s", ends[1], control.x, control.y, ends[0])
	switch {
	case l.State != watch.LinkWhole:
		out.Colour = red
		out.Dashes = "2"
	case l.Eager:
		out.Colour = ink
		out.Dashes = ""
	}
	return out
}

// place is where a node is drawn: in units of the gap between neighbors on a circle.
type place struct{ x, y float64 }

// layout puts each part on a circle, by number, the largest first, and peers in no part below. So pictures of one mesh look
// alike. Many peers are drawn as trees.
func (g *Graph) layout() (places map[int]place, width, height float64) {
	if g.isTree() {
		return g.treeLayout()
	}
	parts := map[int][]int{}
	var none []int
	for _, n := range g.Peers {
		if n.Part == 0 || !n.Alive {
			none = append(none, n.Number)
		} else {
			parts[n.Part] = append(parts[n.Part], n.Number)
		}
	}
	order := slices.SortedFunc(maps.Keys(parts), func(a, b int) int {
		return cmp.Or(cmp.Compare(len(parts[b]), len(parts[a])), cmp.Compare(a, b))
	})
	places = map[int]place{}
	const free = 0.6 // about a circle
	x := 0.0
	for _, part := range order {
		members := parts[part]
		r := around(len(members))
		for i, n := range members {
			angle := 2*math.Pi*float64(i)/float64(len(members)) - math.Pi/2
			places[n] = place{x + free + r + r*math.Cos(angle), free + r + r*math.Sin(angle)}
		}
		x += 2*r + 2*free
		height = max(height, 2*r+2*free)
	}
	width = x
	if len(order) == 0 {
		width = float64(min(len(none), 6) + 1) // no peer runs
	}
	for i, n := range none {
		perRow := max(1, int(width)-1)
		places[n] = place{1 + float64(i%perRow), height + 0.5 + float64(i/perRow)}
	}
	if len(none) > 0 {
		height += 1 + float64((len(none)-1)/max(1, int(width)-1)+1) - 0.5
	}
	return places, width, height
}

// around is the radius of a circle on which so many stand a gap apart.
func around(n int) float64 {
	switch n {
	case 1:
		return 0
	case 2:
		return 0.75
	}
	return max(1, 0.5/math.Sin(math.Pi/float64(n)))
}
