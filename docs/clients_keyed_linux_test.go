package docs

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"hearsay/internal/testkit"
	"hearsay/peer/node/nodetest"
)

func TestHTTPClientsReachAKeyedSiteByItsSocket(t *testing.T) {
	testkit.Slow(t)
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
	t.Parallel()
	program := build(t, "peer")
	key, err := exec.Command(program, "keygen").Output()
	must(t, err)
	keyFile := filepath.Join(t.TempDir(), "mesh.key")
	must(t, os.WriteFile(keyFile, key, 0o600))
	for name, newClient := range map[string]func(t *testing.T, peer string) *httpClient{"python": pythonClient, "node": nodeClient} {
		t.Run(name, func(t *testing.T) {
			socket := filepath.Join(t.TempDir(), "s")
			flags := []string{"--key-file", keyFile, "--group", "none", "--listen", nodetest.Addr(t), "--data", t.TempDir(), "--quiet"}
			c := newClient(t, socket)
			c.startReading()
			for _, text := range []string{"21.5 °C", "after a restart"} {
				c.publish([]byte(text))
				c.answers.until(t, "trying again")
				peer := start(t, []string{"PEER_SOCKET=" + socket}, program, flags...)
				c.answers.until(t, `"trace_id"`)
				if got, want := c.shown.until(t, ""), `notes: "`+text+`"`; got != want {
					t.Fatalf("the reader shows %q, want %q", got, want)
				}
				peer.stop()
			}
		})
	}
}
