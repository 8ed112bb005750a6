package site

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
	libraryrelease "hearsay/peer/internal/release"
)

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

func TestAReadWithAnEndNamesAStoppedMachine(t *testing.T) {
	t.Parallel()
	office, _, till := clitest.TwoPeers(t, "till")
	clitest.Until(t, clitest.Patience, "the till is on the roster", func() bool {
		return strings.Contains(office.Want("", "get", "$hearsay/member/#"), "member/till")
	})
	till.End(syscall.SIGTERM)
	clitest.Until(t, clitest.Patience, "the till is stopped", func() bool {
		return strings.Contains(office.Want("", "members", "--json"), `"stopped":[{"name":"till"`)
	})
	read := office.Start("listen", "--history", "--until", "now", "--allow-alone", "--require-complete")
	if code := read.Wait(); code != exit.OK || !strings.Contains(read.Errs.String(), "stopped=till") {
		t.Errorf("the read exits with %d, and logs %q", code, read.Errs.String())
	}
}
