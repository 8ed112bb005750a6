package send

import (
	"strings"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

func TestAnEmptyValueIsRefusedAndDeletesNothing(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	sh.Send("--topic", "price", "--keep", "1.09")
	for _, c := range []struct {
		input, source string
		code          int
		value         string
	}{
		{"", "", exit.BadUsage, "1.09"},
		{"", "-", exit.BadUsage, "1.09"},
		{"\n", "-", exit.BadUsage, "1.09"},
		{"", "--raw", exit.BadUsage, "1.09"},
		{"\n", "--lines", exit.Failed, "1.09"},
		{"1\n2\n\n3\r\n\r\n", "--lines", exit.Failed, "3"},
	} {
		j, code := sh.Pipe(c.input, "send", "--topic", "price", "--keep", c.source)
		if code != c.code || !strings.Contains(j.Errs.String(), " delete`") {
			t.Errorf("%q from %q: exit %d, %s", c.input, c.source, code, j.Errs.String())
		}
		sh.Start("get", "--raw", "price").WantOutput(c.value)
	}
	sh.Start("listen", "price", "--history", "--until", "now").WantOutput("ann [price]: 1.09\nann [price]: 1\nann [price]: 2\nann [price]: 3\n")

	sh.Send("--topic", "bell", "")
	sh.Imports(`{"topic":"price","keep":true,"text":""}`, "1 deleted")
}
