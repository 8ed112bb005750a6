package cli

import (
	"strings"
	"testing"

	"hearsay/peer/cli/internal/exit"
)

// comesToSay repeats a command until it has the text on standard error. So a slow machine may miss the command's own timeout.
func (sh shell) comesToSay(t *testing.T, code int, text string, args ...string) (j *job) {
	t.Helper()
	until(t, patience, strings.Join(args, " ")+" says "+text, func() bool {
		j = sh.start(args...)
		return j.wait() == code && strings.Contains(j.errs.String(), text)
	})
	return j
}

func TestAskSaysHowItsResponderHasFailed(t *testing.T) {
	t.Parallel()
	office, till, _ := twoPeers(t, "till")
	for topic, c := range map[string]struct{ command, limit, why string }{
		"fails": {"echo secret; echo secret >&2; exit 3", "1m", "exit status 3"},
		"hangs": {"exec sleep 60", "10ms", "10ms"},
		"long":  {"head -c 70000 /dev/zero", "1m", "printed more than"},
	} {
		till.listen("--topic", topic, "--reply", "--exec", c.command, "--exec-timeout", c.limit)
		j := office.comesToSay(t, exit.Failed, c.why, "ask", "--topic", topic, "--timeout", "500ms")
		if said := j.errs.String(); !strings.Contains(said, "responder at till failed") || strings.Contains(said, "secret") || j.out.String() != "" {
			t.Errorf("it prints %q, and says %q", j.out.String(), said)
		}
	}
	till.listen("--topic", "again", "--reply", "--exec", `cd "$TMPDIR"; test -e tried || { touch tried; exit 1; }; echo good`)
	office.start("ask", "--topic", "again", "--timeout", "30s").wantOutput("till: good\n")
}

func TestCommandsNameAForgottenKey(t *testing.T) {
	t.Parallel()
	office, till := newShell(t), newShell(t)
	seed := freeAddr(t)
	office.startPeer("office", "--listen", seed, "--key-file", newKeyFile(t))
	till.startPeer("till", "--join", seed)
	const why = "it has a key, and this peer has none"
	till.comesToSay(t, exit.Failed, why, "ask", "--topic", "a", "--timeout", "200ms")
	till.comesToSay(t, exit.Failed, why, "send", "--once", "--group", "none", "--interface", "lo", "--join", seed, "--within", "500ms", "a")
	till.comesToSay(t, exit.Failed, why, "listen", "--count", "1", "--timeout", "500ms")
	till.comesToSay(t, exit.Failed, why, "get", "a")
	till.comesToSay(t, exit.OK, why, "send", "a")
	till.comesToSay(t, exit.OK, why, "who")
}
