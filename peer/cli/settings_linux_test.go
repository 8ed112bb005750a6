package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

func settingsFile(t *testing.T, text string) string {
	path := filepath.Join(t.TempDir(), "site.env")
	clitest.Must(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func TestEveryCommandReadsASettingsFile(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	socket := filepath.Join(t.TempDir(), "my peer.sock")
	file := settingsFile(t, "\ufeffexport PEER_SOCKET='"+socket+"'\r\nPEER_RETAIN=1h # why\r\nPEER_LINKS=1\r\nPEER_NAME=file\r\nPEER_HTTP=\r\nPEER_COLOR=red\r\n")
	peer := sh.With("PEER_LINKS=2").PreparePeer("flag", "--env-file", file).Start().WaitFor("msg=API")
	peer.WaitFor(`"PEER_COLOR" in ` + file + " is unknown").WaitFor("addr=http://127.0.0.1:")

	elsewhere := clitest.NewShell(t)
	for _, want := range []string{`"name": "flag"`, `"links": 2`, `"retain_ms": 3600000`} {
		elsewhere.Want(want, "status", "--env-file", file)
	}
	elsewhere.Want("id ", "--env-file", file, "send", "--topic", "a", "--keep", "kept")
	elsewhere.With("PEER_ENV_FILE="+file).Want("kept", "get", "a")
	elsewhere.Refuses(exit.BadUsage, "no such file", "health", "--env-file", file+"x")
	elsewhere.Refuses(exit.BadUsage, "line 2 is not NAME=VALUE", "keygen", "--env-file", settingsFile(t, "\ndata: /srv"))
	elsewhere.Refuses(exit.BadUsage, "has more than", "keygen", "--env-file", "/dev/zero")
	elsewhere.Refuses(exit.BadUsage, "is empty", "keygen", "--env-file", "")
}

func TestANearMissGetsAWarning(t *testing.T) {
	for name, meant := range map[string]string{
		"PEER_DATA_DIR": "PEER_DATA", "PEER_DATADIR": "PEER_DATA", "HEARSAY_DATA": "PEER_DATA", "HEARSAY_KEY_FILE": "PEER_KEY_FILE",
		"HEARSAY_DATA_DIR": "PEER_DATA", "PEER_RETENTION": "PEER_RETAIN", "PEER_HTTP_ADDR": "PEER_HTTP", "HEARSAY_NAME": "PEER_NAME",

		"HEARSAY_PORT": "", "HEARSAY_SERVICE_HOST": "", "HEARSAY_LAB": "", "HEARSAY_PORT_49152_TCP_ADDR": "", "PEER_ADDRESS": "",
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(name, "secret")
			said := complaints("keygen")
			if meant == "" && said != "" || meant != "" && strings.Count(said, "did you mean "+meant+"?") != 1 || strings.Contains(said, "secret") {
				t.Errorf("it says %q, want the suggestion %q", said, meant)
			}
		})
	}
	t.Setenv("HEARSAY_ID", "a.1")
	t.Setenv("HEARSAY_NAME", "ann")
	if said := complaints("keygen"); said != "" {
		t.Errorf("in a handler it says %q", said)
	}
}

func TestDataNoneIsNoFolderUnlessOneHasThatName(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	here := t.TempDir()
	run := func(data string) (status, log string) {
		j := sh.With("PEER_DATA=" + data).PreparePeer("ann")
		j.Cmd.Dir = here
		j.Start().WaitFor("msg=API")
		status = sh.Want("retain_ms", "status")
		j.End(os.Interrupt)
		return status, j.Errs.String()
	}
	status, _ := run("none")
	if made, _ := os.ReadDir(here); len(made) > 0 || strings.Contains(status, `"disk"`) || !strings.Contains(status, `"retain_ms": 600000,`) {
		t.Errorf("it has made %v, and its status is %s", made, status)
	}
	run("./none")
	if status, log := run("none"); !strings.Contains(status, `"disk"`) || !strings.Contains(log, "write ./none") {
		t.Errorf("beside such a folder: %s%s", log, status)
	}
	if _, log := run("d # SSD"); !strings.Contains(log, "with a comment in its name") || !strings.Contains(log, "saving messages") {
		t.Errorf("with a comment: %s", log)
	}
}
