package run

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/cli/internal/resume"
)

// refusedResume runs a peer that must refuse its resume file, and returns what it says.
func refusedResume(t *testing.T, path string) string {
	t.Helper()
	cmd := clitest.PeerCommand(t, clitest.FreeGroup(), "cat", "--resume", path)
	var errs bytes.Buffer
	cmd.Stderr = &errs
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer time.AfterFunc(clitest.Patience, func() { _ = cmd.Process.Kill() }).Stop()
	err := cmd.Wait()
	if cmd.ProcessState.ExitCode() != exit.BadUsage {
		t.Errorf("with %s it ends with %v: %s", path, err, errs.String())
	}
	return errs.String()
}

func TestResumeFileServesOnePeer(t *testing.T) {
	t.Parallel()
	group := clitest.FreeGroup()
	path := filepath.Join(t.TempDir(), "position")
	first := clitest.StartPeer(t, group, "ann", "--resume", path)
	clitest.Until(t, clitest.Patience, "the file is renamed into place", func() bool {
		_, err := os.Stat(path)
		return err == nil
	})
	link := filepath.Join(t.TempDir(), "link")
	if err := os.Symlink(path, link); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{path, link} {
		if said := refusedResume(t, name); !strings.Contains(said, "another reader") || !strings.Contains(said, "its own file") {
			t.Errorf("it says %q", said)
		}
	}
	if err := first.Cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	clitest.StartPeer(t, group, "ann", "--resume", path)
}

func TestResumeFileNeedsAWritableFolder(t *testing.T) {
	t.Parallel()
	folders := []string{filepath.Join(t.TempDir(), "nope")}
	readOnly := filepath.Join(t.TempDir(), "read-only")
	if err := os.Mkdir(readOnly, 0o500); err != nil {
		t.Fatal(err)
	}
	if os.Getuid() > 0 { // root writes anywhere
		folders = append(folders, readOnly)
	}
	for _, folder := range folders {
		if said := refusedResume(t, filepath.Join(folder, "position")); !strings.Contains(said, fmt.Sprintf("the folder %s;", folder)) {
			t.Errorf("it says %q", said)
		}
	}
}

func TestNoLockBesideAnotherFile(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "notes")
	if err := os.WriteFile(path, []byte("Dear Ann, hello."), 0o600); err != nil {
		t.Fatal(err)
	}
	_, refused := resume.Claim(path, &iostreams.Streams{Err: io.Discard})
	if _, err := os.Stat(path + ".lock"); refused == nil || !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the claim gives %v, and the lock file %v", refused, err)
	}
}
