package bookmark

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
)

func TestPassRarelyReplacesTheFileAndSurvivesAKill(t *testing.T) {
	path := filepath.Join(t.TempDir(), "position")
	reopen := func() *File {
		f, err := OpenFile(path, io.Discard)
		must(t, err)
		return f
	}
	want := func(when, position string) {
		t.Helper()
		if found := reopen().found; found != position {
			t.Errorf("%s the next run begins at %q, want %q", when, found, position)
		}
	}
	f := reopen()
	replaced := 0
	f.write = func(name string, data []byte, mode fs.FileMode) error {
		replaced++
		return os.WriteFile(name, data, mode)
	}
	for i := 1000; i >= 0; i-- { // they get shorter
		must(t, f.Pass(fixedPosition(fmt.Sprint("p", i))))
	}
	if replaced != 2 {
		t.Errorf("the file was replaced %d times", replaced)
	}
	want("after a kill", "p0")

	must(t, f.Print([]byte("a\n"), fixedPosition("printed")))
	want("after a line", "printed")

	must(t, f.Pass(fixedPosition("later")))
	must(t, os.WriteFile(path+idleSuffix, []byte(idleHeading+"torn 1\n"), 0o600))
	want("after a power cut", "printed")

	f.Close()
	position, err := ReadFile(path)
	if _, gone := os.Stat(path + idleSuffix); position != "later" || err != nil || gone == nil {
		t.Errorf("after a stop the file has %q (%v), and the other one is gone: %v", position, err, gone)
	}
}
