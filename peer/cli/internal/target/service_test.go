package target

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/clitest"
)

func TestClientsFallBackToTheService(t *testing.T) {
	service := clitest.ListenForAPI(t)
	key := filepath.Join(t.TempDir(), "mesh.key")
	if err := os.WriteFile(key, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	clitest.WithService(t, fmt.Sprintf("PEER_HTTP=%s\n#PEER_HTTP=127.0.0.1:1\n PEER_KEY_FILE = \"%s\"\r\n", service, key))

	found, err := Peer{}.find()
	if err != nil || found.Via != service || found.KeyFile == nil || *found.KeyFile != key {
		t.Errorf("found %+v (%v), want the service and its key", found, err)
	}
	if found, err := (Peer{Via: "other"}).find(); err == nil {
		t.Errorf("a peer that was asked for by name was taken for %+v", found)
	}

	own := clitest.ListenForAPI(t)
	defer api.Note("own", own)()
	found, err = Peer{Via: "own"}.find()
	if err != nil || found.Via != own || found.KeyFile != nil {
		t.Errorf("found %+v (%v), want the user's own peer, without the service's key", found, err)
	}
}

func TestClientsSayWhyTheServiceIsOutOfReach(t *testing.T) {
	for settings, want := range map[string]string{
		"PEER_HTTP=none":        "give PEER_HTTP a fixed port",
		"PEER_HTTP=127.0.0.1:0": "give PEER_HTTP a fixed port",
		"PEER_HTTP=127.0.0.1:1": "systemctl status hearsay",
	} {
		clitest.WithService(t, settings)
		_, err := Peer{}.find()
		if !errors.Is(err, api.ErrNoPeer) || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q in it", settings, err, want)
		}
	}
}
