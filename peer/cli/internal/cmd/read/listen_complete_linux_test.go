package read

import (
	"os"
	"strings"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

func TestListenSaysWhenItsAnswerMayBeShort(t *testing.T) {
	t.Parallel()
	office, till, tillsPeer := clitest.TwoPeers(t, "till")
	till.Send("paid")
	wantRun := func(code int, printed, said string, flags ...string) {
		t.Helper()
		j := office.Start(append([]string{"listen"}, flags...)...)
		got := j.Wait()
		warns := strings.Contains(j.Errs.String(), "may be missing messages")
		if got != code || j.Out.String() != printed || warns != (said != "") || !strings.Contains(j.Errs.String(), said) {
			t.Errorf("%q: exit %d, %q, %q; want %d, %q, %q", flags, got, j.Out.String(), j.Errs.String(), code, printed, said)
		}
	}
	const paid = "till: paid\n"
	wantRun(exit.OK, paid, "", "--since", "5m", "--until", "now", "--require-complete")
	wantRun(exit.OK, paid, "raise --retain", "--since", "1h", "--until", "now")
	wantRun(exit.OK, paid, "incomplete=expired", "--since", "1h", "--count", "1")
	wantRun(exit.Failed, "paid", "raise --retain", "--since", "1h", "--until", "now", "--require-complete", "--exec", "cat")
	wantRun(exit.Failed, "", "raise --retain", "--since", "1h", "--require-complete")

	live := office.Listen()
	tillsPeer.End(os.Interrupt)
	live.WaitFor("state=alone")
	wantRun(exit.OK, paid, "incomplete=alone", "--history", "--until", "now")
	wantRun(exit.Failed, paid, "--allow-alone", "--history", "--until", "now", "--require-complete")
	wantRun(exit.OK, paid, "", "--history", "--until", "now", "--require-complete", "--allow-alone")

	office.Refuses(exit.BadUsage, "add --since or --until", "listen", "--require-complete")
}

func TestAReportFailsWhileAMachineIsMissing(t *testing.T) {
	t.Parallel()
	office, till, tillsPeer := clitest.TwoPeers(t, "till")
	live := office.Listen()
	till.Send("paid")
	live.WaitFor("paid")
	tillsPeer.End(os.Kill)
	live.WaitFor("state=alone")

	report := []string{"listen", "--since", "1h", "--until", "now"} // An hour is more than the retention.
	j := office.Start(report...)
	if code := j.Wait(); code != exit.Failed || j.Out.String() != "till: paid\n" || !strings.Contains(j.Errs.String(), "is unreachable") {
		t.Errorf("exit %d, %q, %q", code, j.Out.String(), j.Errs.String())
	}
	office.Start(append(report, "--allow-incomplete")...).WantOutput("till: paid\n")
	office.Refuses(exit.BadUsage, "for a read with --until", "listen", "--allow-incomplete")
}
