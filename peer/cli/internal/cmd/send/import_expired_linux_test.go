package send

import (
	"os"
	"path/filepath"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

func TestAValueThatHasExpiredSinceItsExportStaysExpired(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	folder := filepath.Join(t.TempDir(), "data")
	peer := sh.StartPeer("ann", "--data", folder)
	sh.Send("--topic", "hours", "--keep", "--ttl", "1h", "9-18")
	sh.Send("--topic", "offer", "--keep", "full price") // It must not return either.
	reader := sh.Listen("--current", "--json", "--count", "3")
	sh.Send("--topic", "offer", "--keep", "--ttl", "3s", "half price")
	if code := reader.Wait(); code != exit.OK {
		t.Fatal(reader.Errs.String())
	}
	sh.ComesToSay(t, exit.Failed, "no kept value", "get", "offer")
	peer.End(os.Interrupt)
	dump := sh.Want("half price", "data", "dump", "--json", folder)

	other := clitest.NewShell(t)
	other.StartPeer("bob")
	other.Imports(reader.Out.String(), "2 set, 1 skipped as expired")
	if j, code := other.Pipe(dump, "send", "--import"); code != exit.OK {
		t.Fatal(j.Errs.String())
	}
	other.Start("get", "#").WantOutput("hours: 9-18\n")
	other.Want(`"expires_at"`, "get", "--json", "hours")
}
