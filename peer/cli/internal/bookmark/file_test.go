package bookmark

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"hearsay/internal/testkit"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// A run that was killed while it wrote a line goes on before that line or behind it, whichever is right.
func TestResumeWithinLine(t *testing.T) {
	for _, test := range []struct{ written, position, left string }{
		{"", "before", ""},
		{"ann: 2", "before", ""},
		{"ann: 2\n", "behind", "ann: 2\n"},
		{"ann: 2\nanother program's\n", "before", "ann: 2\nanother program's\n"},
	} {
		dir := t.TempDir()
		path, out := filepath.Join(dir, "position"), filepath.Join(dir, "out")
		for name, text := range map[string]string{path: "before 0 7\n", path + ".new": "behind 7 14\n", out: "ann: 1\n" + test.written} {
			if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		stdout, err := os.OpenFile(out, os.O_APPEND|os.O_WRONLY, 0)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { must(t, stdout.Close()) })
		f, err := OpenFile(path, stdout)
		if err != nil {
			t.Fatal(err)
		}
		if left, _ := os.ReadFile(out); f.found != test.position || string(left) != "ann: 1\n"+test.left {
			t.Errorf("with %q it goes on %s the line, and the output is %q", test.written, f.found, left)
		}
	}
}

// When the position meets a full disk, its lines are not printed. So the output has each line once after the next run.
func TestFullDiskStopsBeforeTheLines(t *testing.T) {
	path := filepath.Join(t.TempDir(), "position")
	var out bytes.Buffer
	f, err := OpenFile(path, &out)
	must(t, err)
	must(t, f.Print([]byte("1\n"), fixedPosition("one")))
	f.write = func(name string, _ []byte, mode fs.FileMode) error {
		return errors.Join(os.WriteFile(name, nil, mode), syscall.ENOSPC)
	}
	if err := f.Print([]byte("2\n"), fixedPosition("two")); !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("the first run ends with %v", err)
	}
	f, err = OpenFile(path, &out)
	must(t, err)
	if f.found != "one" || out.String() != "1\n" {
		t.Errorf("the next run begins at %q, behind %q", f.found, out.String())
	}
}

// validPosition is one that an earlier release has stored.
func validPosition(t *testing.T) string {
	t.Helper()
	position, err := OpenSlots("../../../testdata/data/v1", io.Discard, false, nil).Start()
	must(t, err)
	return position
}

func TestEachStoreResumesAndReportsDamage(t *testing.T) {
	for name, open := range map[string]func(dir string, out io.Writer) (Store, error){
		"file": func(dir string, out io.Writer) (Store, error) { return OpenFile(filepath.Join(dir, "position"), out) },
		"slots": func(dir string, out io.Writer) (Store, error) {
			return OpenSlots(dir, out, false, slog.New(slog.DiscardHandler)), nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			var out bytes.Buffer
			reopen := func() Store {
				store, err := open(dir, &out)
				must(t, err)
				return store
			}
			first := reopen()
			if position, err := first.Start(); position != "" || err != nil {
				t.Errorf("the first run begins at %q (%v)", position, err)
			}
			must(t, first.Print([]byte("a\n"), fixedPosition(validPosition(t))))
			first.Close()
			if position, err := reopen().Start(); position != validPosition(t) || err != nil || out.String() != "a\n" {
				t.Errorf("the second run begins at %q (%v), behind %q", position, err, out.String())
			}
			must(t, os.WriteFile(first.Path(), []byte("AaBbCc\n"), 0o600))
			if position, err := reopen().Start(); position != "" || err == nil {
				t.Errorf("after damage it begins at %q (%v)", position, err)
			}
		})
	}
}

func TestClaimKeepsForeignContent(t *testing.T) {
	path := filepath.Join(t.TempDir(), "position")
	must(t, os.WriteFile(path, fmt.Appendln(nil, validPosition(t)), 0o600))
	must(t, os.WriteFile(path+".side", []byte("precious"), 0o600))
	var warnings []string
	warn := func(text string) { warnings = append(warnings, text) }
	release, err := Claim(path, warn, Sidecar{".side", func([]byte) bool { return false }})
	must(t, err)
	defer release()
	if len(warnings) != 1 {
		t.Fatalf("it warns of %q", warnings)
	}
	_, kept, _ := strings.Cut(warnings[0], "is kept in ")
	if data, err := os.ReadFile(kept); string(data) != "precious" {
		t.Errorf("the copy has %q (%v)", data, err)
	}
}

func TestAPositionIsReadAsAnEditorSavesIt(t *testing.T) {
	const position = "AQID-_x"
	for form, path := range testkit.SavedFiles(t, position+"\n") {
		if got, err := ReadFile(path); err != nil || got != position {
			t.Errorf("%s: got %q (%v)", form, got, err)
		}
	}
}
