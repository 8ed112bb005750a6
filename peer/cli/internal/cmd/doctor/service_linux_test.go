package doctor

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/internal/core/doctor"
	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/settings"
)

// findings runs the doctor in this process, and returns what it says by check.
func findings(t *testing.T, flags ...string) map[string]string {
	t.Helper()
	var out, errs bytes.Buffer
	clitest.Call(append([]string{"doctor", "--json"}, flags...), strings.NewReader(""), &out, &errs)
	var report doctor.Report
	if err := json.Unmarshal(out.Bytes(), &report); err != nil {
		t.Fatal(err, errs.String())
	}
	byCheck := map[string]string{}
	for _, f := range report.Findings {
		byCheck[f.Check] += string(f.Level) + ": " + f.Text + "\n"
	}
	return byCheck
}

func TestTheDoctorReadsTheSettingsOfTheService(t *testing.T) {
	listen := clitest.FreeAddr(t)
	clitest.WithService(t, "PEER_GROUP=none\nPEER_INTERFACE=lo\nPEER_LISTEN="+listen+"\nPEER_KEY_FILE="+clitest.NewKeyFile(t)+"\nexport PEER_JOIN=127.0.0.1:1\n")
	usual := serviceData
	t.Cleanup(func() { serviceData = usual })
	serviceData = t.TempDir()

	got := findings(t)
	if !strings.Contains(got["settings"], "from "+settings.ServiceFile) || !strings.Contains(got["settings"], "does not get PEER_JOIN") ||
		strings.Contains(got["keys"], "open") || !strings.Contains(got["paths"], serviceData) {
		t.Errorf("for the service: %q", got)
	}
	got = findings(t, "--group", "none", "--interface", "lo", "--listen", listen)
	if !strings.Contains(got["settings"], "not those of the service") || !strings.Contains(got["keys"], "open") || got["paths"] != "" {
		t.Errorf("for another peer: %q", got)
	}
}

func TestAPeerAndTheDoctorNameAFolderThatIsNewUnderAnotherName(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	pattern := filepath.Join(t.TempDir(), "disk", "{name}")
	ann := sh.StartPeer("ann", "--data", pattern).WaitFor("perhaps its disk is not mounted")
	sh.Want("id ", "send", "saved")
	ann.End(os.Interrupt)
	const renamed = "unused messages under another peer name"
	sh.Want(renamed, "doctor", "--name", "bob", "--data", pattern, "--group", "none", "--interface", "lo", "--listen", clitest.FreeAddr(t))
	sh.StartPeer("bob", "--data", pattern).WaitFor(renamed)
}
