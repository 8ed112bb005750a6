package data

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/internal/nightly"
	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/node"
)

func startSaving(t *testing.T, dir string, posts ...node.Post) *node.Node {
	n, err := node.Start(node.Config{Name: "anna", Listen: "127.0.0.1:0", NoMulticast: true, Data: dir})
	clitest.Must(t, err)
	t.Cleanup(func() { _ = n.Close() }) // it is alone, so nobody else has its messages
	for _, p := range posts {
		_, err := n.Send(t.Context(), p)
		clitest.Must(t, errors.Join(err, n.Sync(t.Context())))
	}
	return n
}

func TestDataCommandsReadTheFolderOfARunningPeer(t *testing.T) {
	nightly.Long(t)
	t.Parallel()
	dir := t.TempDir()
	startSaving(t, dir, node.Post{Text: []byte("red \x1b[31m\nline")}, node.Post{Topic: "a/b", Key: "k1", Text: []byte("\xff")})
	code, out, _ := clitest.Capture("data", "dump", dir)
	lines := strings.Split(out, "\n")
	if code != 0 || len(lines) != 3 || !strings.HasSuffix(lines[0], `.1 message anna: red \x1b[31m\nline`) || !strings.HasSuffix(lines[1], `anna [a/b]: \xff`) {
		t.Errorf("dump exits with %d, and prints %q", code, out)
	}
	if code, out, _ := clitest.Capture("data", "check", dir); code != 0 || !strings.Contains(out, "messages: 2, publishers: 1") {
		t.Errorf("check exits with %d, and prints %q", code, out)
	}
	code, _, complaint := clitest.Capture("--data", dir, "--group", "none", "--listen", "127.0.0.1:0", "--socket", "none")
	if code != exit.BadUsage || strings.Count(complaint, "\n") != 1 || !strings.Contains(complaint, "--data (PEER_DATA): another running peer") {
		t.Errorf("a second peer exits with %d, and says %q", code, complaint)
	}
}

func TestDataCheckCountsDeletedSegments(t *testing.T) {
	nightly.Long(t)
	t.Parallel()
	dir := t.TempDir()
	for range 3 {
		_ = startSaving(t, dir, node.Post{Text: []byte("text")}).Close()
	}
	segments, err := filepath.Glob(filepath.Join(dir, "*.seg"))
	clitest.Must(t, err)
	for _, step := range []struct{ deleted, want string }{
		{segments[0], "segments missing before it: 1"},
		{segments[2], "segments missing at the end: 1"},
		{segments[1], "segments missing at the end: 3"},
	} {
		clitest.Must(t, os.Remove(step.deleted))
		if code, out, _ := clitest.Capture("data", "check", dir); code != exit.Failed || !strings.Contains(out, step.want) {
			t.Errorf("check exits with %d, and prints %q, want %q", code, out, step.want)
		}
	}
}

func TestBadUsesOfData(t *testing.T) {
	t.Setenv("PEER_DATA", "")
	later := t.TempDir()
	clitest.Must(t, os.WriteFile(filepath.Join(later, "00000001-0123456789abcdef.v2.seg"), nil, 0o600))
	run := []string{"--group", "none", "--listen", "127.0.0.1:0", "--socket", "none"}
	for _, test := range []struct {
		args []string
		want string
	}{
		{[]string{"data", "check"}, "name the data folder"},
		{[]string{"data", "check", filepath.Join(later, "none")}, `none" does not exist; name the folder`},
		{[]string{"data", "dump", os.Args[0]}, "is not a folder"},
		{[]string{"data", "dump", t.TempDir()}, "no peer has used"},
		{[]string{"data", "check", later}, "a later release"},
		{[]string{"send", "--once", "--group", "none", "--data", later, "text"}, "--data is for a peer that keeps running"},
		{append(run, "--data", later), "a later release"},
		{append(run, "--data", later, "--retain", "91d"), "90 days"},
		{append(run, "--data", later, "--retain", "0s"), "0 is not possible"},
		{append(run, "--retain", "7d"), "with a data folder"},
	} {
		if code, _, complaint := clitest.Capture(test.args...); code != exit.BadUsage || !strings.Contains(complaint, test.want) {
			t.Errorf("%q exits with %d, and says %q", test.args, code, complaint)
		}
	}
}
