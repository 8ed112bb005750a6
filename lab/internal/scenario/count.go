package scenario

import (
	"fmt"
	"slices"

	"go.yaml.in/yaml/v3"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/watch"
)

// countClaim is a scenario's expectation on a count of failed deliveries, such as `lost: 0`. kind names the count.
type countClaim struct {
	kind  string
	least int
	most  int // noLimit if only least was given
}

const noLimit = -1

// readCount parses the limits of a count from YAML. A plain number is an upper limit. A mapping has at-least, at-most,
// or both.
func readCount(r *reader, n *yaml.Node, kind string) claim {
	c := &countClaim{kind: kind}
	most := whole{&c.most, 0, maxDeliveries}
	if n.Kind != yaml.MappingNode {
		r.value(n, kind, most)
		return c
	}
	c.most = noLimit
	r.mapping(n, kind, fields{"at-least": whole{&c.least, 0, maxDeliveries}, "at-most": most})
	switch {
	case len(n.Content) == 0:
		r.fail(n.Line, kind+" has no limit", "write %s: 0, or %[1]s: {at-least: 1}", kind)
	case c.most != noLimit && c.least > c.most:
		r.fail(n.Line, fmt.Sprintf("%s cannot be at least %d and at most %d", kind, c.least, c.most), "swap them, or remove one of them")
	}
	return c
}

func (c *countClaim) want() string {
	switch {
	case c.most == noLimit:
		return fmt.Sprintf("at least %d", c.least)
	case c.least == c.most:
		return fmt.Sprint(c.most)
	case c.least == 0:
		return fmt.Sprintf("at most %d", c.most)
	}
	return fmt.Sprintf("%d to %d", c.least, c.most)
}

func (c *countClaim) check(k *checker) { k.spoken() }

func (c *countClaim) count(res *Result) int {
	f := &res.Verdict.Figures
	counts := map[string]int{
		"lost": f.Lost, "expired": f.Expired, "duplicated": f.Duplicated, "out-of-order": f.OutOfOrder, "unexpected": f.Unexpected,
	}
	if nodes := res.Verdict.Nodes; nodes != nil {
		counts[inventedKind] = nodes.Invented
		counts[refusedKind] = nodes.Refused
		counts[wrongKind] = nodes.Wrong
	}
	return counts[c.kind]
}

func (c *countClaim) tooMany(res *Result) bool { return c.most != noLimit && c.count(res) > c.most }

func (c *countClaim) judge(res *Result) (string, bool) {
	f := &res.Verdict.Figures
	n := c.count(res)
	tooMany := c.tooMany(res)
	got := fmt.Sprint(n)
	if first := res.firstOf(c.kind); tooMany && first != "" {
		got += ": " + first
	}
	if c.kind == "lost" {
		got += butExpired(f.Expired)
	}
	// The expectation must not pass vacuously. It fails if the lab missed events, or if no delivery was expected at
	// all.
	eventsOnly := c.kind == "lost" || c.kind == "expired"
	owed := slices.ContainsFunc(res.Messages, func(m watch.Fate) bool {
		return m.Owed > 0 && (!m.Transient || !eventsOnly) || c.kind == "expired" && m.Expired > 0
	})
	if nodes := res.Verdict.Nodes; nodes != nil {
		if undecided := earliest(nodes.Problems, isUndecided); undecided != nil && c.kind == wrongKind && !tooMany {
			return "undecided: " + undecided.Text, false
		}
		// Even a single Maelstrom node can lose a value, because the node that accepts a broadcast must keep it too.
		owed = owed || c.kind != "lost" || nodes.Broadcasts > nodes.Refused+f.NeverRead
	}
	switch {
	case res.Untold > 0:
		return got + butUntold(res), false
	case !owed:
		return got + ", but no delivery was expected at any peer", false
	}
	return got, n >= c.least && !tooMany
}

// butExpired returns a suffix for an outcome that excludes n expired deliveries.
func butExpired(n int) string {
	if n == 0 {
		return ""
	}
	return " (not counting " + quantity.Count(n, "delivery") + " that expired)"
}

func butUntold(res *Result) string {
	return fmt.Sprintf(", but peers could not report %d events", res.Untold)
}

// reliabilityClaim limits the share of expected deliveries to running peers that were made.
type reliabilityClaim struct{ least, most quantity.Share }

func readReliability(r *reader, n *yaml.Node, kind string) claim {
	c := &reliabilityClaim{most: 1}
	if n.Kind != yaml.MappingNode {
		r.fail(n.Line, kind+" needs at-least or at-most", "write %s: {at-least: 99%%}", kind)
		return c
	}
	r.mapping(n, kind, fields{"at-least": &c.least, "at-most": &c.most})
	switch {
	case len(n.Content) == 0:
		r.fail(n.Line, kind+" has no limit", "write %s: {at-least: 99%%}", kind)
	case c.least > c.most:
		r.fail(n.Line, fmt.Sprintf("%s cannot be at least %v and at most %v", kind, c.least, c.most), "swap them, or remove one of them")
	}
	return c
}

func (c *reliabilityClaim) want() string {
	switch {
	case c.most == 1:
		return "at least " + c.least.String()
	case c.least == 0:
		return "at most " + c.most.String()
	}
	return c.least.String() + " to " + c.most.String()
}

func (c *reliabilityClaim) check(k *checker) { k.spoken() }

func (c *reliabilityClaim) judge(res *Result) (string, bool) {
	share := res.Verdict.Figures.Reliable
	switch {
	case share < 0:
		return "never measured: no message had an expected recipient", false
	case res.Untold > 0:
		return quantity.Percent(share) + butUntold(res), false
	}
	return quantity.Percent(share), share >= float64(c.least) && share <= float64(c.most)
}
