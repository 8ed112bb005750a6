package send

import (
	"fmt"
	"strings"
	"testing"

	"hearsay/internal/core/wire"
	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

func TestReadersSeeTheSendersID(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t).With("HEARSAY_KEY=inherited")
	other := clitest.NewShell(t)
	seed := clitest.FreeAddr(t)
	other.StartPeer("bob", "--listen", seed)
	sh.StartPeer("ann", "--join", seed)
	runner := sh.Listen("--count", "5", "--exec", `cat >/dev/null; echo "$HEARSAY_NAME $HEARSAY_TOPIC [$HEARSAY_KEY]"`)
	sh.Send("--topic", "orders", "--id", "order 17=~", "paid")
	other.Send("--topic", "orders", "--id", "order 17=~", "paid")
	runner.WaitFor("bob orders")
	sh.Send("--id", "plain", "paid")
	sh.Imports(`{"topic":"lines","text":"x","idempotency_key":"a\u0000"}`+"\n", "1 sent")

	full := []string{"--topic", "full", "--id", "last"} // all the headers and bytes that a head may have
	for i := range wire.MaxHeaders - 1 {
		full = append(full, "--header", fmt.Sprintf("%02d=v", i))
	}
	padding := wire.MaxHead - len("@full k= ~0000000000000000 ") - (wire.MaxHeaders-1)*len(" 00=v")
	sh.Send(append(full, "--header", "k="+strings.Repeat("v", padding), "x")...)
	runner.WantOutput("ann orders [order 17=~]\nbob orders [order 17=~]\nann  []\nann lines [hex:6100]\nann full [last]\n")

	sh.Send("--topic", "door", "--keep", "--id", "v1", "open")
	line := sh.Want(`"key":"v1"`, "get", "--json", "door")
	sh.Imports(line, "1 set") // the key of a printed line does not keep it from being sent again
	if again := sh.Want("open", "get", "--json", "door"); strings.Contains(again, `"key"`) {
		t.Errorf("the value is not set again: %s", again)
	}
}

func TestAMessageWithoutRoomForItsIDIsSentWithAWarning(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	peer := sh.StartPeer("ann")
	runner := sh.Listen("--count", "2", "--exec", `echo "$(wc -c) [$HEARSAY_KEY]"`)
	largest := wire.MaxBody - len("@t ~0000000000000000 ")
	const warning = `readers do not see the id "a"`
	for range 2 { // the second is a retry
		j, code := sh.Pipe(strings.Repeat("x", largest), "send", "--raw", "--json", "--topic", "t", "--id", "a")
		if code != exit.OK || !strings.Contains(j.Errs.String(), warning) || !strings.Contains(j.Out.String(), "readers do not see") {
			t.Fatalf("exit code %d: %s%s", code, j.Out.String(), j.Errs.String())
		}
	}
	peer.WaitFor("readers do not see the id")
	fitting := largest - len(" $key=b")
	if j, code := sh.Pipe(strings.Repeat("x", fitting), "send", "--raw", "--topic", "t", "--id", "b"); code != exit.OK || strings.Contains(j.Errs.String(), "readers") {
		t.Fatalf("exit code %d: %s", code, j.Errs.String())
	}
	runner.WantOutput(fmt.Sprintf("%d []\n%d [b]\n", largest, fitting))
}
