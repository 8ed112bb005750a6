package read

import (
	"encoding/json"
	"strings"
	"testing"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/clitest"
)

func TestATraceGoesOnIntoEachAttemptAndItsMessages(t *testing.T) {
	t.Parallel()
	spans, traced := clitest.CollectSpans(t)
	sh := clitest.NewShell(t)
	sh.With(traced...).StartPeer("ann")
	printer := sh.Listen("orders/#", "--json", "--count", "1")
	untraced := sh.With("TRACEPARENT=inherited", "TRACESTATE=a=b").Listen("orders/#", "--count", "1", "--exec", `echo "$TRACEPARENT$TRACESTATE"`)
	sh.With(traced...).With("PEER="+printer.Cmd.Path).Listen("orders/#", "--exec", `"$PEER" send --topic log tried; exit $((3 * (2 - HEARSAY_ATTEMPT)))`)
	sh.With(traced...).Listen("orders/#", "--exec", "sleep 600", "--exec-timeout", "50ms", "--max-attempts", "1", "--dead-letter", "dead")
	sh.Send("--topic", "orders/17", "--header", "a=b", "--keep", "paid")

	var m api.Message
	printer.Wait()
	clitest.Must(t, json.Unmarshal([]byte(printer.Out.String()), &m))
	root := spans.Await(t, `publish mesh `+m.TraceID+`-(\w+) of  .*body.size=4 hearsay.kept=true hearsay.links`)
	if want := "00-" + m.TraceID + "-" + root + "-01"; m.Traceparent != want {
		t.Errorf("the message has the traceparent %q, want %q", m.Traceparent, want)
	}
	untraced.WantOutput(m.Traceparent + "\n")
	for _, attempt := range []string{
		`\[exit status 3\] .*attempt=1 hearsay.outcome=failed process.exit.code=3 error.type=failed$`,
		`\[\] .*attempt=2 hearsay.outcome=succeeded process.exit.code=0$`,
	} {
		span := spans.Await(t, `exec mesh `+m.TraceID+`-(\w+) of `+root+` `+attempt)
		spans.Await(t, `publish mesh `+m.TraceID+`-\w+ of `+span+` .*destination.name=log .*body.size=5 hearsay.links`)
	}
	spans.Await(t, `exec mesh .* of `+root+` \[it ran longer .*outcome=timeout hearsay.given_up=true`)
	spans.Await(t, `publish mesh .* of `+root+` .*destination.name=dead`)
}

func TestASpanSaysThatItsValueCameTooLate(t *testing.T) {
	t.Parallel()
	spans, traced := clitest.CollectSpans(t)
	first, second := clitest.NewShell(t).With(traced...), clitest.NewShell(t).With(traced...)
	a, b := clitest.FreeAddr(t), clitest.FreeAddr(t)
	first.StartPeer("ann", "--listen", a, "--history")
	second.StartPeer("bob", "--listen", b, "--history")
	loser := strings.Fields(first.Want("id ", "send", "--topic", "price", "--keep", "1"))[1]
	winner := strings.Fields(second.Want("id ", "send", "--topic", "price", "--keep", "2"))[1]
	clitest.NewShell(t).StartPeer("bridge", "--join", a, "--join", b)
	spans.Await(t, `process mesh .*message.id=`+loser+` .*hearsay.kept=true hearsay.replaced=true hearsay.replaced_by=`+winner+` `)
	spans.Await(t, `process mesh .*message.id=`+winner+` .*hearsay.kept=true hearsay.links`)
}
