//go:build unix

package keys

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func TestModesThatAPlaceForbids(t *testing.T) {
	t.Setenv("CREDENTIALS_DIRECTORY", "")
	for path, want := range map[string]fs.FileMode{
		"/run/secrets/mesh.key":                     0,
		"/var/run/secrets/hearsay/mesh.key":         0,
		"/run/credentials/hearsay.service/mesh.key": 0o037,
		"/run/secrets-old/mesh.key":                 0o077,
		"/run/secrets/../mesh.key":                  0o077,
		"/etc/hearsay/mesh.key":                     0o077,
	} {
		if got := forbiddenModes(path); got != want {
			t.Errorf("%s forbids %o, want %o", path, got, want)
		}
	}
}

func TestCredentialOfSystemdIsRead(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "mesh.key")
	if err := os.WriteFile(path, []byte(Generate()), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		credentials string
		mode        fs.FileMode
		read        bool
	}{{dir, 0o440, true}, {dir, 0o444, false}, {"", 0o440, false}} {
		t.Setenv("CREDENTIALS_DIRECTORY", test.credentials)
		if err := os.Chmod(path, test.mode); err != nil {
			t.Fatal(err)
		}
		if _, err := ReadFile(path); (err == nil) != test.read {
			t.Errorf("%+v: %v", test, err)
		}
	}
}
