package cli

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/internal/format/moment"
)

// gate is a file for which a command waits.
type gate string

func newGate(sh shell) gate { return gate(filepath.Join(sh.tmp, "gate")) }

// await is the shell code that waits for the gate.
func (g gate) await() string { return fmt.Sprintf("until [ -e '%s' ]; do sleep 0.05; done", g) }

func (g gate) open(t *testing.T) { must(t, os.WriteFile(string(g), nil, 0o600)) }

// sendJob returns the ID of the message.
func sendJob(sh shell, text string) string {
	sh.t.Helper()
	var sent api.Message
	must(sh.t, json.Unmarshal([]byte(sh.want(`"id"`, "send", "--topic", "jobs", "--json", text)), &sent))
	return sent.ID
}

func TestADrainingMemberFinishesItsJobAndTakesNoOther(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	done := newGate(sh)
	// The job outlasts the second that it would get without the flag.
	first := sh.member("--drain", "1h", "--exec", `echo "began $(cat)"; `+done.await()+`; sleep 1.2; echo done`)
	sh.sendJobs("long\nnext\n")
	must(t, first.waitFor("began long").cmd.Process.Signal(syscall.SIGTERM))
	first.waitFor("draining")
	done.open(t)
	first.wantOutput("began long\ndone\n")
	sh.member("--count", "1").wantOutput("ann [jobs]: next\n")
}

func TestASecondSignalOrTheLimitEndsADrain(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	id := sendJob(sh, "long")
	flags := []string{"--history", "--max-attempts", "1", "--exec", `echo "attempt $HEARSAY_ATTEMPT"; exec sleep 600`, "--drain"}
	first := sh.member(append(flags, "1h")...).waitFor("attempt 1")
	must(t, first.cmd.Process.Signal(syscall.SIGTERM))
	first.waitFor("draining").end(syscall.SIGTERM)
	first.waitFor("so its message is not acknowledged\" id=" + id)
	second := sh.member(append(flags, "1500ms")...).waitFor("attempt 1")
	second.end(syscall.SIGTERM)
	second.waitFor("--drain has passed").waitFor("so its message is not acknowledged\" id=" + id)
	third := sh.member(flags[:len(flags)-1]...).waitFor("attempt 1")
	third.end(syscall.SIGTERM)
	third.waitFor("--drain gives a running command time to finish\" id=" + id)
}

func TestABrokenMemberHandsItsJobsToAnotherInOrder(t *testing.T) {
	t.Parallel()
	for maxAttempts, want := range map[string]string{"1": "bc", "2": "abc", "4": "abc"} {
		t.Run(maxAttempts, func(t *testing.T) {
			t.Parallel()
			sh := newShell(t)
			sh.startPeer("ann")
			broken := sh.member("--max-attempts", maxAttempts, "--exec", "false").waitFor("msg=working")
			healthy := sh.member("--max-attempts", maxAttempts, "--exec", "cat", "--count", fmt.Sprint(len(want))).waitFor("standing by")
			sh.sendJobs("a\nb\nc\n")
			healthy.wantOutput(want)
			broken.waitFor("stands by")
			if log := broken.errs.String(); maxAttempts != "1" && !strings.Contains(log, " hand_over_in=") {
				t.Errorf("the log does not say when the message is handed over: %s", log)
			}
		})
	}
}

func TestAJobThatFailsAtEachMemberIsStillGivenUp(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	letters := sh.listen("dead/#", "--count", "1")
	flags := []string{"--max-attempts", "3", "--dead-letter", "dead/jobs", "--exec", `text=$(cat); echo "$text"; [ "$text" != bad ]`}
	first, second := sh.member(flags...).waitFor("msg=working"), sh.member(flags...).waitFor("standing by")
	sh.sendJobs("bad\ngood\n")
	letters.waitFor("dead-attempts=3]: bad\n")
	until(t, patience, "the good job", func() bool { return strings.Contains(first.out.String()+second.out.String(), "good") })
	if !strings.HasPrefix(first.out.String(), "bad") || !strings.HasPrefix(second.out.String(), "bad") {
		t.Errorf("the members have run %q and %q", first.out.String(), second.out.String())
	}
}

