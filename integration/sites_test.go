package integration_test

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"hearsay/internal/nightly"
)

// The commands at the top of peer/deploy/sites.yaml:
//
//	shop-1, shop-2 ── bridge ── peer-1, peer-2
//	   └──────────── jaeger ───────────┘
func TestATraceCrossesTwoSites(t *testing.T) {
	nightly.Only(t)
	t.Parallel()
	project := "hearsay-compose-" + run + "-sites"
	c, compose := composeProject(t, project, "compose.yaml", "peer/deploy/sites.yaml", composeOverride(t))
	do := func(args ...string) string {
		t.Helper()
		return c.must(t, "docker", append(slices.Clone(compose), args...)...)
	}
	do("up", "--detach", "--no-build", "--scale", "peer=2", "--wait")
	awaitReplicas(t, project, 2) // so the shop's peers are not in that mesh
	j := jaeger{"http://" + strings.TrimSpace(do("port", "jaeger", "16686"))}

	do("exec", "--no-TTY", "peer", "/peer", "send", "--keep", "--topic", "prices/milk", "1.09")
	for _, index := range []string{"1", "2"} {
		eventually(t, patience, "the price at each peer of the shop", func() error {
			out, err := c.run(t.Context(), "docker", append(slices.Clone(compose), "exec", "--no-TTY", "--index", index, "shop", "/peer", "get", "prices/milk")...)
			if err == nil && !strings.Contains(out, "1.09") {
				err = fmt.Errorf("it has %q", out)
			}
			return err
		})
	}

	for _, way := range []struct{ from, topic, to string }{{"shop", "sales/milk", "peer"}, {"peer", "prices/changed", "shop"}} {
		out := do("exec", "--no-TTY", "--index", "1", way.from, "/peer", "send", "--topic", way.topic, "2")
		ids := regexp.MustCompile(`\b[0-9a-f]{32}\b`).FindAllString(out, -1)
		if len(ids) == 0 {
			t.Fatalf("peer send names no trace: %q", out)
		}
		eventually(t, patience, "the trace of "+way.topic+" in Jaeger", func() error {
			trace, err := j.trace(ids[len(ids)-1])
			if err != nil {
				return err
			}
			if err := descendFrom(trace, way.from+"-1", way.from+"-2", way.to+"-1", way.to+"-2"); err != nil {
				return fmt.Errorf("%w in %v", err, trace)
			}
			t.Log(trace)
			return nil
		})
	}
	awaitLogLine(t, func() string { return do("logs", "peer") }, "[shops/7/sales/milk]: 2")
}

// descendFrom says why a trace is not one tree that has its root at a publisher, and spans at each of the other services.
func descendFrom(t Trace, publisher string, services ...string) error {
	roots := slices.DeleteFunc(slices.Clone(t.Spans), func(s Span) bool {
		return slices.ContainsFunc(t.Spans, func(parent Span) bool { return parent.SpanID == s.parent() })
	})
	if len(roots) != 1 || roots[0].Service != publisher {
		return errors.New("there is not one root at " + publisher)
	}
	for _, service := range services {
		if !slices.ContainsFunc(t.Spans, func(s Span) bool { return s.Service == service }) {
			return errors.New("there is no span of " + service)
		}
	}
	return nil
}
