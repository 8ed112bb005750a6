package report

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"hearsay/lab/fleet"
	"hearsay/lab/internal/maelstrom"
	"hearsay/lab/quantity"
	"hearsay/lab/scenario"
)

// What a report has of a user's own nodes, which speak Maelstrom's protocol.

// nodeWords names nodes and values as their run did. Release 0.5.0 wrote no names, counted from n1, and had no value 0.
type nodeWords struct{ report *fleet.NodeReport }

func (w nodeWords) Name(number int) string {
	if w.report.Names == nil {
		return "n" + strconv.Itoa(number)
	}
	return maelstrom.Name(number)
}

func (w nodeWords) Value(nth int) int {
	if w.report.Names == nil {
		return maelstrom.Value(1) + nth - 1
	}
	return maelstrom.Value(nth)
}

// nodeName is empty unless the number is that of a user's own node.
func (f *Folder) nodeName(number int) string {
	if f.engine != maelstrom.Engine || number == 0 {
		return ""
	}
	return maelstrom.Name(number)
}

// writePeerTable is writeTable for a table with a column peer. For nodes, a last column has the name of each.
func (d *Data) writePeerTable(file, head string, rows func(emit func(...any))) error {
	if d.Verdict.Nodes == nil {
		return writeTable(d.Dir, file, head, rows)
	}
	names := map[string]string{}
	for i, name := range d.Verdict.Nodes.Names {
		names[peerName(i+1)] = name
	}
	column := slices.Index(strings.Fields(head), "peer")
	return writeTable(d.Dir, file, head+" name", func(emit func(...any)) {
		rows(func(row ...any) { emit(append(row, names[fmt.Sprint(row[column])])...) })
	})
}

// unknownOfNodes are the figures that mean nothing for a set of values, or that fleet.NodeReport has under another name.
var unknownOfNodes = []string{
	"copies", "rmr", "ldh_mean", "ldh_max", "formed_ms", "healed_ms", "announcements_per_s",
	"published", "expired", "duplicated", "out_of_order", "unexpected",
}

func (d *Data) nodeFigures(all []quantity.Figure) []quantity.Figure {
	known := slices.DeleteFunc(all, func(f quantity.Figure) bool { return slices.Contains(unknownOfNodes, f.Name) })
	return append(known, quantity.Figures(d.Verdict.Nodes)...)
}

func (d *Data) nodeMessages() headline {
	const name = "Messages"
	nodes := d.Verdict.Nodes
	if nodes.Broadcasts == 0 {
		return unmeasured(name, "Nothing was broadcast.")
	}
	return headline{Name: name, Value: decimals(nodes.PerBroadcast, 1), Text: "Between nodes, for each broadcast" + byType(nodes) + "."}
}

// byType lists the counts of messages in brackets, the highest first.
func byType(nodes *fleet.NodeReport) string {
	if len(nodes.Types) == 0 {
		return ""
	}
	types := slices.SortedFunc(maps.Keys(nodes.Types), func(a, b string) int {
		return cmp.Or(cmp.Compare(nodes.Types[b], nodes.Types[a]), cmp.Compare(a, b))
	})
	count := func(kind string) string { return quantity.Number(nodes.Types[kind]) + " " + quantity.Plain(kind) }
	return " (in all " + quantity.Join(types, ", ", count) + ")"
}

// nodeSummary has the figures that each verdict on nodes tells, whatever its file expects, and its notes.
func nodeSummary(v *scenario.Verdict) []string {
	nodes := v.Nodes
	if nodes == nil || nodes.Broadcasts == 0 {
		return nil
	}
	list := []string{fmt.Sprintf("%s, with %s messages between nodes for each%s.",
		quantity.Count(nodes.Broadcasts, "broadcast"), decimals(nodes.PerBroadcast, 1), byType(nodes))}
	if f := &v.Figures; f.LatencyP50 >= 0 {
		list = append(list, fmt.Sprintf("Of the values that reached all nodes, half did so within %s, and 95 %% within %s.",
			quantity.Millis(f.LatencyP50), quantity.Millis(f.LatencyP95)))
	}
	return append(list, nodeNotes(v)...)
}

// nodeNotes are the problems that no line of the verdict has.
func nodeNotes(v *scenario.Verdict) (list []string) {
	if v.Nodes == nil {
		return nil
	}
	for _, p := range maelstrom.Grouped(v.Nodes.Problems) {
		if !p.Fails && p.Kind != maelstrom.KindInvented {
			list = append(list, "Note: "+p.Text+".")
		}
	}
	if v.Nodes.SlowMachine {
		list = append(list, fmt.Sprintf("Note: the machine was too slow for this run: it held the lab up for %s of %s. "+
			"That lengthens times and adds retries, so a correct node can fail. Close other programs, and run it again. "+
			"If this note stays, the nodes' own messages may be the load.", quantity.Millis(v.Nodes.StalledMS), quantity.Millis(v.Nodes.ElapsedMS)))
	}
	return list
}

// nodeLines say which nodes two runs had.
func nodeLines(a, b *fleet.NodeReport) []line {
	if a == nil && b == nil {
		return nil
	}
	none := &fleet.NodeReport{Command: "–", Topology: "–"}
	a = cmp.Or(a, none)
	b = cmp.Or(b, none)
	return []line{
		{Name: "node", A: quantity.Plain(a.Command), B: quantity.Plain(b.Command)},
		{Name: "topology", A: a.Topology, B: b.Topology},
	}
}

// tracebacks are the standard error of the nodes whose end the verdict quotes.
func tracebacks(v *scenario.Verdict) (lines []string) {
	if v.Nodes == nil {
		return nil
	}
	for _, p := range v.Nodes.Problems {
		if slices.ContainsFunc(v.Expectations, func(o scenario.Outcome) bool { return strings.Contains(o.Got, p.Text) }) {
			lines = append(lines, maelstrom.Traceback(p)...)
		}
	}
	return lines
}
