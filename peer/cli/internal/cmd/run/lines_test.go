package run

import (
	"io"
	"testing"

	"hearsay/peer/cli/internal/clitest"
)

func TestPeerDecodesItsInput(t *testing.T) {
	t.Parallel()
	group := clitest.FreeGroup()
	ann := clitest.StartPeer(t, group, "ann")
	bob := clitest.StartPeer(t, group, "bob")
	clitest.Until(t, clitest.Patience, "a link", func() bool { return len(ann.Status().Links) > 0 && len(bob.Status().Links) > 0 })
	if _, err := io.WriteString(ann.Stdin, "\xff\xfeh\x00i\x00\r\x00\n\x00"); err != nil {
		t.Fatal(err)
	}
	bob.WantLine("ann: hi")
}
