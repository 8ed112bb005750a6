package secrets

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/internal/format/access"
)

func TestPasswdSetsAndRemovesAUser(t *testing.T) {
	path := filepath.Join(t.TempDir(), "passwords")
	for _, step := range []struct {
		input string
		args  []string
		want  int
	}{
		{"first\n", []string{"anna"}, exit.OK},
		{"other", []string{"bob"}, exit.OK},
		{"second\r\n", []string{"anna"}, exit.OK},
		{"\n", []string{"anna"}, exit.BadUsage},
		{"x\n", []string{"a:b"}, exit.BadUsage},
		{"", []string{"bob", "--delete"}, exit.OK},
		{"", []string{"bob", "--delete"}, exit.Failed},
	} {
		var errs bytes.Buffer
		if code := clitest.Call(append([]string{"passwd", path}, step.args...), strings.NewReader(step.input), io.Discard, &errs); code != step.want {
			t.Errorf("%+v: exit %d, %q", step, code, errs.String())
		}
	}
	text, _ := os.ReadFile(path)
	users, err := access.ParsePasswords(string(text))
	if err != nil || !users.Check("anna", "second") || users.Check("bob", "other") {
		t.Errorf("the file is %q: %v", text, err)
	}
}
