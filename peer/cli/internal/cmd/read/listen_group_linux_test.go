package read

import (
	"slices"
	"strings"
	"syscall"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

func TestAMemberConfirmsOnlyWhatItHasPrinted(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	first := sh.Member("--count", "2")
	sh.SendJobs("a\nb\nc\nd\n")
	first.WantOutput("ann [jobs]: a\nann [jobs]: b\n")
	sh.Member("--count", "2").WantOutput("ann [jobs]: c\nann [jobs]: d\n")
}

func TestAStandbyTakesOverWhatAKilledMemberHadAtHand(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	const command = `text=$(cat); echo "$text:$HEARSAY_ATTEMPT"; [ "$text:$HEARSAY_ATTEMPT" != b:1 ] || kill -9 $PPID`
	first := sh.Member("--exec", command).WaitFor("msg=working")
	second := sh.Member("--exec", command, "--count", "2").WaitFor("standing by")
	sh.SendJobs("a\nb\nc\n")
	second.WantOutput("b:2\nc:1\n")
	if first.Wait(); first.Out.String() != "a:1\nb:1\n" {
		t.Errorf("the first member has run %q", first.Out.String())
	}
}

func TestAMessageThatKillsEachMemberGoesToTheDeadLetters(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	letters := sh.Listen("dead/#", "--count", "1")
	sh.SendJobs("fatal\ngood\n")
	args := []string{"listen", "jobs", "--consumer-group", "billing", "--history", "--max-attempts", "2", "--dead-letter", "dead/jobs", "--count", "2",
		"--exec", `text=$(cat); echo "$text:$HEARSAY_ATTEMPT"; [ "$text" != fatal ] || kill -9 $PPID`}
	for _, want := range []string{"fatal:1\n", "fatal:2\n"} {
		j := sh.Start(args...)
		if j.Wait(); j.Out.String() != want {
			t.Fatalf("it prints %q, want %q: %s", j.Out.String(), want, j.Errs.String())
		}
	}
	sh.Start(args...).WantOutput("good:1\n")
	letters.WaitFor("dead-error=the reader died while the command ran dead-attempts=2]: fatal\n")
}

func TestAMemberThatIsStoppedRepeatsNothingAndBlamesNoMessage(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	sh.SendJobs("finishes\nis stopped\n")
	limit := []string{"--history", "--max-attempts", "1", "--exec"}
	sh.Member(append(limit, `kill -TERM $PPID; sleep 0.1; cat`)...).WantOutput("finishes")
	sh.Member(append(limit, `cat; echo; exec sleep 600`)...).WaitFor("is stopped\n").End(syscall.SIGTERM)
	sh.Member(append(limit, `echo "$(cat):$HEARSAY_ATTEMPT"`, "--count", "1")...).WantOutput("is stopped:1\n")
}

func TestMembersThatShareEachGetSomeAndNoneTwice(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	members := []*clitest.Job{sh.Member("--share").WaitFor("msg=working"), sh.Member("--share").WaitFor("msg=working")}
	sh.Refuses(exit.Failed, "shares its work", "listen", "jobs", "--consumer-group", "billing")
	sh.Refuses(exit.Failed, "reads other topics", "listen", "more", "--consumer-group", "billing", "--share")
	var jobs []string
	for i := range 100 {
		jobs = append(jobs, strings.Repeat("x", i+1))
	}
	sh.SendJobs(strings.Join(jobs, "\n") + "\n")
	printed := func() string { return members[0].Out.String() + members[1].Out.String() }
	clitest.Until(t, clitest.Patience, "all jobs", func() bool { return strings.Count(printed(), "\n") >= len(jobs) })
	got := strings.Fields(strings.ReplaceAll(printed(), "ann [jobs]:", ""))
	if slices.Sort(got); !slices.Equal(got, jobs) || members[0].Out.String() == "" || members[1].Out.String() == "" {
		t.Errorf("the members have printed %q and %q", members[0].Out.String(), members[1].Out.String())
	}
}

func TestFlagsThatAGroupCannotHaveAreRefused(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.Refuses(exit.BadUsage, "add --consumer-group", "listen", "--share")
	sh.Refuses(exit.BadUsage, "not a valid name for a consumer group", "listen", "--consumer-group", "")
	for _, flags := range [][]string{{"--resume", "file"}, {"--name", "n"}, {"--current"}, {"--until", "now"}, {"--drain", "1m"}, {"--skip", "7"}, {"--window", "0"}} {
		sh.Refuses(exit.BadUsage, flags[0], append([]string{"listen", "--consumer-group", "billing"}, flags...)...)
	}
}
