package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"regexp"
	"strings"
	"testing"

	collector "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	"google.golang.org/grpc"

	"hearsay/peer/api"
)

// spanLines is a collector that notes each span on a line: name, ID, parent, error and attributes.
type spanLines struct {
	collector.UnimplementedTraceServiceServer
	syncBuffer
}

func (l *spanLines) Export(_ context.Context, r *collector.ExportTraceServiceRequest) (*collector.ExportTraceServiceResponse, error) {
	for _, resource := range r.ResourceSpans {
		for _, scope := range resource.ScopeSpans {
			for _, span := range scope.Spans {
				line := fmt.Sprintf("%s %x-%x of %x [%s]", span.Name, span.TraceId, span.SpanId, span.ParentSpanId, span.Status.GetMessage())
				for _, a := range span.Attributes {
					_, value, _ := strings.Cut(a.Value.String(), ":")
					line += " " + a.Key + "=" + strings.Trim(value, ` "`)
				}
				_, _ = fmt.Fprintln(l, line) // a buffer does not fail
			}
		}
	}
	return &collector.ExportTraceServiceResponse{}, nil
}

// await returns the first group of the pattern, once a span matches.
func (l *spanLines) await(t *testing.T, pattern string) (group string) {
	t.Helper()
	defer func() {
		if t.Failed() {
			t.Log(l.String())
		}
	}()
	until(t, patience, pattern, func() bool {
		found := regexp.MustCompile("(?m)^" + pattern + "()").FindStringSubmatch(l.String())
		if found != nil {
			group = found[1]
		}
		return found != nil
	})
	return group
}

// collectSpans returns the variables that send spans to the result.
func collectSpans(t *testing.T) (*spanLines, []string) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	spans := &spanLines{}
	server := grpc.NewServer()
	collector.RegisterTraceServiceServer(server, spans)
	go func() { _ = server.Serve(l) }()
	t.Cleanup(server.Stop)
	return spans, []string{"OTEL_EXPORTER_OTLP_TRACES_ENDPOINT=http://" + l.Addr().String(), "OTEL_BSP_SCHEDULE_DELAY=10"}
}

func TestATraceGoesOnIntoEachAttemptAndItsMessages(t *testing.T) {
	t.Parallel()
	spans, traced := collectSpans(t)
	sh := newShell(t)
	sh.with(traced...).startPeer("ann")
	printer := sh.listen("orders/#", "--json", "--count", "1")
	untraced := sh.with("TRACEPARENT=inherited", "TRACESTATE=a=b").listen("orders/#", "--count", "1", "--exec", `echo "$TRACEPARENT$TRACESTATE"`)
	sh.with(traced...).with("PEER="+printer.cmd.Path).listen("orders/#", "--exec", `"$PEER" send --topic log tried; exit $((3 * (2 - HEARSAY_ATTEMPT)))`)
	sh.with(traced...).listen("orders/#", "--exec", "sleep 600", "--exec-timeout", "50ms", "--max-attempts", "1", "--dead-letter", "dead")
	sh.send("--topic", "orders/17", "--header", "a=b", "--keep", "paid")

	var m api.Message
	printer.wait()
	must(t, json.Unmarshal([]byte(printer.out.String()), &m))
	root := spans.await(t, `publish mesh `+m.TraceID+`-(\w+) of  .*body.size=4 hearsay.kept=true hearsay.links`)
	if want := "00-" + m.TraceID + "-" + root + "-01"; m.Traceparent != want {
		t.Errorf("the message has the traceparent %q, want %q", m.Traceparent, want)
	}
	untraced.wantOutput(m.Traceparent + "\n")
	for _, attempt := range []string{
		`\[exit status 3\] .*attempt=1 hearsay.outcome=failed process.exit.code=3 error.type=failed$`,
		`\[\] .*attempt=2 hearsay.outcome=succeeded process.exit.code=0$`,
	} {
		span := spans.await(t, `exec mesh `+m.TraceID+`-(\w+) of `+root+` `+attempt)
		spans.await(t, `publish mesh `+m.TraceID+`-\w+ of `+span+` .*destination.name=log .*body.size=5 hearsay.links`)
	}
	spans.await(t, `exec mesh .* of `+root+` \[it ran longer .*outcome=timeout hearsay.given_up=true`)
	spans.await(t, `publish mesh .* of `+root+` .*destination.name=dead`)
}

func TestASpanSaysThatItsValueCameTooLate(t *testing.T) {
	t.Parallel()
	spans, traced := collectSpans(t)
	first, second := newShell(t).with(traced...), newShell(t).with(traced...)
	a, b := freeAddr(t), freeAddr(t)
	first.startPeer("ann", "--listen", a, "--history")
	second.startPeer("bob", "--listen", b, "--history")
	loser := strings.Fields(first.want("id ", "send", "--topic", "price", "--keep", "1"))[1]
	winner := strings.Fields(second.want("id ", "send", "--topic", "price", "--keep", "2"))[1]
	newShell(t).startPeer("bridge", "--join", a, "--join", b)
	spans.await(t, `process mesh .*message.id=`+loser+` .*hearsay.kept=true hearsay.replaced=true hearsay.replaced_by=`+winner+` `)
	spans.await(t, `process mesh .*message.id=`+winner+` .*hearsay.kept=true hearsay.links`)
}
