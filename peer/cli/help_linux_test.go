package cli

import (
	"os"
	"strings"
	"testing"

	"hearsay/peer/cli/internal/exit"
)

func TestEveryFlagThatOffersNoneTakesIt(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	var flags []string
	for _, flag := range subcommand(quietParser(new(commands), nil).Model.Node, "run").Flags {
		if strings.Contains(flag.Help, "value none") && flag.Name != "group" { // preparePeer sets that
			flags = append(flags, "--"+flag.Name, "none")
		}
	}
	if !strings.Contains(strings.Join(flags, " "), "--data none") {
		t.Fatalf("the help offers only %v", flags)
	}
	peer := sh.preparePeer("ann", flags...)
	peer.cmd.Dir = t.TempDir()
	peer.start().waitFor("msg=listening")
	if code := peer.end(os.Interrupt); code != exit.OK || strings.Contains(peer.errs.String(), "--data") {
		t.Errorf("exit %d: %s", code, peer.errs.String())
	}
	if made, err := os.ReadDir(peer.cmd.Dir); err != nil || len(made) > 0 {
		t.Errorf("the peer has made %v (%v)", made, err)
	}
}

func TestACurrentMeshHearsNothingOfOldReleases(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	members := sh.start("members", "--timeout", "100ms")
	if code := members.wait(); code != exit.OK || strings.Contains(members.errs.String(), "release") {
		t.Errorf("members exits with %d, and says: %s", code, members.errs.String())
	}
}

func TestSendWarnsThatTimeoutNeedsOnce(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	sh.start("send", "--timeout", "1s", "hello").waitFor("--timeout has no effect without --once")
}
