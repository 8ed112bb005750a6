package workload

import "hearsay/lab/internal/maelstrom/history"

// WhyNotShared returns a hint for the user: the likely reason that node n lacks data which another node has
// acknowledged, and how to fix that. what names the data, such as "element".
func WhyNotShared(h *history.History, n *history.Node, what string) string {
	switch {
	case h.Report.Messages == 0:
		return "no node has sent any message; send each " + what + " to the other nodes"
	case n.Run > 1:
		return n.Name + " has restarted with no memory; have it ask the other nodes for their state"
	case n.CutOff:
		return "a partition dropped messages to " + n.Name + "; send each " + what + " again until the other node acknowledges it"
	}
	return "check that each " + what + " is sent to all nodes, and that they store it"
}

// WhyForgotten returns a hint for the user: the likely reason that node n lacks data which it has acknowledged itself,
// and how to fix that. what names the data, such as "element".
func WhyForgotten(n *history.Node, what string) string {
	if n.Run > 1 {
		return n.Name + " has restarted with no memory; keep each " + what + " in a service or at another node before you answer"
	}
	return "store each " + what + " before you answer, and let no older state replace it"
}
