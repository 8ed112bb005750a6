package secrets

import (
	"bytes"
	"encoding/binary"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/internal/testkit"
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
		{"x\x00\n\x00", []string{"anna"}, exit.BadUsage},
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

// passwdOn runs the command on a file with the given content, and returns the content afterward.
func passwdOn(t *testing.T, content, input, user string) (after string, code int) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "passwords")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	code = clitest.Call([]string{"passwd", path, user}, strings.NewReader(input), io.Discard, io.Discard)
	data, _ := os.ReadFile(path)
	return string(data), code
}

func TestPasswdTakesFileAndPasswordAsTheyAreSaved(t *testing.T) {
	file, _ := passwdOn(t, "# Büro\n", "first", "jürgen")
	inputs := testkit.SavedForms("zwölf\n")
	for form, content := range testkit.SavedForms(file) {
		after, _ := passwdOn(t, content, inputs[form], "bob")
		users, err := access.ParsePasswords(after)
		if err != nil || !users.Check("jürgen", "first") || !users.Check("bob", "zwölf") || !strings.HasPrefix(after, "# Büro") {
			t.Errorf("%s: the file is %q (%v)", form, after, err)
		}
	}
}

func TestPasswdLeavesAFileThatItWouldDamage(t *testing.T) {
	file, _ := passwdOn(t, "", "first", "anna")
	wide := testkit.UTF16(binary.LittleEndian, file)
	for name, content := range map[string]string{
		"UTF-16 that is cut short":    wide[:len(wide)-1],
		"UTF-16 without a mark":       wide[2:],
		"UTF-16, and a line of ASCII": wide + "bob:$6$a$bc\n",
	} {
		if after, code := passwdOn(t, content, "second", "anna"); code != exit.Failed || after != content {
			t.Errorf("%s: exit %d, and the file is %q", name, code, after)
		}
	}
}
