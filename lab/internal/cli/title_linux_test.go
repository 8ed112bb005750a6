package cli

import (
	"bytes"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
	"hearsay/lab/internal/control"
	"hearsay/lab/internal/kit/otlp"
)

// rootsOf returns the names of the spans that have no parent, and how many spans have the tag.
func rootsOf(all []*tracepb.ResourceSpans, payload string) (roots []string, tagged int) {
	for _, rs := range all {
		for _, s := range rs.ScopeSpans[0].Spans {
			if len(s.ParentSpanId) == 0 {
				roots = append(roots, s.Name)
			}
			for _, kv := range s.Attributes {
				if kv.Key == "hearsay.payload" && kv.Value.GetStringValue() == payload {
					tagged++
				}
			}
		}
	}
	return roots, tagged
}

// startForTitles starts a lab of three peers, and a collector to which it forwards their spans.
func startForTitles(t *testing.T, engine string) (*lab, *otlp.Store) {
	t.Helper()
	theirs := otlp.NewStore()
	collector, err := otlp.Listen(otlp.Config{Store: theirs})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(collector.Close)
	t.Setenv("OTEL_EXPORTER_OTLP_ENDPOINT", collector.Endpoint())
	t.Setenv("PEER_TRACE_PAYLOADS", "")
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	c := &upCmd{Peers: 3, Engine: engine, Listen: netip.MustParseAddr("127.0.0.1")}
	l, err := c.start(t.Context(), newConsole(streams{}, false))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(l.close)
	if err := l.awaitMesh(t.Context(), func(int) time.Duration { return time.Second }); err != nil {
		t.Fatal(err)
	}
	return l, theirs
}

func TestTitlesSayWhoSentAMessageAndNoPayloadIsForwarded(t *testing.T) {
	nightly.Long(t)
	if apart(t) {
		return
	}
	for _, engine := range []string{"sim", "local"} {
		t.Run(engine, func(t *testing.T) {
			l, theirs := startForTitles(t, engine)
			for _, test := range []struct {
				request          control.SendRequest
				title, forwarded string
			}{
				{control.SendRequest{Text: "secret 1", Title: true}, `send "secret 1"`, "publish mesh"},
				{control.SendRequest{Text: "secret 2", Topic: "a", Keep: true, Title: true}, `send "secret 2"`, "publish mesh"},
				{control.SendRequest{Text: "secret 3", Transient: true, Title: true}, `send "secret 3"`, "publish mesh"},
				{control.SendRequest{Text: "@secret 4"}, "publish mesh", "publish mesh"},
				{control.SendRequest{Text: "secret 5", Background: true}, "background traffic", "background traffic"},
			} {
				sent, err := l.server.Send(t.Context(), test.request)
				if err != nil || !sent.OK {
					t.Fatalf("%+v was sent as %+v (%v)", test.request, sent, err)
				}
				trace, _ := otlp.ParseTraceID(sent.TraceID)
				testkit.Succeeds(t, 20*time.Second, "the trace of "+test.request.Text, func() error {
					ours, tagged := rootsOf(l.Watch.Store().Spans(trace), test.request.Text)
					forwarded, _ := rootsOf(theirs.Spans(trace), "")
					account, _ := l.Watch.Explain(sent.ID)
					if !slices.Equal(ours, []string{test.title}) || !slices.Equal(forwarded, []string{test.forwarded}) {
						return fmt.Errorf("its root is %q, and at the collector %q", ours, forwarded)
					}
					if tagged < 3 || !account.Traced || len(account.Tree) != 3 {
						return fmt.Errorf("%d spans have the tag, and the lab explains it as %s", tagged, account)
					}
					return nil
				})
			}
			var all bytes.Buffer
			if err := theirs.Encoded().WriteJSON(&all); err != nil || strings.Contains(all.String(), "secret") {
				t.Errorf("the collector has a payload (%v): %s", err, &all)
			}
		})
	}
}
