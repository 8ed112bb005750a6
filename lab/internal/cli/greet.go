package cli

import (
	"context"
	"slices"
	"strings"
	"time"

	"hearsay/lab/internal/control"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/watch"
)

const (
	// greeting is the one message that a lab sends by itself, so that its page does not open empty.
	greeting = "hello from the lab"
	// settleFor is how long the greeting waits once the mesh has formed. Until the next beacon, at most two seconds later,
	// peers change their parents, and a message would arrive with duplicates.
	settleFor = 2500 * time.Millisecond
	// treeWithin is how much longer the greeting waits for the broadcast tree.
	treeWithin = 5 * time.Second
	// maxGreetingPath is the most peers for which the terminal shows the greeting's path. It takes a line for each.
	maxGreetingPath = 12
)

// greets reports whether the lab sends its greeting. A script must see no message but its own, and so must peers and nodes
// that belong to the user.
func (c *upCmd) greets(con *console) bool {
	return con.person && !c.attaches() && c.Node == nil && c.Peers > 1
}

// greet sends the greeting, and prints its path. It sends nothing once the user has sent a message
// or injected a fault.
func (l *lab) greet(ctx context.Context, con *console) {
	if state := l.Watch.State(); ctx.Err() != nil || !untouched(state) {
		return
	}
	sent, err := l.server.Send(ctx, control.SendRequest{Text: greeting, Title: true, NoWait: true})
	if err == nil {
		l.Watch.Welcome(func(w *watch.Welcome) { w.Greeting = sent.ID })
		l.server.Fared(ctx, greeting, sent)
	}
	if ctx.Err() != nil {
		return
	}
	if err != nil {
		con.said(err.Error())
		return
	}
	con.said(withTraceLink(sent))
	if sent.Account != nil && len(sent.Account.Tree) <= maxGreetingPath {
		con.print(pathOf(sent.Account))
	}
	if con.inBackground() {
		con.said("Send your own message with `" + programName + " send TEXT`.")
		return
	}
	con.said("Type a line to send your own message.")
}

// hasTree reports whether the eager links are just enough to connect the peers, and each carries messages both ways.
func hasTree(s *watch.State) bool {
	eager := slices.DeleteFunc(slices.Clone(s.Links), func(l watch.Link) bool { return !l.Eager })
	oneWay := slices.ContainsFunc(eager, func(l watch.Link) bool { return !l.Push[0] || !l.Push[1] })
	return len(eager) == s.Figures.Peers-1 && !oneWay
}

// untouched reports whether nothing has happened to the mesh since its peers started.
func untouched(s *watch.State) bool {
	return len(s.Messages) == 0 && !slices.ContainsFunc(s.Faults, func(f watch.Fault) bool { return f.Kind != fleet.Start })
}

// pathOf returns the tree of deliveries that `lab explain` prints, indented to stand beneath the text of a log line.
func pathOf(a *watch.Account) string {
	const indent = "         "
	lines := strings.Split(a.String(), "\n")
	return indent + strings.Join(lines[1:1+len(a.Tree)], "\n"+indent)
}
