package cli

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"hearsay/internal/testkit"
	"hearsay/peer/cli/internal/exit"
)

// A job ends only when all who hold its output have, so a command that lived on would fail the wait.
func TestExecDiesWithItsReader(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	file := filepath.Join(t.TempDir(), "position")
	reader := sh.prepare("listen", "--resume", file, "--exec", `trap '' TERM HUP; sleep 600 & timeout 600 sh -c 'echo started; sleep 600'; true`)
	reader.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	reader.cmd.WaitDelay = 2 * patience
	reader.start().waitFor("msg=listening")
	sh.send("work")
	reader.waitFor("started\n")
	must(t, syscall.Kill(-reader.cmd.Process.Pid, syscall.SIGKILL))
	reader.wait()
	sh.start("listen", "--resume", file, "--count", "1", "--exec", `echo "$HEARSAY_ATTEMPT $(cat)"`).wantOutput("2 work\n")
}

func TestExecLeavesTheJobsOfACommandThatHasSucceeded(t *testing.T) {
	t.Parallel()
	work := t.TempDir()
	sh := newShell(t).with("WORK=" + work)
	sh.startPeer("ann")
	must(t, syscall.Mkfifo(filepath.Join(work, "fifo"), 0o600))
	fifo, err := os.OpenFile(filepath.Join(work, "fifo"), os.O_RDWR, 0)
	must(t, err)
	defer func() { _ = fifo.Close() }()
	args := []string{"--resume", filepath.Join(work, "position"), "--exec",
		`if [ "$(cat)" = serve ]; then (read -r _; touch "$WORK/alive") <"$WORK/fifo" >/dev/null 2>&1 & else kill -9 $PPID; fi`}
	reader := sh.listen(args...)
	sh.pipe("serve\ndie\n", "send", "--lines")
	reader.wait()
	sh.start(append([]string{"listen", "--max-attempts", "1", "--count", "1"}, args...)...).wantOutput("")
	_, err = fifo.WriteString("\n")
	must(t, err)
	until(t, patience, "a sign of life", func() bool {
		_, err := os.Stat(filepath.Join(work, "alive"))
		return err == nil
	})
}

func TestAMessageThatKillsTheReaderIsGivenUp(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	letters := sh.listen("dead/#", "--count", "1")
	sent := sh.want("id ", "send", "--topic", "jobs", "--header", "k=v", "--keep", "fatal")
	sh.send("--topic", "jobs", "good")
	// Without a filter, it also reads its own dead letter.
	args := []string{"listen", "--history", "--resume", filepath.Join(t.TempDir(), "position"), "--max-attempts", "2", "--dead-letter", "dead/jobs",
		"--exec", `text=$(cat); echo "$text:$HEARSAY_ATTEMPT"; [ "$text" != fatal ] || kill -9 $PPID`}
	for _, want := range []string{"fatal:1\n", "fatal:2\n"} {
		j := sh.start(args...)
		if j.wait(); j.out.String() != want {
			t.Fatalf("it prints %q, want %q: %s", j.out.String(), want, j.errs.String())
		}
	}
	last := sh.start(append(args, "--count", "3")...).waitFor("set the value again")
	letters.wantOutput("ann [dead/jobs k=v dead-topic=jobs dead-id=" + strings.Fields(sent)[1] +
		" dead-error=the reader died while the command ran dead-attempts=2 dead-kept=1]: fatal\n")
	sh.send("plain")
	last.wantOutput("good:1\nplain:1\n")
}

func TestExecTimeoutIsAFailedAttempt(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	sh.send("work")
	j := sh.start("listen", "--since", "1h", "--count", "1", "--exec-timeout", "200ms", "--max-attempts", "2",
		"--exec", `timeout 90 sleep 90 & trap 'exit 0' TERM; wait`)
	j.waitFor(`attempts=2 err="it ran longer than --exec-timeout 200ms"`).wantOutput("")
}

