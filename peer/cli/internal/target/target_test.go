package target

import (
	"strings"
	"testing"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/clitest"
)

func TestAnAddressWithoutAPortGetsTheUsualOne(t *testing.T) {
	clitest.WithService(t, "")
	own := clitest.ListenForAPI(t)
	defer api.Note("192.0.2.9", own)()
	for via, want := range map[string]string{
		"192.0.2.2": "192.0.2.2:7070", "::1": "[::1]:7070", "[::1]": "[::1]:7070", "localhost": "localhost:7070",
		"192.0.2.2:80": "192.0.2.2:80", "[::1]:80": "[::1]:80", "192.0.2.9": own,
	} {
		if got, err := (Peer{Via: via}).resolve(); err != nil || got.Via != want {
			t.Errorf("%s leads to %q (%v), want %s", via, got.Via, err, want)
		}
	}
	if _, err := (Peer{Via: "box.example"}).resolve(); err == nil || !strings.Contains(err.Error(), "--via box.example:7070") {
		t.Errorf("a host's name without a port: %v", err)
	}
}
