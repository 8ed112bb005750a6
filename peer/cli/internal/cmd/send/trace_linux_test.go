package send

import (
	"strings"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

const callersTraceID = "0123456789abcdef0123456789abcdef"

func TestSendSaysWhenItsMessageIsNotSampled(t *testing.T) {
	t.Parallel()
	spans, traced := clitest.CollectSpans(t)
	sh := clitest.NewShell(t)
	sh.With(traced...).With("PEER_TRACE_LIMIT=0.0001").StartPeer("ann")
	send := func(sh clitest.Shell, args ...string) (trace, errs string) {
		j := sh.Start(append([]string{"send", "hello"}, args...)...)
		if code := j.Wait(); code != exit.OK {
			t.Fatalf("exit %d: %s", code, j.Errs.String())
		}
		return strings.Fields(j.Out.String())[3], j.Errs.String()
	}
	if _, code := sh.Pipe(strings.Repeat("load\n", 1200), "send", "--lines"); code != exit.OK {
		t.Fatalf("exit %d", code)
	}
	trace, errs := send(sh)
	if strings.Contains(errs, "sampled") {
		t.Errorf("after other traffic it says %q", errs)
	}
	spans.Await(t, "publish mesh "+trace)
	if trace, errs := send(sh.With("TRACEPARENT=00-" + callersTraceID + "-00000000000000c7-00")); trace != callersTraceID || !strings.Contains(errs, "the sampler has not") {
		t.Errorf("beneath a parent that is not sampled it has the trace %s, and says %q", trace, errs)
	}

	plain := clitest.NewShell(t)
	plain.StartPeer("bob")
	if _, errs := send(plain); strings.Contains(errs, "sampled") {
		t.Errorf("without a collector it says %q", errs)
	}
	if _, errs := send(plain, "--jaeger", "http://127.0.0.1:16686"); !strings.Contains(errs, "exports no traces") {
		t.Errorf("without a collector, and with --jaeger, it says %q", errs)
	}
}

func TestAHandlerGetsTheSendersContextAndItsFailureNamesTheTrace(t *testing.T) {
	t.Parallel()
	_, traced := clitest.CollectSpans(t)
	sh := clitest.NewShell(t)
	sh.With(traced...).StartPeer("ann")
	const show = `echo "$TRACESTATE $BAGGAGE"`
	failing := sh.Listen("orders/#", "--count", "1", "--max-attempts", "1", "--dead-letter", "dead", "--exec", show+"; exit 3")
	letters := sh.Listen("dead", "--count", "1", "--exec", show)
	sh.With("TRACEPARENT=00-"+callersTraceID+"-00000000000000c7-01", "TRACESTATE=v=1", "BAGGAGE=shop=7").Send("--topic", "orders/17", "paid")
	letters.WantOutput("v=1 shop=7\n")
	failing.Wait()
	if out, errs := failing.Out.String(), failing.Errs.String(); out != "v=1 shop=7\n" || !strings.Contains(errs, "trace_id="+callersTraceID) {
		t.Errorf("the command printed %q, and the log is %q", out, errs)
	}
}

func TestOnlyAMessageWithTitleGetsASpanAboveItsPublication(t *testing.T) {
	t.Parallel()
	spans, traced := clitest.CollectSpans(t)
	sh := clitest.NewShell(t)
	sh.With(traced...).With("PEER_TRACE_PAYLOADS=true").StartPeer("ann")

	sh.Send("--title", "--topic", "orders/17", "two", "milk")
	title := spans.Await(t, `send "two milk" \w+-(\w+) of  `)
	spans.Await(t, `publish mesh \S+ of `+title+` .*hearsay.sent_by=person .*hearsay.payload=two milk$`)
	sh.Send("plain")
	spans.Await(t, `publish mesh \S+ of  .*hearsay.payload=plain$`)
	sh.With("TRACEPARENT=00-"+callersTraceID+"-00000000000000c7-01").Send("--title", "called")
	spans.Await(t, `publish mesh \S+ of 00000000000000c7 .*hearsay.payload=called$`)
	if _, code := sh.Pipe(strings.Repeat("\xff", 64)+"beyond", "send", "--raw", "--title"); code != exit.OK {
		t.Fatalf("exit %d", code)
	}
	spans.Await(t, "publish mesh .*hearsay.payload=\ufffd{64}$")
	if titles := strings.Count(spans.String(), `send "`); titles != 2 {
		t.Errorf("there are %d titles, want 2:\n%s", titles, spans)
	}
	if _, code := sh.Pipe("a\n", "send", "--title", "--lines"); code != exit.BadUsage {
		t.Errorf("--title with --lines exits with %d", code)
	}
}

func TestByDefaultNoSpanHasAPayload(t *testing.T) {
	t.Parallel()
	spans, traced := clitest.CollectSpans(t)
	sh := clitest.NewShell(t)
	sh.With(traced...).StartPeer("ann")
	sh.Send("--title", "secret")
	spans.Await(t, `publish mesh \S+ of  `)
	if all := spans.String(); strings.Contains(all, "secret") || strings.Contains(all, "sent_by") {
		t.Errorf("the spans are\n%s", all)
	}
}
