package cli

import (
	"context"
	"strings"
	"testing"
)

func TestOnlyRunsThatRanAreCounted(t *testing.T) {
	good, _, _ := stories(t)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	code, text, _ := runLab(t, ctx, "run", good, "--engine", "sim", "--seeds", "1..20", "--out", t.TempDir())
	for _, want := range []string{"Not judged: ", " was interrupted: ", "interrupted after 0 of 20 runs, 0 not as expected\n"} {
		if code != exitFailed || !strings.Contains(text, want) {
			t.Errorf("want %q: exit %d, %s", want, code, text)
		}
	}
}
