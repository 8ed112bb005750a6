package send

import (
	"strings"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

func TestAskSaysHowItsResponderHasFailed(t *testing.T) {
	t.Parallel()
	office, till, _ := clitest.TwoPeers(t, "till")
	for topic, c := range map[string]struct{ command, limit, why string }{
		"fails": {"echo secret; echo secret >&2; exit 3", "1m", "exit status 3"},
		"hangs": {"exec sleep 60", "10ms", "10ms"},
		"long":  {"head -c 70000 /dev/zero", "1m", "printed more than"},
	} {
		till.Listen("--topic", topic, "--reply", "--exec", c.command, "--exec-timeout", c.limit)
		j := office.ComesToSay(t, exit.Failed, c.why, "ask", "--topic", topic, "--timeout", "500ms")
		if said := j.Errs.String(); !strings.Contains(said, "responder at till failed") || strings.Contains(said, "secret") || j.Out.String() != "" {
			t.Errorf("it prints %q, and says %q", j.Out.String(), said)
		}
	}
	till.Listen("--topic", "again", "--reply", "--max-attempts", "2", "--exec", `cd "$TMPDIR"; test -e tried || { touch tried; exit 1; }; echo good`)
	office.Start("ask", "--topic", "again", "--timeout", "30s").WantOutput("till: good\n")
}

func TestCommandsNameAForgottenKey(t *testing.T) {
	t.Parallel()
	office, till := clitest.NewShell(t), clitest.NewShell(t)
	seed := clitest.FreeAddr(t)
	office.StartPeer("office", "--listen", seed, "--key-file", clitest.NewKeyFile(t))
	till.StartPeer("till", "--join", seed)
	const why = "it has a key, and this peer has none"
	till.ComesToSay(t, exit.Failed, why, "ask", "--topic", "a", "--timeout", "200ms")
	till.ComesToSay(t, exit.Failed, why, "send", "--once", "--group", "none", "--interface", "lo", "--join", seed, "--within", "500ms", "a")
	till.ComesToSay(t, exit.Failed, why, "listen", "--count", "1", "--timeout", "500ms")
	till.ComesToSay(t, exit.Failed, why, "get", "a")
	till.ComesToSay(t, exit.OK, why, "send", "a")
	till.ComesToSay(t, exit.OK, why, "who")
}
