package read

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"hearsay/internal/testkit"
	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

// A job ends only when all who hold its output have, so a command that lived on would fail the wait.
func TestExecDiesWithItsReader(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	file := filepath.Join(t.TempDir(), "position")
	reader := sh.Prepare("listen", "--resume", file, "--exec", `trap '' TERM HUP; sleep 600 & timeout 600 sh -c 'echo started; sleep 600'; true`)
	reader.Cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	reader.Cmd.WaitDelay = 2 * clitest.Patience
	reader.Start().WaitFor("msg=listening")
	sh.Send("work")
	reader.WaitFor("started\n")
	clitest.Must(t, syscall.Kill(-reader.Cmd.Process.Pid, syscall.SIGKILL))
	reader.Wait()
	sh.Start("listen", "--resume", file, "--count", "1", "--exec", `echo "$HEARSAY_ATTEMPT $(cat)"`).WantOutput("2 work\n")
}

func TestExecLeavesTheJobsOfACommandThatHasSucceeded(t *testing.T) {
	t.Parallel()
	work := t.TempDir()
	sh := clitest.NewShell(t).With("WORK=" + work)
	sh.StartPeer("ann")
	clitest.Must(t, syscall.Mkfifo(filepath.Join(work, "fifo"), 0o600))
	fifo, err := os.OpenFile(filepath.Join(work, "fifo"), os.O_RDWR, 0)
	clitest.Must(t, err)
	defer func() { _ = fifo.Close() }()
	args := []string{"--resume", filepath.Join(work, "position"), "--exec",
		`if [ "$(cat)" = serve ]; then (read -r _; touch "$WORK/alive") <"$WORK/fifo" >/dev/null 2>&1 & else kill -9 $PPID; fi`}
	reader := sh.Listen(args...)
	sh.Pipe("serve\ndie\n", "send", "--lines")
	reader.Wait()
	sh.Start(append([]string{"listen", "--max-attempts", "1", "--count", "1"}, args...)...).WantOutput("")
	_, err = fifo.WriteString("\n")
	clitest.Must(t, err)
	clitest.Until(t, clitest.Patience, "a sign of life", func() bool {
		_, err := os.Stat(filepath.Join(work, "alive"))
		return err == nil
	})
}

func TestAMessageThatKillsTheReaderIsGivenUp(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	letters := sh.Listen("dead/#", "--count", "1")
	sent := sh.Want("id ", "send", "--topic", "jobs", "--header", "k=v", "--keep", "fatal")
	sh.Send("--topic", "jobs", "good")
	// Without a filter, it also reads its own dead letter.
	args := []string{"listen", "--history", "--resume", filepath.Join(t.TempDir(), "position"), "--max-attempts", "2", "--dead-letter", "dead/jobs",
		"--exec", `text=$(cat); echo "$text:$HEARSAY_ATTEMPT"; [ "$text" != fatal ] || kill -9 $PPID`}
	for _, want := range []string{"fatal:1\n", "fatal:2\n"} {
		j := sh.Start(args...)
		if j.Wait(); j.Out.String() != want {
			t.Fatalf("it prints %q, want %q: %s", j.Out.String(), want, j.Errs.String())
		}
	}
	last := sh.Start(append(args, "--count", "3")...).WaitFor("set the value again")
	letters.WantOutput("ann [dead/jobs k=v dead-topic=jobs dead-id=" + strings.Fields(sent)[1] +
		" dead-error=the reader died while the command ran dead-attempts=2 dead-kept=1]: fatal\n")
	sh.Send("plain")
	last.WantOutput("good:1\nplain:1\n")
}

func TestExecTimeoutIsAFailedAttempt(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	sh.Send("work")
	j := sh.Start("listen", "--since", "1h", "--count", "1", "--exec-timeout", "200ms", "--max-attempts", "2",
		"--exec", `timeout 90 sleep 90 & trap 'exit 0' TERM; wait`)
	j.WaitFor(`attempts=2 err="it ran longer than --exec-timeout 200ms"`).WantOutput("")
}

func TestLatestGetsPastValuesThatAreReplaced(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	sh.Send("--topic", "v/deleted", "--keep", "gone")
	sh.Want("1 deleted", "delete", "v/deleted")
	sh.Send("--topic", "v/a", "--keep", "old")
	sh.Send("--topic", "v/a", "--keep", "typo")
	sh.Start("listen", "v/a", "--history", "--latest", "--count", "1").WantOutput("ann [v/a]: typo\n")
	j := sh.Listen("v/#", "--history", "--latest", "--count", "2", "--exec", `text=$(cat); [ "$text" != typo ] && echo "$HEARSAY_TOPIC=$text"`)
	j.WaitFor("the command failed")
	sh.Send("--topic", "v/a", "--keep", "mended")
	j.WantOutput("v/deleted=\nv/a=mended\n")
}

