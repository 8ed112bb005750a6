package cli

import (
	"slices"
	"strings"
	"syscall"
	"testing"

	"hearsay/peer/cli/internal/exit"
)

// member returns when the command has joined the group billing.
func (sh shell) member(args ...string) *job {
	sh.t.Helper()
	return sh.listen(append([]string{"jobs", "--consumer-group", "billing"}, args...)...)
}

func (sh shell) sendJobs(lines string) {
	sh.t.Helper()
	if j, code := sh.pipe(lines, "send", "--lines", "--topic", "jobs"); code != 0 {
		sh.t.Fatal(j.errs.String())
	}
}

func TestAMemberConfirmsOnlyWhatItHasPrinted(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	first := sh.member("--count", "2")
	sh.sendJobs("a\nb\nc\nd\n")
	first.wantOutput("ann [jobs]: a\nann [jobs]: b\n")
	sh.member("--count", "2").wantOutput("ann [jobs]: c\nann [jobs]: d\n")
}

func TestAStandbyTakesOverWhatAKilledMemberHadAtHand(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	const command = `text=$(cat); echo "$text:$HEARSAY_ATTEMPT"; [ "$text:$HEARSAY_ATTEMPT" != b:1 ] || kill -9 $PPID`
	first := sh.member("--exec", command).waitFor("msg=working")
	second := sh.member("--exec", command, "--count", "2").waitFor("standing by")
	sh.sendJobs("a\nb\nc\n")
	second.wantOutput("b:2\nc:1\n")
	if first.wait(); first.out.String() != "a:1\nb:1\n" {
		t.Errorf("the first member has run %q", first.out.String())
	}
}

func TestAMessageThatKillsEachMemberGoesToTheDeadLetters(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	letters := sh.listen("dead/#", "--count", "1")
	sh.sendJobs("fatal\ngood\n")
	args := []string{"listen", "jobs", "--consumer-group", "billing", "--history", "--max-attempts", "2", "--dead-letter", "dead/jobs", "--count", "2",
		"--exec", `text=$(cat); echo "$text:$HEARSAY_ATTEMPT"; [ "$text" != fatal ] || kill -9 $PPID`}
	for _, want := range []string{"fatal:1\n", "fatal:2\n"} {
		j := sh.start(args...)
		if j.wait(); j.out.String() != want {
			t.Fatalf("it prints %q, want %q: %s", j.out.String(), want, j.errs.String())
		}
	}
	sh.start(args...).wantOutput("good:1\n")
	letters.waitFor("dead-error=the reader died while the command ran dead-attempts=2]: fatal\n")
}

func TestAMemberThatIsStoppedRepeatsNothingAndBlamesNoMessage(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	sh.sendJobs("finishes\nis stopped\n")
	limit := []string{"--history", "--max-attempts", "1", "--exec"}
	sh.member(append(limit, `kill -TERM $PPID; sleep 0.1; cat`)...).wantOutput("finishes")
	sh.member(append(limit, `cat; echo; exec sleep 600`)...).waitFor("is stopped\n").end(syscall.SIGTERM)
	sh.member(append(limit, `echo "$(cat):$HEARSAY_ATTEMPT"`, "--count", "1")...).wantOutput("is stopped:1\n")
}

func TestMembersThatShareEachGetSomeAndNoneTwice(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	members := []*job{sh.member("--share").waitFor("msg=working"), sh.member("--share").waitFor("msg=working")}
	sh.refuses(exit.Failed, "shares its work", "listen", "jobs", "--consumer-group", "billing")
	sh.refuses(exit.Failed, "reads other topics", "listen", "more", "--consumer-group", "billing", "--share")
	var jobs []string
	for i := range 100 {
		jobs = append(jobs, strings.Repeat("x", i+1))
	}
	sh.sendJobs(strings.Join(jobs, "\n") + "\n")
	printed := func() string { return members[0].out.String() + members[1].out.String() }
	until(t, patience, "all jobs", func() bool { return strings.Count(printed(), "\n") >= len(jobs) })
	got := strings.Fields(strings.ReplaceAll(printed(), "ann [jobs]:", ""))
	if slices.Sort(got); !slices.Equal(got, jobs) || members[0].out.String() == "" || members[1].out.String() == "" {
		t.Errorf("the members have printed %q and %q", members[0].out.String(), members[1].out.String())
	}
}

func TestFlagsThatAGroupCannotHaveAreRefused(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.refuses(exit.BadUsage, "add --consumer-group", "listen", "--share")
	sh.refuses(exit.BadUsage, "not a valid name for a consumer group", "listen", "--consumer-group", "")
	for _, flags := range [][]string{{"--resume", "file"}, {"--name", "n"}, {"--current"}, {"--until", "now"}, {"--drain", "1m"}, {"--skip", "7"}, {"--window", "0"}} {
		sh.refuses(exit.BadUsage, flags[0], append([]string{"listen", "--consumer-group", "billing"}, flags...)...)
	}
}
