package cli

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"hearsay/internal/tracelabel"
	"hearsay/lab/internal/control"
	"hearsay/lab/internal/fleet"
	"hearsay/lab/internal/kit/otlp"
	"hearsay/lab/internal/view/news"
	"hearsay/lab/internal/watch"
)

const (
	// answerWithin is how long the welcome waits for one peer's answer, or for a message's spans.
	answerWithin = 10 * time.Second
	// nextPeerWithin is how long compose may take to start the next peer on a busy machine.
	nextPeerWithin = 20 * time.Second

	openMeshWarning = "warning: this mesh has no key, so every container on its network can read " +
		"and publish messages. To add a key, follow peer/deploy/keyed.yaml"
)

var (
	containerID = regexp.MustCompile(`^[0-9a-f]{12}$`)
	replicaName = regexp.MustCompile(`^peer-[0-9]+$`)
)

// welcome waits until the mesh has formed, and then shows the user where to begin.
func (c *upCmd) welcome(ctx context.Context, l *lab, con *console) {
	if c.Node != nil {
		return
	}
	if c.Stack != "" {
		l.Watch.Welcome(func(w *watch.Welcome) { w.KillPrefix = killPrefix(c.Stack) })
	}
	if c.Engine == "compose" && l.meshIsOpen(ctx) {
		con.said(openMeshWarning)
	}
	if l.awaitMesh(ctx, c.quietFor) != nil {
		return
	}
	l.Watch.Formed()
	page := cmp.Or(c.Jaeger, l.traces.URL())
	trace := ""
	if page != "" && !c.JSON { // Otherwise the log could not show the trace's address.
		trace = l.Watch.TraceFormation(ctx)
	}
	victim, _ := news.Victim(l.Watch.State()) // Without a victim, the number is zero.
	l.Watch.Welcome(func(w *watch.Welcome) {
		w.Formed = trace
		w.Victim = victim.Number
	})
	formed := control.TraceURL(page, trace)
	text := ""
	if c.Hello || c.Stack != "" {
		text = c.firstSteps(ctx, l, page, formed)
	} else if formed != "" {
		text = "How the mesh formed: " + formed
	}
	if text != "" && ctx.Err() == nil {
		con.said(text)
	}
	if c.greets(con) {
		l.greet(ctx, con)
	}
}

// meshIsOpen waits until a peer answers, and reports whether that peer has no key.
func (l *lab) meshIsOpen(ctx context.Context) bool {
	for (fleet.WallClock{}).Sleep(ctx, logEvery) == nil {
		for _, p := range l.Fleet.Peers() {
			asking, cancel := context.WithTimeout(ctx, answerWithin)
			status, err := l.Fleet.Status(asking, p.Number)
			cancel()
			if err == nil {
				return len(status.Keys) == 0
			}
		}
	}
	return false
}

// quietFor returns how long a mesh of that size must stay unchanged to count as formed. Compose
// does not tell the lab its scale, so the lab waits longer while it has fewer peers than usual.
func (c *upCmd) quietFor(peers int) time.Duration {
	switch {
	case !c.attaches():
		return settleFor
	case peers < c.Peers:
		return nextPeerWithin
	}
	return restFor + settleFor
}

// awaitMesh waits until an unchanged number of peers, at least two, has been one mesh for the time
// that quietFor returns. It then waits a little for the broadcast tree.
func (l *lab) awaitMesh(ctx context.Context, quietFor func(peers int) time.Duration) error {
	peers := 0
	changed := time.Now()
	err := l.Watch.Until(ctx, func(m *watch.Model) bool {
		f := m.Figures()
		if !f.Meshed || f.Peers < 2 || f.Peers != peers {
			peers = f.Peers
			changed = time.Now()
		}
		return time.Since(changed) >= quietFor(peers)
	})
	if err != nil {
		return err
	}
	forming, cancel := context.WithTimeout(ctx, treeWithin)
	defer cancel()
	// Without a tree a message still arrives, with some duplicates.
	_ = l.Watch.Until(forming, func(m *watch.Model) bool { return hasTree(m.Topology()) })
	return ctx.Err()
}

