package cli

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
	libraryrelease "hearsay/peer/internal/release"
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

func TestMembersWarnsOfTwoPeersWithOneName(t *testing.T) {
	t.Parallel()
	office, _, _ := clitest.TwoPeers(t, "office")
	var members *clitest.Job
	clitest.Until(t, clitest.Patience, "two members", func() bool {
		members = office.Start("members")
		return members.Wait() == exit.OK && strings.Count(members.Out.String(), "\noffice ") == 2
	})
	table, log := members.Out.String(), members.Errs.String()
	if !strings.HasPrefix(table, "NAME ") || !strings.Contains(table, "v"+libraryrelease.Number) || !strings.Contains(log, "2 peers have the name office") || !strings.Contains(log, "do not answer") {
		t.Errorf("%s%s", table, log)
	}
}

func TestAnnounceHoldsANameAcrossARestartOfItsPeer(t *testing.T) {
	t.Parallel()
	office, till := clitest.NewShell(t), clitest.NewShell(t)
	seed := clitest.FreeAddr(t)
	office.StartPeer("office", "--listen", seed)
	watcher := office.Start("who", "--watch", "till/+").WaitFor("watching")
	holder := till.Start("announce", "--wait", "till/3", "lane\t3").WaitFor("trying again")
	peer := till.StartPeer("till", "--join", seed)
	watcher.WaitFor(`arrived  till/3 at till: lane\t3`)
	office.Start("who").WantOutput("till/3 at till: lane\\t3\n")
	peer.End(syscall.SIGTERM)
	watcher.WaitFor("released till/3 at till:")
	till.StartPeer("till2", "--join", seed)
	watcher.WaitFor("arrived  till/3 at till2")
	holder.End(os.Interrupt)
	holder.WantOutput("")
	watcher.WaitFor("released till/3 at till2")
	office.Start("who", "--json").WantOutput("")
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

func TestMembersListsAMissingMachineUntilItIsForgotten(t *testing.T) {
	t.Parallel()
	office, _, till := clitest.TwoPeers(t, "till")
	clitest.Until(t, clitest.Patience, "the till is on the roster", func() bool {
		return strings.Contains(office.Want("", "get", "$hearsay/member/#"), "member/till")
	})
	office.Refuses(exit.Failed, "no machine of that name is missing", "members", "--forget", "office")
	till.End(os.Kill)
	office.Start("members").WaitFor("missing: till, last at 127.0.0.1:")
	office.Want(`"missing":[{"name":"till"`, "members", "--json")
	office.Want("", "members", "--forget", "till")
	if list := office.Want("office", "members", "--json"); strings.Contains(list, "missing") {
		t.Errorf("it is still listed: %s", list)
	}
}
