package secrets

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/keys"
)

func TestKeygen(t *testing.T) {
	path := filepath.Join(t.TempDir(), "mesh.key")
	f, err := os.Create(path) // as a shell does for >
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	if code := clitest.Call([]string{"keygen"}, nil, f, io.Discard); code != exit.OK {
		t.Fatalf("exit %d", code)
	}
	if _, err := keys.ReadFile(path); err != nil {
		t.Error(err)
	}
	var a, b, errs bytes.Buffer
	if clitest.Call([]string{"keygen"}, nil, &a, &errs); clitest.Call([]string{"keygen"}, nil, &b, &errs) != exit.OK || a.String() == b.String() || errs.Len() > 0 {
		t.Errorf("%q, %q, %q", a.String(), b.String(), errs.String())
	}
}
