package send

import (
	"testing"

	"hearsay/peer/cli/internal/clitest"
)

func TestArgumentsThatAreNotUTF8KeepTheirBytes(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	sh.Send("--topic", "menu", "--keep", "--id", "k\xff", "caf\xe9")
	sh.Want("caf\xe9", "get", "--raw", "menu")
	sh.Send("--topic", "menu", "--keep", "--id", "k\xfe", "th\xe9")
	sh.Want(`"key":"hex:6bfe"`, "get", "--json", "menu")
}