func TestACommandStopsWithItsMembershipAndThatIsNoFailedAttempt(t *testing.T) {
	t.Parallel()
	for _, signal := range []syscall.Signal{syscall.SIGTERM, syscall.SIGKILL} {
		t.Run(signal.String(), func(t *testing.T) {
			t.Parallel()
			sh := newShell(t)
			data := t.TempDir()
			peer := sh.startPeer("ann", "--data", data)
			restarted := newGate(sh)
			worker := sh.member("--max-attempts", "1", "--count", "1", "--exec", `echo "attempt $HEARSAY_ATTEMPT"; `+restarted.await()+`; echo done`)
			sh.sendJobs("long\n")
			worker.waitFor("attempt 1")
			peer.end(signal)
			worker.waitFor("the command was stopped")
			restarted.open(t)
			sh.startPeer("ann", "--data", data)
			worker.wantOutput("attempt 1\nattempt 1\ndone\n")
		})
	}
}

func TestSkipDropsOnlyTheJobThatReadersShows(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	const command = `text=$(cat); [ "$text" != bad ] || exec sleep 600; echo "$text"`
	stuck := sh.member("--share", "--exec", command)
	id := sendJob(sh, "bad")
	until(t, patience, "the job in the list", func() bool { return strings.Contains(sh.want("billing", "readers"), id) })
	sh.sendJobs(strings.Repeat("good\n", 20))
	stuck.end(syscall.SIGTERM)
	next := sh.member("--share", "--skip", id, "--exec", command).waitFor("the message is skipped")
	until(t, patience, "all good jobs", func() bool { return next.out.String() == strings.Repeat("good\n", 20) })
}

func TestSkipMovesThePositionOfAnyReader(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	bad := sendJob(sh, "bad")
	sh.sendJobs("a\nb\n")
	flags := []string{"listen", "jobs", "--history", "--resume", filepath.Join(sh.tmp, "position"), "--count", "1"}
	sh.start(append(flags, "--skip", bad)...).wantOutput("ann [jobs]: a\n")
	sh.start(flags...).wantOutput("ann [jobs]: b\n")
}

func TestSinceSkipsTheBacklogOfAGroup(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	sh.member().end(syscall.SIGTERM)
	sh.sendJobs("old\nold\nold\n")
	since := time.Now().Truncate(time.Second).Add(time.Second)
	until(t, patience, "a later time", func() bool { return time.Since(since) > time.Second/10 })
	sh.sendJobs("new\nnext\n")
	first := sh.member("--since", since.Format(time.RFC3339), "--count", "1")
	first.wantOutput("ann [jobs]: new\n")
	first.waitFor("so_far=3")
	sh.member("--count", "1").wantOutput("ann [jobs]: next\n")
}

func TestOnlyAMemberThatPrintsToAPipeIsWarned(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	const warning = "standard output is a pipe"
	sh.member().waitFor(warning).waitFor("--exec")
	for _, other := range []*job{sh.member("--exec", "cat"), sh.listen("jobs")} {
		if strings.Contains(other.errs.String(), warning) {
			t.Errorf("%q is warned", other.cmd.Args[1:])
		}
	}
}

func TestAMemberSaysThatItsPipeHasClosed(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	out, in, err := os.Pipe()
	must(t, err)
	member := sh.prepare("listen", "jobs", "--consumer-group", "billing")
	member.cmd.Stdout = in
	member.start().waitFor("msg=listening")
	must(t, in.Close())
	must(t, out.Close())
	member.wantOutput("")
	member.waitFor("has closed, so this member stops; the messages in the pipe were acknowledged")
}

func TestASkipThatIsPendingNamesTheMessageThatFails(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	skipped, bad := sendJob(sh, "skipped"), sendJob(sh, "bad")
	mistyped := bad + "0"
	member := sh.member("--history", "--skip", skipped, "--skip", mistyped, "--exec", "false").waitFor("--skip is pending")
	member.waitFor(fmt.Sprintf(`give its ID" id=%s topic=jobs skip=%s`, bad, mistyped)).end(syscall.SIGTERM)
	member.waitFor(`so it was not skipped" skip=` + mistyped)
}

func TestASinceInTheFutureAsksForADateOnlyIfItHasNone(t *testing.T) {
	for _, since := range []string{time.Now().AddDate(1, 0, 0).Format("2006-01-02 15:04"), "in 1h"} {
		if _, err := cmdflag.ParseWindow(&since, nil); err == nil || !strings.Contains(err.Error(), "give a time before now") {
			t.Errorf("%q gets %v", since, err)
		}
	}
	if !moment.IsTimeOfDay("14:30") {
		t.Error("a time without a date gets no hint to add one")
	}
}
