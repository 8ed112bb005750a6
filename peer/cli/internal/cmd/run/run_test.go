package run

import (
	"io"
	"os"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/cli/internal/iostreams"
)

func TestExpectOpenLowersBothWarningsToInfo(t *testing.T) {
	t.Parallel()
	for flag, level := range map[string]string{"--expect-open": "INFO", "--expect-open=false": "WARN"} {
		p := clitest.StartPeer(t, clitest.FreeGroup(), "ann", flag, "--http", "0.0.0.0:0")
		for _, text := range []string{"this mesh is open", "the API is open"} {
			line := "level=" + level + ` msg="` + text
			clitest.Until(t, clitest.Patience, line, func() bool { return strings.Contains(p.Stderr.String(), line) })
		}
	}
}

// A quiet peer prints no messages. One whose API others of the network reach says that in its log.
func TestQuietWithOpenAPI(t *testing.T) {
	t.Parallel()
	group := clitest.FreeGroup()
	a, b := clitest.StartPeer(t, group, "ann"), clitest.StartPeer(t, group, "bob", "--quiet", "--http", "0.0.0.0:0")
	clitest.Until(t, clitest.Patience, "a link", func() bool { return len(a.Status().Links) == 1 })
	io.WriteString(a.Stdin, "hello\n")
	clitest.Until(t, clitest.Patience, "bob has it", func() bool { return b.Status().Messages.Delivered == 1 })
	b.Cmd.Process.Signal(os.Interrupt)
	if printed, err := io.ReadAll(b.Stdout); err != nil || len(printed) > 0 {
		t.Errorf("it prints %q (%v)", printed, err)
	}
	for p, times := range map[*clitest.Process]int{a: 0, b: 1} {
		if n := strings.Count(p.Stderr.String(), "the API is open: anyone who can reach it"); n != times {
			t.Errorf("%d lines say that the API at %s is open, want %d", n, p.API, times)
		}
	}
}

// A peer whose standard output nobody reads lives on, and leaves when it is told to.
func TestUnreadOutput(t *testing.T) {
	t.Parallel()
	group := clitest.FreeGroup()
	a, b := clitest.StartPeer(t, group, "ann"), clitest.StartPeer(t, group, "bob")
	clitest.Until(t, clitest.Patience, "a link", func() bool { return len(a.Status().Links) == 1 })
	line := strings.Repeat("x", wire.MaxBody) + "\n"
	for range 10 {
		io.WriteString(a.Stdin, line)
	}
	clitest.Until(t, clitest.Patience, "bob has all", func() bool { return b.Status().Messages.Delivered == 10 })
	b.Cmd.Process.Signal(os.Interrupt)
	ended := make(chan error, 1)
	go func() { _, err := b.Cmd.Process.Wait(); ended <- err }()
	select {
	case err := <-ended:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(3 * iostreams.FlushFor):
		t.Fatal("a peer whose output is not read does not leave")
	}
	clitest.Until(t, clitest.Patience, "a word about what it did not print", func() bool { // which may arrive after its end
		return strings.Contains(b.Stderr.String(), "standard output is not read")
	})
}

// A peer whose standard output is gone says goodbye and exits with 1.
func TestBrokenOutput(t *testing.T) {
	t.Parallel()
	group := clitest.FreeGroup()
	a, b := clitest.StartPeer(t, group, "ann"), clitest.StartPeer(t, group, "bob")
	clitest.Until(t, clitest.Patience, "a link", func() bool { return len(a.Status().Links) == 1 })
	b.Out.Close()
	io.WriteString(a.Stdin, "hello\n")
	b.Cmd.Wait()
	if code := b.Cmd.ProcessState.ExitCode(); code != exit.Failed || !strings.Contains(b.Stderr.String(), "peer: standard output: ") {
		t.Errorf("exit %d, standard error %q", code, b.Stderr.String())
	}
	clitest.Until(t, clitest.Patience, "a goodbye", func() bool { return strings.Contains(a.Stderr.String(), "reason=goodbye") })
}
