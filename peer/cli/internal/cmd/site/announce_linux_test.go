package site

import (
	"os"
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
	till.StartPeer("till2", "--join", seed)
	watcher.WaitFor("arrived  till/3 at till2")
	holder.End(os.Interrupt)
	holder.WantOutput("")
	watcher.WaitFor("released till/3 at till2")
	office.Start("who", "--json").WantOutput("")
}
