package keys

import (
	"go/build"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestKeyExchangeThatIsSwitchedOffIsNamed(t *testing.T) {
	path := filepath.Join(t.TempDir(), "mesh.key")
	if err := os.WriteFile(path, []byte(Generate()), 0o600); err != nil {
		t.Fatal(err)
	}
	// Since Go 1.27, these settings change only the default key exchanges, and a peer names its own.
	ignored := slices.Contains(build.Default.ReleaseTags, "go1.27")
	for _, setting := range []string{"tlsmlkem=0", "tlssecpmlkem=0"} {
		t.Setenv("GODEBUG", setting)
		_, err := Open(path)
		named := err != nil && strings.Contains(err.Error(), "GODEBUG")
		if ignored && err != nil || !ignored && !named {
			t.Errorf("with %s: %v", setting, err)
		}
	}
	t.Setenv("GODEBUG", "tlsmlkem=1")
	if _, err := Open(path); err != nil {
		t.Error(err)
	}
}
