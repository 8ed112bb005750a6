package run

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/internal/sys/pipe"
)

func TestAPeerPrintsAgainWhatStayedInItsPipe(t *testing.T) {
	t.Parallel()
	for _, flag := range []string{"--resume", "--data"} {
		t.Run(flag, func(t *testing.T) {
			t.Parallel()
			group, path := clitest.FreeGroup(), filepath.Join(t.TempDir(), "position")
			ann := clitest.StartPeer(t, group, "ann")
			bob := clitest.StartPeer(t, group, "bob", flag, path)
			clitest.Until(t, clitest.Patience, "a link", func() bool { return len(ann.Status().Links) == 1 })
			_, err := fmt.Fprintln(ann.Stdin, "read")
			clitest.Must(t, err)
			bob.WantLine("ann: read")
			_, err = fmt.Fprintln(ann.Stdin, "unread")
			clitest.Must(t, err)
			clitest.Until(t, clitest.Patience, "a line waits in the pipe", func() bool {
				unread, _, _ := pipe.Unread(bob.Out.(*os.File))
				return unread > 0
			})
			clitest.Must(t, bob.Cmd.Process.Signal(syscall.SIGTERM))
			clitest.Must(t, bob.Cmd.Wait())

			bob = clitest.StartPeer(t, group, "bob", flag, path)
			_, err = fmt.Fprintln(ann.Stdin, "later")
			clitest.Must(t, err)
			bob.WantLine("ann: unread")
		})
	}
}
