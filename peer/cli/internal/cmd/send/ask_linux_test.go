package send

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/node"
)

func TestAskPrintsTheOutputOfAResponder(t *testing.T) {
	t.Parallel()
	office, till, _ := clitest.TwoPeers(t, "till")
	responder := till.Listen("--topic", "shout", "--exec", "tr a-z A-Z; echo", "--reply")
	ask := []string{"ask", "--topic", "shout", "--timeout", "30s"}
	office.Start(append(ask, "hello", "there")...).WantOutput("till: HELLO THERE\n")
	piped, _ := office.Pipe("a\x00\n", append(ask, "--raw", "-")...)
	piped.WantOutput("A\x00\n\n")
	office.Want(`"topic":"$hearsay/reply/`, append(ask, "--json")...)
	office.Send("--topic", "shout", "no request")
	if out := responder.WaitFor("NO REQUEST").Out.String(); out != "NO REQUEST\n" && out != "NO REQUEST" {
		t.Errorf("the responder has printed %q", out)
	}
	office.Refuses(exit.Failed, "no answer", "ask", "--topic", "nobody", "--timeout", "1s")
}

func TestAResponderThatWasPausedRunsNothingLate(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("till")
	responder := sh.Listen("--topic", "drawer", "--exec", `echo "opened $(cat)" >&2`, "--reply")
	clitest.Must(t, responder.Cmd.Process.Signal(syscall.SIGSTOP))
	sh.Refuses(exit.Failed, "no answer", "ask", "--topic", "drawer", "--timeout", "1s", "late")
	clitest.Must(t, responder.Cmd.Process.Signal(syscall.SIGCONT))
	sh.Want("till: ", "ask", "--topic", "drawer", "--timeout", "30s", "in time")
	if log := responder.WaitFor("opened in time").Errs.String(); strings.Contains(log, "opened late") {
		t.Errorf("the drawer was opened after the deadline:\n%s", log)
	}
}

func TestAFailingResponderStopsAtTheDeadline(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("till")
	responder := sh.Listen("--topic", "drawer", "--exec", `echo half; test "$(cat)" = good`, "--reply")
	sh.Refuses(exit.Failed, "no answer", "ask", "--topic", "drawer", "--timeout", "1s", "bad")
	sh.Start("ask", "--topic", "drawer", "--timeout", "30s", "good").WantOutput("till: half\n")
	responder.End(os.Interrupt)
	responder.WantOutput("")
}

func TestBadRequestsAndNamesAreRefusedAtOnce(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.Refuses(exit.BadUsage, "--topic", "ask", "hello")
	sh.Refuses(exit.BadUsage, "30s", "ask", "--topic", "a", "--timeout", "1m")
	sh.Refuses(exit.BadUsage, "1ms", "members", "--timeout", "0s")
	sh.Refuses(exit.BadUsage, "--exec", "listen", "--reply")
	sh.Refuses(exit.BadUsage, "4096", "announce", "a", strings.Repeat("x", node.MaxTokenData+1))
	sh.Refuses(exit.BadUsage, "wildcard", "announce", "a/#")
}

func TestAskNamesItsTraceInJaegerAnsweredOrNot(t *testing.T) {
	t.Parallel()
	const trace = "4bf92f3577b34da6a3ce929d0e0e4736"
	sh := clitest.NewShell(t)
	sh.StartPeer("till")
	sh.Listen("--topic", "echo", "--exec", "cat", "--reply")
	caller := sh.With("TRACEPARENT=00-" + trace + "-00f067aa0ba902b7-01")
	answered := caller.Start("ask", "--jaeger", "http://jaeger/", "--topic", "echo", "--timeout", "30s", "hello")
	answered.WantOutput("till: hello\n")
	if log := answered.Errs.String(); !strings.HasSuffix(log, "http://jaeger/trace/"+trace+"\n") {
		t.Errorf("standard error has %q", log)
	}
	caller.Refuses(exit.Failed, "http://jaeger/trace/"+trace, "ask", "--jaeger", "http://jaeger", "--topic", "nobody", "--timeout", "1s")
}
