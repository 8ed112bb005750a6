package maelstrom

import (
	"bytes"
	"encoding/json"
	"fmt"
	"iter"
	"strconv"

	"hearsay/lab/fleet"
	"hearsay/lab/quantity"
)

// GSet is Maelstrom's grow-only set workload. Each node's final read must list every added element, and no read may
// list a value that was never added.
const GSet Workload = "g-set"

const (
	anomalyLost     = "lost"
	anomalyInvented = "invented"
)

// gSet generates and checks the operations of the g-set workload. The elements are the integers 0, 1, 2 and so on.
type gSet struct {
	c        *Cluster
	elements []element
	findings findings
	finals   finalReads
	final    map[int]*setRead // The final read of each node that has answered one.
}

type element struct {
	add      *operation
	listedBy *operation // The first read that listed it, or nil.
}

type setRead struct {
	*operation
	listed []bool // listed[i] is true if the read returned element i.
	size   int
}

func newGSet(c *Cluster) driver { return &gSet{c: c, final: map[int]*setRead{}} }

func (g *gSet) operate(s *session) {
	op := g.c.begin(s)
	if g.c.load.rng.IntN(2) == 0 {
		g.read(op, func(*setRead) {})
		return
	}
	g.c.call(op, call{body: labBody{Type: typeAdd, Element: new(len(g.elements))}})
	g.elements = append(g.elements, element{add: op})
}

func (g *gSet) read(op *operation, answered func(*setRead)) {
	var list iter.Seq[[]byte]
	g.c.call(op, call{
		body:  labBody{Type: typeRead},
		field: "value",
		parse: func(field json.RawMessage) string {
			if list = listEntries(field); list == nil {
				return "put the elements into a list in the field value, even if there are none"
			}
			return ""
		},
		then: func() { answered(g.takeRead(op, list)) },
	})
}

// listEntries returns the entries of a JSON array, or nil if text is valid JSON but neither an array nor null. Every
// read returns the whole set, so speed matters. An array of plain numbers is therefore split at its commas, which is
// many times faster than decoding it.
func listEntries(text json.RawMessage) iter.Seq[[]byte] {
	inner, isList := bytes.CutPrefix(text, []byte("["))
	if !isList && string(text) != "null" {
		return nil
	}
	return func(yield func([]byte) bool) {
		if isList && !bytes.ContainsAny(inner, `[{"`) {
			for entry := range bytes.SplitSeq(inner[:len(inner)-1], []byte(",")) {
				if entry = bytes.TrimSpace(entry); len(entry) > 0 && !yield(entry) {
					return
				}
			}
			return
		}
		var list []json.RawMessage
		_ = json.Unmarshal(text, &list) // It is a valid list, or null.
		for _, entry := range list {
			if !yield(entry) {
				return
			}
		}
	}
}

// takeRead records which elements a read lists, and immediately reports any value that is not an element.
func (g *gSet) takeRead(op *operation, list iter.Seq[[]byte]) *setRead {
	r := &setRead{operation: op, listed: make([]bool, len(g.elements))}
	var strange []byte
	for text := range list {
		r.size++
		i, ok := integer(text)
		if !ok || i < 0 || i >= len(g.elements) {
			strange = text
			continue
		}
		r.listed[i] = true
		if g.elements[i].listedBy == nil {
			g.elements[i].listedBy = op
		}
	}
	if strange != nil {
		g.findings.add(anomalyInvented, func() fleet.NodeExample {
			text := "a read lists " + excerpt(strange) + ", which no client had added; keep each element as the number that it came as"
			return beyondMaelstrom(exampleOf(text, g.c.answeredRow(op, "read → a list with "+excerpt(strange))))
		})
	}
	return r
}

func (g *gSet) finish() bool {
	return g.finals.advance(g.c, func(s *session) *operation {
		if g.final[s.node] != nil {
			return nil
		}
		op := g.c.begin(s)
		g.read(op, func(r *setRead) { g.final[s.node] = r })
		return op
	})
}

func (g *gSet) judge() {
	for i, e := range g.elements {
		if e.add.outcome == outcomeFailed && e.listedBy != nil {
			g.findings.add(anomalyG1a, func() fleet.NodeExample {
				text := fmt.Sprintf("a read lists %d, whose add got the definite error %d; use code 13 if a request may take effect", i, e.add.code)
				return beyondMaelstrom(exampleOf(text, e.listingRow(i), e.addRow(i)))
			})
			continue
		}
		for _, n := range g.c.nodes {
			if r := g.final[n.Number]; r != nil && !r.listed[i] {
				g.judgeAbsence(n, r, i)
			}
		}
	}
	g.c.reportFindings(g.findings)
}

func (e element) addRow(i int) fleet.NodeOperation { return e.add.row("add " + strconv.Itoa(i)) }

func (e element) listingRow(i int) fleet.NodeOperation {
	return e.listedBy.row("read → a list with " + strconv.Itoa(i))
}

// judgeAbsence checks an element that a final read lacks. The element is lost if some node has acknowledged or listed it,
// unless a partition still separates the two nodes.
func (g *gSet) judgeAbsence(n *node, r *setRead, i int) {
	e := g.elements[i]
	proof, verb := e.add, "acknowledged"
	if e.add.outcome != outcomeOK {
		proof, verb = e.listedBy, "listed"
	}
	if proof == nil || !proof.completed.Before(r.invoked) || g.c.network.faults.Apart(proof.node, n.Number) {
		return
	}
	g.findings.add(anomalyLost, func() fleet.NodeExample {
		why := g.c.whyNotShared(n, "element")
		if proof.node == n.Number {
			why = whyForgotten(n, "element")
		}
		others := []fleet.NodeOperation{e.addRow(i)}
		if proof != e.add {
			others = append(others, e.listingRow(i))
		}
		text := fmt.Sprintf("%s lacks %d in the end, which %s had %s: %s", n.Name, i, Name(proof.node), verb, why)
		example := exampleOf(text, r.row(fmt.Sprintf("final read → %s, without %d", quantity.Count(r.size, "element"), i)), others...)
		example.BeyondMaelstrom = g.someNodeHasAll()
		return example
	})
}

// someNodeHasAll reports whether at least one node's final read lists all acknowledged elements. If so, the real
// Maelstrom might pass this run, because it checks only the node that it reads last.
func (g *gSet) someNodeHasAll() bool {
	for _, r := range g.final {
		complete := true
		for i, e := range g.elements {
			complete = complete && (r.listed[i] || e.add.outcome != outcomeOK)
		}
		if complete {
			return true
		}
	}
	return false
}
