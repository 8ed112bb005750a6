package cli

import (
	"strings"
	"testing"

	"hearsay/peer/cli/internal/exit"
)

const callersTraceID = "0123456789abcdef0123456789abcdef"

func TestSendSaysWhenItsMessageIsNotSampled(t *testing.T) {
	t.Parallel()
	spans, traced := collectSpans(t)
	sh := newShell(t)
	sh.with(traced...).with("PEER_TRACE_LIMIT=0.0001").startPeer("ann")
	send := func(sh shell, args ...string) (trace, errs string) {
		j := sh.start(append([]string{"send", "hello"}, args...)...)
		if code := j.wait(); code != exit.OK {
			t.Fatalf("exit %d: %s", code, j.errs.String())
		}
		return strings.Fields(j.out.String())[3], j.errs.String()
	}
	if _, code := sh.pipe(strings.Repeat("load\n", 1200), "send", "--lines"); code != exit.OK {
		t.Fatalf("exit %d", code)
	}
	trace, errs := send(sh)
	if strings.Contains(errs, "sampled") {
		t.Errorf("after other traffic it says %q", errs)
	}
	spans.await(t, "publish mesh "+trace)
	if trace, errs := send(sh.with("TRACEPARENT=00-" + callersTraceID + "-00000000000000c7-00")); trace != callersTraceID || !strings.Contains(errs, "the sampler has not") {
		t.Errorf("beneath a parent that is not sampled it has the trace %s, and says %q", trace, errs)
	}

	plain := newShell(t)
	plain.startPeer("bob")
	if _, errs := send(plain); strings.Contains(errs, "sampled") {
		t.Errorf("without a collector it says %q", errs)
	}
	if _, errs := send(plain, "--jaeger", "http://127.0.0.1:16686"); !strings.Contains(errs, "exports no traces") {
		t.Errorf("without a collector, and with --jaeger, it says %q", errs)
	}
}

func TestAHandlerGetsTheSendersContextAndItsFailureNamesTheTrace(t *testing.T) {
	t.Parallel()
	_, traced := collectSpans(t)
	sh := newShell(t)
	sh.with(traced...).startPeer("ann")
	const show = `echo "$TRACESTATE $BAGGAGE"`
	failing := sh.listen("orders/#", "--count", "1", "--max-attempts", "1", "--dead-letter", "dead", "--exec", show+"; exit 3")
	letters := sh.listen("dead", "--count", "1", "--exec", show)
	sh.with("TRACEPARENT=00-"+callersTraceID+"-00000000000000c7-01", "TRACESTATE=v=1", "BAGGAGE=shop=7").send("--topic", "orders/17", "paid")
	letters.wantOutput("v=1 shop=7\n")
	failing.wait()
	if out, errs := failing.out.String(), failing.errs.String(); out != "v=1 shop=7\n" || !strings.Contains(errs, "trace_id="+callersTraceID) {
		t.Errorf("the command printed %q, and the log is %q", out, errs)
	}
}
