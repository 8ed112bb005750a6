package send

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

func TestAStreamWarnsWhenItsNeighborStopsAnswering(t *testing.T) {
	t.Parallel()
	office, till, neighbor := clitest.TwoPeers(t, "till")
	reader := till.Listen()
	stream := office.Prepare("send", "--lines", "--json")
	lines, err := stream.Cmd.StdinPipe()
	clitest.Must(t, err)
	stream.Start()
	_, _ = fmt.Fprintln(lines, "first")
	stream.WaitFor("trace_id")
	reader.WaitFor("first")
	_, _ = fmt.Fprintln(lines, "second") // The command has checked the first one when it sends this.
	reader.WaitFor("second")
	before := stream.Errs.String()

	clitest.Must(t, neighbor.Cmd.Process.Signal(syscall.SIGSTOP))
	clitest.Until(t, clitest.Patience, "the command warns", func() bool {
		_, _ = fmt.Fprintln(lines, "more")
		return strings.Contains(stream.Errs.String(), "no neighbor")
	})
	clitest.Must(t, lines.Close())
	if code := stream.Wait(); code != exit.OK || before != "" || strings.Count(stream.Errs.String(), "warning") != 1 {
		t.Errorf("exit %d, with %q before the fault, and then %q", code, before, stream.Errs.String())
	}
}