func TestListenEndsAtItsTimeout(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.Refuses(exit.Failed, "no peer has answered within --timeout", "listen", "--wait", "--timeout", "100ms")
	sh.StartPeer("ann")
	// On a busy machine the peer may need a longer one.
	for _, limit := range []string{"1s", "5s", "30s"} {
		quiet, counting := sh.Start("listen", "--timeout", limit), sh.Start("listen", "--timeout", limit, "--count", "2")
		if quiet.Wait() == exit.OK && counting.Wait() == exit.Failed && strings.Contains(counting.Errs.String(), "0 of 2 messages within") {
			return
		}
		t.Log(quiet.Errs.String(), counting.Errs.String())
	}
	t.Error("want 0 without --count, and 1 with it")
}

func TestListenAsTheFirstProcessLeavesNoZombies(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	// kill -0 finds a zombie too, so the command ends only when its orphan is collected. Its own exit code must still arrive.
	j := sh.Prepare("listen", "--count", "2", "--exec",
		`orphan=$(sh -c 'sleep 0.05 & echo $!'); while kill -0 "$orphan" 2>/dev/null; do sleep 0.02; done; echo "$PPID $HEARSAY_ATTEMPT"; [ "$(cat)$HEARSAY_ATTEMPT" != fails1 ]`)
	j.Cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWPID,
		UidMappings: []syscall.SysProcIDMap{{ContainerID: os.Getuid(), HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{ContainerID: os.Getgid(), HostID: os.Getgid(), Size: 1}},
	}
	probe := sh.Prepare("--version").Cmd
	probe.SysProcAttr = j.Cmd.SysProcAttr
	if err := probe.Run(); err != nil {
		testkit.Missing(t, testkit.Namespaces, err)
	}
	j.Start().WaitFor("msg=listening")
	sh.Pipe("fails\ngood\n", "send", "--lines")
	j.WantOutput("1 1\n1 2\n1 1\n")
}

func TestListenHintsAtFiltersAndRefusesIdleFlags(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	for text, args := range map[string][]string{
		"repeat the flag":          {"--topic", "a,b"},
		`"a,b" is one filter`:      {"a,b"},
		`write "prices/#"`:         {"--topic", "prices/"},
		"put all of that in":       {"--exec", "echo", "hello"},
		"add --exec-timeout":       {"--exec", "true", "--reply"},
		"add --max-attempts":       {"--exec", "true", "--reply"},
		"takes no value":           {"--current", "true"},
		"skips its own":            {"a/b", "--exec", "true", "--max-attempts", "1", "--dead-letter", "a/b"},
		"it must be a whole level": {"a+"},
		"add --exec":               {"--max-attempts", "3"},
		"too many attempts":        {"--exec", "true", "--dead-letter", "dead"},
		"has a wildcard":           {"--exec", "true", "--max-attempts", "1", "--dead-letter", "dead/#"},
		"--max-attempts must be":   {"--exec", "true", "--max-attempts", "0"},
		"--exec-timeout must be":   {"--exec", "true", "--exec-timeout", "0s"},
		"--timeout must be above":  {"--timeout", "0s"},
		"a duration above 0":       {"--since", "0s"},
	} {
		sh.Refuses(exit.BadUsage, text, append([]string{"listen"}, args...)...) // after a hint, for lack of a peer
	}
}

func TestAFilterBeforeExecGetsNoHint(t *testing.T) {
	t.Parallel()
	j := clitest.NewShell(t).Start("listen", "deploy/web", "--current", "--exec", "./hook")
	if j.Wait(); strings.Contains(j.Errs.String(), "hint") {
		t.Error(j.Errs.String())
	}
}

func TestAMirrorThatLosesItsPositionGetsDeletions(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	file := filepath.Join(t.TempDir(), "position")
	mirror := []string{"listen", "v/#", "--current", "--resume", file, "--count", "2", "--exec", `echo "$HEARSAY_TOPIC=$(cat)"`}
	sh.Send("--topic", "v/a", "--keep", "1")
	sh.Send("--topic", "v/b", "--keep", "2")
	sh.Want("v/b=2\n", mirror...)
	sh.Want("1 deleted", "delete", "v/b")
	clitest.Must(t, os.Remove(file))
	if out := sh.Want("v/b=\n", mirror...); !strings.Contains(out, "v/a=1\n") {
		t.Errorf("the second run prints %q", out)
	}
}

func TestASecondReaderOfAResumeFileIsToldOfTheFirst(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	file := filepath.Join(t.TempDir(), "position")
	sh.Start("listen", "--wait", "--resume", file).WaitFor("no peer answers yet")
	sh.Refuses(exit.BadUsage, "--resume: another reader", "listen", "--resume", file)
}

func TestLatestSkipsADeletedValueInAConsumerGroup(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	sh.Send("--topic", "v/a", "--keep", "gone")
	sh.Want("1 deleted", "delete", "v/a")
	sh.Send("--topic", "v/b", "event")
	sh.Start("listen", "v/#", "--consumer-group", "g", "--history", "--latest", "--count", "2").WantOutput("ann [v/a]: \nann [v/b]: event\n")
}
