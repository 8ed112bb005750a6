package site

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

func TestHealthCallsTheProgramByItsName(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, "{\"status\":\"ok\",\"warning\":\"`hearsay listen` lists them\"}")
	}))
	defer server.Close()
	if code, got := clitest.CallAs("bus", "health", "--via", server.Listener.Addr().String()); code != exit.OK || got != "ok, but `bus listen` lists them\n" {
		t.Errorf("it exits with %d, and prints %q", code, got)
	}
}

func TestHealthTellsOfDamageBesideOK(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	data := t.TempDir()
	ann := sh.StartPeer("ann", "--data", data)
	sh.Want("id ", "send", "saved")
	ann.End(os.Interrupt)
	segments, err := filepath.Glob(filepath.Join(data, "*.seg"))
	clitest.Must(t, err)
	clitest.Must(t, os.Remove(segments[0]))
	sh.StartPeer("ann", "--data", data)
	sh.Want("ok, but the peer has found damage", "health")
}
