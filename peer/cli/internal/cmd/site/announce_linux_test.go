package site

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"hearsay/peer/cli/internal/clitest"
)

func TestAnnounceHoldsANameAcrossARestartOfItsPeer(t *testing.T) {
	t.Parallel()
	office, till := clitest.NewShell(t), clitest.NewShell(t)
	seed := clitest.FreeAddr(t)
	office.StartPeer("office", "--listen", seed)
	watcher := office.Start("who", "--watch", "till/+").WaitFor("watching")
	holder := till.Start("announce", "--wait", "till/3", "lane\t3").WaitFor("trying again")
	peer := till.StartPeer("till", "--join", seed)
	watcher.WaitFor(`arrived  till/3 at till: lane\t3`)
	office.Start("who").WantOutput("till/3 at till: lane\\t3\n")
	peer.End(syscall.SIGTERM)
	watcher.WaitFor("released till/3 at till:")
	till.StartPeer("till", "--join", seed)
	awaitSecond := func(line string) {
		clitest.Until(t, clitest.Patience, line, func() bool { return strings.Count(watcher.Out.String(), line) == 2 })
	}
	awaitSecond("arrived  till/3 at till:")
	holder.End(os.Interrupt)
	holder.WantOutput("")
	awaitSecond("released till/3 at till:")
	office.Start("who", "--json").WantOutput("")
}
