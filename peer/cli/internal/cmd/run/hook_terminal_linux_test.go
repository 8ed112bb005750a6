package run

import (
	"strings"
	"testing"
	"time"

	"hearsay/internal/testkit"
	"hearsay/peer/cli/internal/clitest"
)

func TestAHookThatPromptsOnTheTerminalFailsAtOnce(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("till")
	sh.Send("--topic", "deploy", "v2")
	term := newTerminal(t)
	// The fields of /proc/PID/stat include the process group and the session. A session leader would acquire a serial port.
	const hook = `set -- $(cat /proc/$$/stat); [ $5 = $$ ] && [ $6 != $$ ] && echo "deploying $(cat)"; read -r answer </dev/tty`
	term.attach(sh.Prepare("listen", "deploy", "--history", "--max-attempts", "1", "--exec", hook)).Start()
	testkit.Eventually(t, time.Minute, "the hook gets its payload, and fails", func() bool {
		screen := term.output.String()
		return strings.Contains(screen, "deploying v2") && strings.Contains(screen, "is discarded")
	})
}
