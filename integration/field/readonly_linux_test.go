package field_test

import (
	"strings"
	"testing"
)

// ProtectSystem=strict makes a second disk read-only for the service, whoever owns the folder.
func TestAReadOnlyDataFolderNamesTheSettingOfSystemd(t *testing.T) {
	t.Parallel()
	h := newHost(t, "sandboxed")
	h.sh("mkdir /run/disk; mount -n -t tmpfs -o ro tmpfs /run/disk")
	for _, folder := range []string{"/run/disk", "/run/disk/new"} {
		out, code := h.run("peer", "--interface", "lo", "--data", folder)
		if code == 0 || !strings.Contains(out, "ReadWritePaths=") {
			t.Errorf("with %s the peer exits with %d, and says: %s", folder, code, out)
		}
	}
}
