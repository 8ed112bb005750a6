package history

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/maelstrom/protocol"
)

// NoteRun adds a note about the whole run. Its text is a whole sentence. The report files it under the first node.
func (h *History) NoteRun(kind, text string) {
	h.Complain(h.Nodes[0], protocol.Problem{Kind: kind, Note: true, OfRun: true, Text: text})
}

// Complain records that node n has misbehaved. It counts every occurrence, but emits an event only for the first
// problem of each kind since the node's last start.
func (h *History) Complain(n *Node, p protocol.Problem) {
	i := slices.IndexFunc(h.Report.Problems, func(known fleet.NodeProblem) bool { return known.Node == n.Number && known.Kind == p.Kind })
	if i < 0 {
		i = len(h.Report.Problems)
		h.Report.Problems = append(h.Report.Problems, fleet.NodeProblem{Node: n.Number, Name: n.Name, Kind: p.Kind, Fails: !p.Note})
	}
	known := &h.Report.Problems[i]
	known.Count++
	if known.Run != n.Run {
		known.Run = n.Run
		known.At = cmp.Or(p.At, h.now())
		known.Stderr = p.Stderr
		known.Text = p.Of(n.Name).Error()
		h.Emit(n, fleet.Event{Kind: Problem, Reason: known.Text})
	}
}

// Broken reports whether a node has broken the protocol.
func (h *History) Broken() bool {
	return slices.ContainsFunc(h.Report.Problems, func(p fleet.NodeProblem) bool { return p.Fails })
}

// Timed reports whether a slow host can cause the problem. That is true only of a message storm, because retries pile
// up on a slow host.
func Timed(p fleet.NodeProblem) bool { return p.Kind == protocol.KindStorm }

// Missed reports whether a problem is a request without a valid answer.
func Missed(p fleet.NodeProblem) bool {
	return slices.Contains([]string{protocol.KindSilent, protocol.KindMalformed, protocol.KindWrongType, protocol.KindNoList, protocol.KindNoRequest}, p.Kind) || strings.HasSuffix(p.Kind, "-error")
}

// Grouped returns the first problem of each kind, with the number of other affected nodes added to its text. One is enough,
// because all nodes run the same program.
func Grouped(problems []fleet.NodeProblem) []fleet.NodeProblem {
	firsts := []fleet.NodeProblem{}
	nodes := map[string]int{}
	for _, p := range problems {
		if nodes[p.Kind] == 0 {
			firsts = append(firsts, p)
		}
		nodes[p.Kind]++
	}
	for i, p := range firsts {
		if others := nodes[p.Kind] - 1; others > 0 {
			firsts[i].Text += " (likewise " + quantity.Count(others, "other node") + ")"
		}
	}
	return firsts
}

// Traceback formats a problem's standard error for a terminal, with the node's name before each line. It returns nothing if
// the problem's text already contains all of it.
func Traceback(p fleet.NodeProblem) (lines []string) {
	if len(p.Stderr) == 1 && strings.Contains(p.Text, p.Stderr[0]) {
		return nil
	}
	name := cmp.Or(p.Name, "n"+strconv.Itoa(p.Node)) // Results saved by release 0.5.0 have no Name, and named a node by its number.
	for _, line := range p.Stderr {
		lines = append(lines, name+" | "+quantity.Plain(line))
	}
	return lines
}

// Stalls are large if they total at least largeStallMS milliseconds and at least largeStallShare of the run.
const (
	largeStallMS    = 500
	largeStallShare = 0.1
)

// LargeStall reports whether the host stalled the lab for long enough to change a run's result.
func LargeStall(r *fleet.NodeReport) bool {
	return r.StalledMS >= max(largeStallMS, largeStallShare*r.ElapsedMS)
}