// firstSteps returns the block that ends the log of a compose stack. It first sends the lab's
// message, if that is turned on.
func (c *upCmd) firstSteps(ctx context.Context, l *lab, page, formed string) string {
	lines := []string{"The mesh is ready."}
	add := func(label, text string) { lines = append(lines, fmt.Sprintf("  %-16s %s", label+":", text)) }
	add("How it formed", cmp.Or(formed, "no trace: the lab started after the peers, or gets no spans from them"))
	if c.Hello {
		add("A message", l.sayHello(ctx, page))
	}
	if c.Stack != "" {
		send := "docker compose exec peer /peer send --title"
		if c.Jaeger != "" {
			send += " --jaeger " + c.Jaeger
		}
		add("Send your own", send+" hello")
		add("Kill a peer", killCommand(c.Stack, l.Watch.State()))
	}
	if c.offersSocket(l) {
		lines = append(lines, "This lab only watches. To break things from its page, give it the "+
			"Docker socket:", "  "+socketCommand, "In PowerShell:", "  "+socketPowerShell)
	}
	return strings.Join(lines, "\n")
}

// offersSocket reports whether the first steps end with the command that gives the lab the Docker
// socket. Any other reason why the lab only watches is a mistake, which the log names immediately.
func (c *upCmd) offersSocket(l *lab) bool {
	err := fleet.Watches(l.Fleet)
	return c.Stack != "" && err != nil && strings.HasSuffix(err.Error(), giveSocket)
}

// sayHello sends the hidden message. It returns the address of its trace, or why there is none.
func (l *lab) sayHello(ctx context.Context, page string) string {
	ctx, cancel := context.WithTimeout(ctx, answerWithin)
	defer cancel()
	state := l.Watch.State()
	post := helloPost()
	sent, err := fleet.Send(tracelabel.With(ctx, tracelabel.Person), l.Fleet, leafOf(state), post)
	if err != nil {
		return "not sent: " + err.Error()
	}
	trace, err := otlp.ParseTraceID(sent.TraceID)
	if err != nil {
		return "sent, but not traced: the peers' tracing is off, or at its limit"
	}
	l.Watch.Describe(sent.ID, &post)
	l.Watch.Welcome(func(w *watch.Welcome) { w.Greeting = sent.ID })
	// The address is right even if some spans arrive only after the timeout.
	store := l.Watch.Store()
	_ = l.Watch.Until(ctx, func(m *watch.Model) bool { return len(store.Spans(trace)) >= m.Running() })
	return cmp.Or(control.TraceURL(page, sent.TraceID), "trace "+sent.TraceID)
}

// leafOf returns a running peer with the fewest eager links, whose message takes several hops.
func leafOf(state *watch.State) (leaf int) {
	eager := map[int]int{}
	for _, l := range state.Links {
		if l.Eager {
			eager[l.From]++
			eager[l.To]++
		}
	}
	for _, p := range state.Peers {
		if p.Answers() == nil && !p.Visitor && (leaf == 0 || eager[p.Number] < eager[leaf]) {
			leaf = p.Number
		}
	}
	return leaf
}

// killCommand returns a command after which a peer opens a new link.
func killCommand(project string, state *watch.State) string {
	if victim, ok := news.Victim(state); ok {
		return killCommandFor(project, victim.Peer)
	}
	return "all peers are linked to each other, so start more to see a new link: --scale peer=6"
}

// killCommandFor returns the command that kills a peer's container. A peer whose reverse look-up
// has failed is named after its container's ID, and then the lab's numbers are not those of
// compose. A peer chooses its own name, and the user pastes this into a shell, so any other name
// is left out.
func killCommandFor(project string, p fleet.Peer) string {
	switch {
	case containerID.MatchString(p.Name):
		return "docker kill " + p.Name
	case replicaName.MatchString(p.Name):
		return "docker kill " + project + "-" + p.Name
	}
	return killPrefix(project) + strconv.Itoa(p.Number)
}

// killPrefix returns the command that kills a peer's container, up to the peer's number.
func killPrefix(project string) string { return "docker kill " + project + "-peer-" }
