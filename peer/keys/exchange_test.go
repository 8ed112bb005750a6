package keys

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestKeyExchangeThatIsSwitchedOffIsNamed(t *testing.T) {
	path := filepath.Join(t.TempDir(), "mesh.key")
	if err := os.WriteFile(path, []byte(Generate()), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, setting := range []string{"tlsmlkem=0", "tlssecpmlkem=0"} {
		t.Setenv("GODEBUG", setting)
		if _, err := Open(path); err == nil || !strings.Contains(err.Error(), "GODEBUG") {
			t.Errorf("with %s: %v", setting, err)
		}
	}
	t.Setenv("GODEBUG", "tlsmlkem=1")
	if _, err := Open(path); err != nil {
		t.Error(err)
	}
}
