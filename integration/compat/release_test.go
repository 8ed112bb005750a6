//go:build unix

// Package compat_test builds the programs of the last release from the repository's history, and checks that its peers and
// its files work with today's. It needs no Docker.
package compat_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// released is the commit of the last release. .ci/lib.sh names it too.
const released = "d6d7fa9"

// build is the peer and the lab of one commit.
type build struct {
	source    string
	peer, lab string
}

func TestTheLastReleaseKeepsWorking(t *testing.T) {
	old := compile(t, unpack(t, released))
	current := compile(t, filepath.Join("..", ".."))
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir()) // where peers leave notes

	t.Run("rolling upgrade of an open mesh", func(t *testing.T) { rollingUpgrade(t, old, current, "") })
	t.Run("rolling upgrade of a keyed mesh", func(t *testing.T) {
		keyFile := filepath.Join(t.TempDir(), "mesh.key")
		must(t, os.WriteFile(keyFile, output(t, old.peer, "keygen"), 0o600))
		rollingUpgrade(t, old, current, keyFile)
		doctorAmongOldPeers(t, old, current, keyFile)
	})
	t.Run("topics cross an old peer", func(t *testing.T) { topicsCrossAnOldPeer(t, old) })
	t.Run("the doctor among old peers", func(t *testing.T) { doctorAmongOldPeers(t, old, current, "") })
	t.Run("an old peer gets a saved log", func(t *testing.T) { anOldPeerGetsASavedLog(t, old, current) })
	t.Run("commands and peers of two releases", func(t *testing.T) { commandsFindPeersOfTheOtherRelease(t, old, current) })
	t.Run("scenario files", func(t *testing.T) { scenarioFiles(t, old, current) })
	t.Run("run folders", func(t *testing.T) { runFolders(t, old, current) })
}

// unpack returns a folder with the files of a commit.
func unpack(t *testing.T, commit string) string {
	dir := t.TempDir()
	archive := filepath.Join(dir, "source.tar")
	said, err := exec.Command("git", "-C", filepath.Join("..", ".."), "archive", "--output", archive, commit).CombinedOutput()
	if err != nil {
		why := fmt.Sprintf("it needs git and commit %s: use a git clone, and run `git fetch --unshallow` (%v: %s)", commit, err, bytes.TrimSpace(said))
		if os.Getenv("CI") != "" {
			t.Fatal("not skipped, since this is CI: " + why)
		}
		t.Skip(why)
	}
	output(t, "tar", "-x", "-f", archive, "-C", dir)
	return dir
}

func compile(t *testing.T, source string) build {
	dir := t.TempDir()
	output(t, "go", "build", "-C", source, "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", dir, "./peer", "./lab")
	return build{source: source, peer: filepath.Join(dir, "peer"), lab: filepath.Join(dir, "lab")}
}

// command runs without the settings that somebody has for their own peers.
func command(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.Env = slices.DeleteFunc(os.Environ(), func(s string) bool {
		return strings.HasPrefix(s, "PEER_") || strings.HasPrefix(s, "OTEL_")
	})
	return cmd
}

// output runs a program, which must succeed, and returns its standard output.
func output(t *testing.T, program string, args ...string) []byte {
	t.Helper()
	var complaint bytes.Buffer
	cmd := command(program, args...)
	cmd.Stderr = &complaint
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s%s", cmd, err, out, &complaint)
	}
	return out
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
