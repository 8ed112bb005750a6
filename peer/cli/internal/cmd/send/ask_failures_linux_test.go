package send

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"hearsay/internal/testkit"
	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

func TestAskShowsAFailureAtOnceAndWaitsForOthers(t *testing.T) {
	t.Parallel()
	office, till, _ := clitest.TwoPeers(t, "till")
	till.Listen("--topic", "price", "--reply", "--exec", "exit 3")
	slow := office.Listen("--topic", "price", "--reply", "--exec", "echo 1.09")
	clitest.Must(t, slow.Cmd.Process.Signal(syscall.SIGSTOP))
	asking := office.Start("ask", "--topic", "price", "--timeout", "30s").WaitFor(`the responder at till failed: "exit status 3"`)
	clitest.Must(t, slow.Cmd.Process.Signal(syscall.SIGCONT))
	asking.WantOutput("office: 1.09\n")

	all := office.ComesToSay(t, exit.Failed, "1 of 2 responders failed", "ask", "--topic", "price", "--all", "--timeout", "1s")
	if all.Out.String() != "office: 1.09\n" || !strings.Contains(all.Errs.String(), "responder at till failed") {
		t.Errorf("--all prints %q, and says %q", all.Out.String(), all.Errs.String())
	}
}

func TestTheLastFailureOfAGroupEndsTheWait(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("till")
	sh.Listen("--topic", "price", "--consumer-group", "prices", "--reply", "--max-attempts", "2", "--exec", `exit "$HEARSAY_ATTEMPT"`).WaitFor("msg=working")
	sh.Refuses(exit.Failed, `no answer on "price": the responder at till failed: "exit status 2"; see`, "ask", "--topic", "price", "--timeout", "30s")
}

func TestAFailureThatIsSentToItsRequesterIsNotWorkGivenUp(t *testing.T) {
	t.Parallel()
	for name, flags := range map[string][]string{
		"alone":               {"--name", "stock"},
		"with two attempts":   {"--name", "stock", "--max-attempts", "2"},
		"in parallel":         {"--name", "stock", "--parallel", "2"},
		"a group":             {"--consumer-group", "stock"},
		"a group in parallel": {"--consumer-group", "stock", "--parallel", "2"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sh := clitest.NewShell(t)
			sh.StartPeer("till")
			responder := sh.Listen(slices.Concat(flags, []string{"--topic", "stock", "--reply", "--exec", "grep tea"})...)
			if flags[0] == "--consumer-group" {
				responder.WaitFor("msg=working")
			}
			sh.Start("ask", "--topic", "stock", "--timeout", "30s", "coffee").WaitFor("exit status 1")
			responder.WaitFor("level=WARN msg=\"the command failed, and the requester was notified")
			testkit.Eventually(t, time.Minute, "the responder is not listed as failing", func() bool {
				return !strings.Contains(sh.Want("stock", "readers"), "failing")
			})

			// This sender has chosen its own reply topic, so it gets no notice.
			sh.Send("--topic", "stock", "--transient", "--header", "reply-to=answers", "cocoa")
			responder.WaitFor("the request is discarded")
			responder.End(syscall.SIGTERM) // It sends its last reports.
			if status := sh.Want("", "status"); !regexp.MustCompile(`"given_up": ?1\b`).MatchString(status) {
				t.Errorf("only the second request is given up, but the status is %s", status)
			}
		})
	}
}

func TestAResponderRetriesAStoredRequest(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("till")
	sh.Listen("--topic", "door", "--reply", "--exec", `echo "attempt $HEARSAY_ATTEMPT"; test "$HEARSAY_ATTEMPT" = 2`)
	answers := sh.Listen("--topic", "answers", "--count", "1")
	sh.Send("--topic", "door", "--header", "reply-to=answers", "open")
	answers.WaitFor("attempt 2")
}

func TestAskNamesTheResponderAcrossABridge(t *testing.T) {
	t.Parallel()
	office, panel := clitest.NewShell(t), clitest.NewShell(t)
	addr := clitest.FreeAddr(t)
	office.StartPeer("office", "--mqtt", addr)
	panel.StartPeer("panel", "--bridge", addr, "--bridge-id", "panel", "--bridge-in", "valve")
	panel.Listen("--topic", "valve", "--reply", "--exec", "echo opened")
	testkit.Eventually(t, time.Minute, "the panel answers, and there is no warning", func() bool {
		asking := office.Start("ask", "--topic", "valve")
		return asking.Wait() == exit.OK && asking.Out.String() == "panel: opened\n" && asking.Errs.String() == ""
	})
}

func TestAResponderRunsSeveralCommandsAtATime(t *testing.T) {
	t.Parallel()
	for name, flags := range map[string][]string{"alone": {"--name", "doors"}, "in a group": {"--consumer-group", "doors"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			sh := clitest.NewShell(t).With("DIR=" + dir)
			sh.StartPeer("till")
			const command = `n=$(cat); touch "$DIR/began-$n"; until [ -e "$DIR/go" ]; do sleep 0.05; done; echo "$n"; [ "$n" != 0 ]`
			responder := sh.Listen(slices.Concat(flags, []string{"--topic", "door", "--reply", "--parallel", "3", "--exec", command})...)
			if name != "alone" {
				responder.WaitFor("msg=working")
			}
			began := func() int {
				files, _ := filepath.Glob(filepath.Join(dir, "began-*"))
				return len(files)
			}
			var asking []*clitest.Job
			for n := range 5 {
				asking = append(asking, sh.Start("ask", "--topic", "door", "--timeout", "30s", strconv.Itoa(n)))
			}
			testkit.Eventually(t, time.Minute, "three commands run", func() bool { return began() >= 3 })
			if testkit.Poll(300*time.Millisecond, func() bool { return began() > 3 }) {
				t.Errorf("%d commands run at a time", began())
			}
			clitest.Must(t, os.WriteFile(filepath.Join(dir, "go"), nil, 0o600))
			asking[0].WaitFor("responder at till failed")
			for n := 1; n < len(asking); n++ {
				asking[n].WantOutput("till: " + strconv.Itoa(n) + "\n")
			}
			sh.Send("--topic", "door", "--transient", "--header", "reply-to=answers", "0") // This sender is not notified.
			testkit.Eventually(t, time.Minute, "the list of readers has the failure", func() bool {
				return strings.Contains(sh.Want("doors", "readers", "--json"), "exit status 1")
			})
		})
	}
}

func TestAParallelResponderFinishesItsCommandsBeforeItEnds(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("till")
	sh.Listen("--topic", "door", "--reply", "--parallel", "3", "--count", "1", "--exec", "sleep 0.2; echo open")
	sh.Start("ask", "--topic", "door", "--timeout", "30s").WantOutput("till: open\n")
	sh.Refuses(exit.BadUsage, "add --reply", "listen", "--exec", "true", "--parallel", "2")
	sh.Refuses(exit.BadUsage, "from 1 to 256", "listen", "--exec", "true", "--reply", "--parallel", "0")
}
