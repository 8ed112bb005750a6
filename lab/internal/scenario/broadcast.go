package scenario

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"hearsay/lab/internal/fleet"
)

// broadcastKind is the name of a broadcastStep, both in scenario files and in Result.Marks.
const broadcastKind = "broadcast"

// broadcastStep switches all peers between flooding and Plumtree's broadcast tree.
type broadcastStep struct{ to fleet.Broadcast }

func readBroadcast(r *reader, n *yaml.Node, kind string) action {
	s := &broadcastStep{}
	r.value(n, kind, &s.to)
	return s
}

func (s *broadcastStep) String() string { return broadcastKind + " " + string(s.to) }
func (s *broadcastStep) check(*checker) {}

func (s *broadcastStep) do(ctx context.Context, r *run) error {
	b, ok := r.fleet.(fleet.Broadcaster)
	if !ok {
		return fleet.ErrOneBroadcast
	}
	return r.shake(ctx, broadcastKind, s.String(), func(context.Context) error {
		b.SetBroadcast(s.to)
		return nil
	})
}

// canBroadcast returns an error, as FILE:LINE: cause, if the fleet cannot run the scenario's broadcast steps.
func (s *Scenario) canBroadcast(f fleet.Fleet) error {
	_, can := f.(fleet.Broadcaster)
	i := slices.IndexFunc(s.Steps, func(st Step) bool { return st.Kind == broadcastKind })
	if can || i < 0 {
		return nil
	}
	return fmt.Errorf("%s:%d: %w", s.File, s.Steps[i].Line, fleet.ErrOneBroadcast)
}

// copiesClaim is a scenario's expectation on redundancy. It limits the average number of copies of each message that a
// peer receives while the peers use the given broadcast mode.
type copiesClaim struct {
	with        fleet.Broadcast
	least, most float64
}

func readCopies(r *reader, n *yaml.Node, kind string) claim {
	c := &copiesClaim{with: fleet.Plumtree, most: math.Inf(1)}
	had := r.mapping(n, kind, fields{"with": &c.with, "at-least": &c.least, "at-most": &c.most})
	const example = "write copies: {with: flood, at-least: 3}, or copies: {with: plumtree, at-most: 1.1}"
	switch {
	case n.Kind != yaml.MappingNode:
	case !had["at-least"] && !had["at-most"]:
		r.fail(n.Line, "copies has no limit", example)
	case c.least > c.most:
		r.fail(n.Line, "at-least is above at-most", example)
	}
	return c
}

func (c *copiesClaim) want() string {
	var limits []string
	if c.least > 0 {
		limits = append(limits, fmt.Sprintf("at least %g", c.least))
	}
	if !math.IsInf(c.most, 1) {
		limits = append(limits, fmt.Sprintf("at most %g", c.most))
	}
	return cmp.Or(strings.Join(limits, " and "), "any number") + " with " + string(c.with)
}

func (c *copiesClaim) check(k *checker) { k.spoken() }

func (c *copiesClaim) judge(res *Result) (string, bool) {
	var delivered, duplicates uint64
	for i := 1; i < len(res.Samples); i++ {
		from := &res.Samples[i-1]
		to := &res.Samples[i]
		if res.broadcastBetween(from.At, to.At) == c.with {
			delivered += to.Delivered - from.Delivered
			duplicates += to.Duplicates - from.Duplicates
		}
	}
	if delivered == 0 {
		return fmt.Sprintf("never measured: nothing was delivered with %s; send for a second or more after broadcast: %[1]s", c.with), false
	}
	copies := 1 + float64(duplicates)/float64(delivered)
	return fmt.Sprintf("%.2f", copies), c.least <= copies && copies <= c.most
}

// broadcastBetween returns the broadcast mode between two times of the run. It is empty if a step changed the mode in
// between.
func (res *Result) broadcastBetween(from, to time.Duration) fleet.Broadcast {
	b := cmp.Or(fleet.Broadcast(res.Scenario.Options[fleet.BroadcastFlag]), fleet.Plumtree)
	for _, m := range res.Marks {
		if m.Kind != broadcastKind || m.At >= to {
			continue
		}
		if m.At > from {
			return ""
		}
		b = fleet.Broadcast(strings.TrimPrefix(m.Text, broadcastKind+" "))
	}
	return b
}
