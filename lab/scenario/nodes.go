package scenario

import (
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"hearsay/lab/fleet"
	"hearsay/lab/internal/maelstrom"
	"hearsay/lab/quantity"
	"hearsay/lab/watch"
)

// This file has what differs for a user's own nodes, which speak Maelstrom's protocol.

const (
	topologyKey  = "topology"
	inventedKind = "invented"
	refusedKind  = "refused"
	messagesKind = "messages"
)

var (
	// nodeClaims are the expectations that only nodes have, and sharedClaims those that peers have too.
	nodeClaims   = []string{inventedKind, refusedKind, messagesKind}
	sharedClaims = []string{"lost", "unexpected", "reliability", "delivered", "latency", "traced"}
)

type nodeFleet interface {
	Report() fleet.NodeReport
	Broken() bool
	ReadAll(context.Context) error
}

// isForNodes reports whether a file names a topology.
func isForNodes(root *yaml.Node) bool {
	for i := 0; i < len(root.Content); i += 2 {
		if root.Content[i].Value == topologyKey {
			return true
		}
	}
	return false
}

// leastPeers is 1 in a file for nodes: a single node can lose a value too.
func (r *reader) leastPeers() int {
	if r.nodes {
		return 1
	}
	return 2
}

// forPeers says why only nodes can run the scenario, as FILE:LINE: what; remedy.
func (s *Scenario) forPeers() error {
	const remedy = "is for nodes of your own; name their command, as in --node 'python3 node.py'"
	if s.Topology != "" {
		return fmt.Errorf("%s:1: a scenario with a topology %s", s.File, remedy)
	}
	for _, e := range s.Expect {
		if slices.Contains(nodeClaims, e.Kind) {
			return fmt.Errorf("%s:%d: %s %s", s.File, e.Line, e.Kind, remedy)
		}
	}
	return nil
}

// forNodes says why nodes cannot run the scenario.
func (s *Scenario) forNodes() error {
	for _, e := range s.Expect {
		if !slices.Contains(nodeClaims, e.Kind) && !slices.Contains(sharedClaims, e.Kind) {
			return fleet.Cannot("%s:%d: %s means nothing for nodes, which keep a set of values; expect lost, invented, refused, messages, latency, delivered, reliability or traced",
				s.File, e.Line, e.Kind)
		}
	}
	return nil
}

// readNodes waits for the last broadcasts, and has the model know what each node lists then.
func (r *run) readNodes(ctx context.Context) {
	if r.nodes == nil {
		return
	}
	// Both fail only if the run is interrupted, which the verdict says.
	_, _ = r.until(ctx, maxFor, func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.queued == 0
	})
	_ = r.nodes.ReadAll(ctx)
}

// nodesBroken reports whether a node has broken the protocol. The run has then failed, and waits for nothing more.
func (r *run) nodesBroken() bool { return r.nodes != nil && r.nodes.Broken() }

func (r *run) peerName(number int) string {
	if r.nodes != nil {
		return maelstrom.Name(number)
	}
	return fmt.Sprintf("peer-%d", number)
}

// peerWords is peerName within a sentence.
func (r *run) peerWords(number int) string {
	return strings.Replace(r.peerName(number), "-", " ", 1)
}

// messageName is what a sentence calls a message. Nodes know it only by its value.
func (res *Result) messageName(number int) string {
	if res.Verdict.Nodes != nil {
		return strconv.Itoa(maelstrom.Value(number))
	}
	return fmt.Sprintf("message %d", number)
}

// lackingAtNodes is Result.lacking with the value and the reason.
func (r *run) lackingAtNodes(res *Result, f *watch.Fate) {
	unlisted := f.Missing
	defer func() { res.unlisted += unlisted }()
	if f.Missing == 0 || len(res.Wrong) >= maxWrong && res.first["lost"] != "" {
		return
	}
	account, err := r.watch.Explain(f.ID)
	if err != nil {
		return
	}
	for _, x := range account.Missing {
		if slices.Contains(f.Lacking, x.Name) {
			res.wrong("lost", fmt.Sprintf("%s lacks %s, given to %s: %s", x.Name, account.Text, account.Name, x.Why))
			unlisted--
		}
	}
}

// judgeNodes adds what the nodes did against the protocol. That fails a run, whatever its file expects.
func (v *Verdict) judgeNodes(report fleet.NodeReport) {
	v.Nodes = &report
	for _, p := range maelstrom.Grouped(report.Problems) {
		if p.Fails && !slices.ContainsFunc(v.Expectations, func(o Outcome) bool { return sameCause(o.Got, p, report) }) {
			v.Expectations = append(v.Expectations, Outcome{Name: "protocol", Want: "no violation", Got: p.Text})
			v.OK = false
		}
	}
}

// sameCause reports whether the text of a failed step already has a problem of this kind.
func sameCause(text string, p fleet.NodeProblem, report fleet.NodeReport) bool {
	return slices.ContainsFunc(report.Problems, func(other fleet.NodeProblem) bool {
		return other.Kind == p.Kind && strings.HasSuffix(text, other.Text)
	})
}

// firstOf is the first sentence about a count, or empty.
func (res *Result) firstOf(kind string) string {
	if kind == inventedKind {
		return res.first["unexpected"]
	}
	return res.first[kind]
}

// withInvented adds that no value is invented, unless the file has a limit for that.
func withInvented(expect []Expectation) []Expectation {
	if slices.ContainsFunc(expect, func(e Expectation) bool { return e.Kind == inventedKind || e.Kind == "unexpected" }) {
		return expect
	}
	return append(slices.Clip(expect), Expectation{Kind: inventedKind, claim: &countClaim{kind: inventedKind}})
}

// messagesClaim is about how many messages the nodes send each other for each broadcast.
type messagesClaim struct{ most float64 }

func readMessages(r *reader, n *yaml.Node, kind string) claim {
	c := &messagesClaim{}
	r.needs(n, kind, "per-broadcast", "{per-broadcast: 20}", fields{"per-broadcast": &c.most})
	return c
}

func (c *messagesClaim) want() string     { return fmt.Sprintf("at most %g per broadcast", c.most) }
func (c *messagesClaim) check(k *checker) { k.spoken() }

func (c *messagesClaim) judge(res *Result) (string, bool) {
	nodes := res.Verdict.Nodes
	if nodes.Broadcasts == 0 {
		return "never measured: nothing was broadcast", false
	}
	each := math.Ceil(100*float64(nodes.Messages)/float64(nodes.Broadcasts)) / 100 // rounded down, a failure could read as the limit
	got := fmt.Sprintf("%g (%d for %s)", each, nodes.Messages, quantity.Count(nodes.Broadcasts, "broadcast"))
	return got, nodes.PerBroadcast <= c.most
}
