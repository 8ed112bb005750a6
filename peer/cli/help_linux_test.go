package cli

import (
	"os"
	"strings"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

func TestEveryFlagThatOffersNoneTakesIt(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	var flags []string
	for _, flag := range subcommand(quietParser(new(commands), nil).Model.Node, "run").Flags {
		if strings.Contains(flag.Help, "value none") && flag.Name != "group" { // PreparePeer sets that
			flags = append(flags, "--"+flag.Name, "none")
		}
	}
	if !strings.Contains(strings.Join(flags, " "), "--data none") {
		t.Fatalf("the help offers only %v", flags)
	}
	peer := sh.PreparePeer("ann", flags...)
	peer.Cmd.Dir = t.TempDir()
	peer.Start().WaitFor("msg=listening")
	if code := peer.End(os.Interrupt); code != exit.OK || strings.Contains(peer.Errs.String(), "--data") {
		t.Errorf("exit %d: %s", code, peer.Errs.String())
	}
	if made, err := os.ReadDir(peer.Cmd.Dir); err != nil || len(made) > 0 {
		t.Errorf("the peer has made %v (%v)", made, err)
	}
}

func TestACurrentMeshHearsNothingOfOldReleases(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	members := sh.Start("members", "--timeout", "100ms")
	if code := members.Wait(); code != exit.OK || strings.Contains(members.Errs.String(), "release") {
		t.Errorf("members exits with %d, and says: %s", code, members.Errs.String())
	}
}

func TestSendWarnsThatTimeoutNeedsOnce(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	sh.Start("send", "--timeout", "1s", "hello").WaitFor("--timeout has no effect without --once")
}