func TestLatestGetsPastValuesThatAreReplaced(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	sh.send("--topic", "v/deleted", "--keep", "gone")
	sh.want("1 deleted", "delete", "v/deleted")
	sh.send("--topic", "v/a", "--keep", "old")
	sh.send("--topic", "v/a", "--keep", "typo")
	sh.start("listen", "v/a", "--history", "--latest", "--count", "1").wantOutput("ann [v/a]: typo\n")
	j := sh.listen("v/#", "--history", "--latest", "--count", "2", "--exec", `text=$(cat); [ "$text" != typo ] && echo "$HEARSAY_TOPIC=$text"`)
	j.waitFor("the command failed")
	sh.send("--topic", "v/a", "--keep", "mended")
	j.wantOutput("v/deleted=\nv/a=mended\n")
}

func TestListenEndsAtItsTimeout(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.refuses(exit.Failed, "no peer has answered within --timeout", "listen", "--wait", "--timeout", "100ms")
	sh.startPeer("ann")
	// On a busy machine the peer may need a longer one.
	for _, limit := range []string{"1s", "5s", "30s"} {
		quiet, counting := sh.start("listen", "--timeout", limit), sh.start("listen", "--timeout", limit, "--count", "2")
		if quiet.wait() == exit.OK && counting.wait() == exit.Failed && strings.Contains(counting.errs.String(), "0 of 2 messages within") {
			return
		}
		t.Log(quiet.errs.String(), counting.errs.String())
	}
	t.Error("want 0 without --count, and 1 with it")
}

func TestListenAsTheFirstProcessLeavesNoZombies(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	// kill -0 finds a zombie too, so the command ends only when its orphan is collected. Its own exit code must still arrive.
	j := sh.prepare("listen", "--count", "2", "--exec",
		`orphan=$(sh -c 'sleep 0.05 & echo $!'); while kill -0 "$orphan" 2>/dev/null; do sleep 0.02; done; echo "$PPID $HEARSAY_ATTEMPT"; [ "$(cat)$HEARSAY_ATTEMPT" != fails1 ]`)
	j.cmd.SysProcAttr = &syscall.SysProcAttr{
		Cloneflags:  syscall.CLONE_NEWUSER | syscall.CLONE_NEWPID,
		UidMappings: []syscall.SysProcIDMap{{ContainerID: os.Getuid(), HostID: os.Getuid(), Size: 1}},
		GidMappings: []syscall.SysProcIDMap{{ContainerID: os.Getgid(), HostID: os.Getgid(), Size: 1}},
	}
	probe := sh.prepare("--version").cmd
	probe.SysProcAttr = j.cmd.SysProcAttr
	if err := probe.Run(); err != nil {
		testkit.Missing(t, testkit.Namespaces, err)
	}
	j.start().waitFor("msg=listening")
	sh.pipe("fails\ngood\n", "send", "--lines")
	j.wantOutput("1 1\n1 2\n1 1\n")
}

func TestListenHintsAtFiltersAndRefusesIdleFlags(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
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
		sh.refuses(exit.BadUsage, text, append([]string{"listen"}, args...)...) // after a hint, for lack of a peer
	}
}

func TestAFilterBeforeExecGetsNoHint(t *testing.T) {
	t.Parallel()
	j := newShell(t).start("listen", "deploy/web", "--current", "--exec", "./hook")
	if j.wait(); strings.Contains(j.errs.String(), "hint") {
		t.Error(j.errs.String())
	}
}

func TestAMirrorThatLosesItsPositionGetsDeletions(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	file := filepath.Join(t.TempDir(), "position")
	mirror := []string{"listen", "v/#", "--current", "--resume", file, "--count", "2", "--exec", `echo "$HEARSAY_TOPIC=$(cat)"`}
	sh.send("--topic", "v/a", "--keep", "1")
	sh.send("--topic", "v/b", "--keep", "2")
	sh.want("v/b=2\n", mirror...)
	sh.want("1 deleted", "delete", "v/b")
	must(t, os.Remove(file))
	if out := sh.want("v/b=\n", mirror...); !strings.Contains(out, "v/a=1\n") {
		t.Errorf("the second run prints %q", out)
	}
}

func TestASecondReaderOfAResumeFileIsToldOfTheFirst(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	file := filepath.Join(t.TempDir(), "position")
	sh.start("listen", "--wait", "--resume", file).waitFor("no peer answers yet")
	sh.refuses(exit.BadUsage, "--resume: another reader", "listen", "--resume", file)
}
