package cli

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"hearsay/peer/cli/internal/exit"
	libraryrelease "hearsay/peer/internal/release"
	"hearsay/peer/node"
)

// twoPeers returns the shells of two linked peers, and the second peer.
func twoPeers(t *testing.T, second string) (office, till shell, peer *job) {
	office, till = newShell(t), newShell(t)
	seed := freeAddr(t)
	office.startPeer("office", "--listen", seed)
	return office, till, till.startPeer(second, "--join", seed).waitFor("link up")
}

func TestAskPrintsTheOutputOfAResponder(t *testing.T) {
	t.Parallel()
	office, till, _ := twoPeers(t, "till")
	responder := till.listen("--topic", "shout", "--exec", "tr a-z A-Z; echo", "--reply")
	ask := []string{"ask", "--topic", "shout", "--timeout", "30s"}
	office.start(append(ask, "hello", "there")...).wantOutput("till: HELLO THERE\n")
	piped, _ := office.pipe("a\x00\n", append(ask, "--raw", "-")...)
	piped.wantOutput("A\x00\n\n")
	office.want(`"topic":"$hearsay/reply/`, append(ask, "--json")...)
	office.send("--topic", "shout", "no request")
	if out := responder.waitFor("NO REQUEST").out.String(); out != "NO REQUEST\n" && out != "NO REQUEST" {
		t.Errorf("the responder has printed %q", out)
	}
	office.refuses(exit.Failed, "no answer", "ask", "--topic", "nobody", "--timeout", "1s")
}

func TestAResponderThatWasPausedRunsNothingLate(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("till")
	responder := sh.listen("--topic", "drawer", "--exec", `echo "opened $(cat)" >&2`, "--reply")
	must(t, responder.cmd.Process.Signal(syscall.SIGSTOP))
	sh.refuses(exit.Failed, "no answer", "ask", "--topic", "drawer", "--timeout", "1s", "late")
	must(t, responder.cmd.Process.Signal(syscall.SIGCONT))
	sh.want("till: ", "ask", "--topic", "drawer", "--timeout", "30s", "in time")
	if log := responder.waitFor("opened in time").errs.String(); strings.Contains(log, "opened late") {
		t.Errorf("the drawer was opened after the deadline:\n%s", log)
	}
}

func TestAFailingResponderStopsAtTheDeadline(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("till")
	responder := sh.listen("--topic", "drawer", "--exec", `echo half; test "$(cat)" = good`, "--reply")
	sh.refuses(exit.Failed, "no answer", "ask", "--topic", "drawer", "--timeout", "1s", "bad")
	sh.start("ask", "--topic", "drawer", "--timeout", "30s", "good").wantOutput("till: half\n")
	responder.end(os.Interrupt)
	responder.wantOutput("")
}

func TestMembersWarnsOfTwoPeersWithOneName(t *testing.T) {
	t.Parallel()
	office, _, _ := twoPeers(t, "office")
	var members *job
	until(t, patience, "two members", func() bool {
		members = office.start("members")
		return members.wait() == exit.OK && strings.Count(members.out.String(), "\noffice ") == 2
	})
	table, log := members.out.String(), members.errs.String()
	if !strings.HasPrefix(table, "NAME ") || !strings.Contains(table, "v"+libraryrelease.Number) || !strings.Contains(log, "2 peers have the name office") || !strings.Contains(log, "do not answer") {
		t.Errorf("%s%s", table, log)
	}
}

func TestAnnounceHoldsANameAcrossARestartOfItsPeer(t *testing.T) {
	t.Parallel()
	office, till := newShell(t), newShell(t)
	seed := freeAddr(t)
	office.startPeer("office", "--listen", seed)
	watcher := office.start("who", "--watch", "till/+").waitFor("watching")
	holder := till.start("announce", "--wait", "till/3", "lane\t3").waitFor("trying again")
	peer := till.startPeer("till", "--join", seed)
	watcher.waitFor(`arrived  till/3 at till: lane\t3`)
	office.start("who").wantOutput("till/3 at till: lane\\t3\n")
	peer.end(syscall.SIGTERM)
	watcher.waitFor("released till/3 at till:")
	till.startPeer("till2", "--join", seed)
	watcher.waitFor("arrived  till/3 at till2")
	holder.end(os.Interrupt)
	holder.wantOutput("")
	watcher.waitFor("released till/3 at till2")
	office.start("who", "--json").wantOutput("")
}

func TestBadRequestsAndNamesAreRefusedAtOnce(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.refuses(exit.BadUsage, "--topic", "ask", "hello")
	sh.refuses(exit.BadUsage, "30s", "ask", "--topic", "a", "--timeout", "1m")
	sh.refuses(exit.BadUsage, "1ms", "members", "--timeout", "0s")
	sh.refuses(exit.BadUsage, "--exec", "listen", "--reply")
	sh.refuses(exit.BadUsage, "4096", "announce", "a", strings.Repeat("x", node.MaxTokenData+1))
	sh.refuses(exit.BadUsage, "wildcard", "announce", "a/#")
}

func TestAskNamesItsTraceInJaegerAnsweredOrNot(t *testing.T) {
	t.Parallel()
	const trace = "4bf92f3577b34da6a3ce929d0e0e4736"
	sh := newShell(t)
	sh.startPeer("till")
	sh.listen("--topic", "echo", "--exec", "cat", "--reply")
	caller := sh.with("TRACEPARENT=00-" + trace + "-00f067aa0ba902b7-01")
	answered := caller.start("ask", "--jaeger", "http://jaeger/", "--topic", "echo", "--timeout", "30s", "hello")
	answered.wantOutput("till: hello\n")
	if log := answered.errs.String(); !strings.HasSuffix(log, "http://jaeger/trace/"+trace+"\n") {
		t.Errorf("standard error has %q", log)
	}
	caller.refuses(exit.Failed, "http://jaeger/trace/"+trace, "ask", "--jaeger", "http://jaeger", "--topic", "nobody", "--timeout", "1s")
}

func TestMembersListsAMissingMachineUntilItIsForgotten(t *testing.T) {
	t.Parallel()
	office, _, till := twoPeers(t, "till")
	until(t, patience, "the till is on the roster", func() bool {
		return strings.Contains(office.want("", "get", "$hearsay/member/#"), "member/till")
	})
	office.refuses(exit.Failed, "no machine of that name is missing", "members", "--forget", "office")
	till.end(os.Kill)
	office.start("members").waitFor("missing: till, last at 127.0.0.1:")
	office.want(`"missing":[{"name":"till"`, "members", "--json")
	office.want("", "members", "--forget", "till")
	if list := office.want("office", "members", "--json"); strings.Contains(list, "missing") {
		t.Errorf("it is still listed: %s", list)
	}
}
