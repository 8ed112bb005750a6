package disk

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

func TestARenameWaitsOnWindowsForAFileThatIsOpen(t *testing.T) {
	for _, c := range []struct {
		name, system string
		errno        syscall.Errno
		lasts, takes time.Duration
		says         string // empty if it succeeds
	}{
		{"the target is open", "windows", windowsAccessDenied, time.Second, time.Second, ""},
		{"the source is open", "windows", windowsSharingViolation, time.Second, time.Second, ""},
		{"it stays open", "windows", windowsAccessDenied, time.Hour, inUseFor, "close that program"},
		{"there is no such file", "windows", 2, time.Hour, 0, "rename a b"},
		{"the number means another thing", "linux", windowsAccessDenied, time.Hour, 0, "rename a b"},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			err := retryInUse(c.system, func() error {
				if time.Since(began) < c.lasts {
					return &os.LinkError{Op: "rename", Old: "a", New: "b", Err: c.errno}
				}
				return nil
			})
			right := err == nil
			if c.says != "" {
				right = errors.Is(err, c.errno) && strings.Contains(err.Error(), c.says)
			}
			if took := time.Since(began); !right || took != c.takes {
				t.Errorf("%s: %v after %v, want %q after %v", c.name, err, took, c.says, c.takes)
			}
		})
	}
}

func TestReplaceLeavesOnlyTheNewContent(t *testing.T) {
	folder := t.TempDir()
	path := filepath.Join(folder, "runs")
	for _, name := range []string{path, path + ".new"} { // A crash has left the second file behind.
		if err := os.WriteFile(name, []byte("the old, longer content"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := Replace(path, []byte("new"), 0o600); err != nil {
		t.Fatal(err)
	}
	content, _ := os.ReadFile(path)
	if files, _ := os.ReadDir(folder); string(content) != "new" || len(files) != 1 {
		t.Errorf("the file has %q, and the folder has %v", content, files)
	}
}
