package cli

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestAGroupWhoseRecordsWereDestroyedGetsAGap(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	data := filepath.Join(t.TempDir(), "data")
	member := []string{"listen", "jobs", "--consumer-group", "g", "--count", "1", "--exec", `echo "$(cat) gap=$HEARSAY_GAP."`}
	work := func(job, want string) {
		worker := sh.start(member...).waitFor("working")
		sh.want("", "send", "--topic", "jobs", job)
		worker.waitFor(want).wait()
	}
	peer := sh.startPeer("shop", "--data", data)
	work("first", "first gap=.")
	peer.end(syscall.SIGTERM)

	// The log has a copy of the group's start until that expires. Without the log's files, only the files of values have it.
	logFiles, err := filepath.Glob(filepath.Join(data, "*seg*"))
	must(t, err)
	for _, path := range logFiles {
		must(t, os.Remove(path))
	}
	valueFiles, err := filepath.Glob(filepath.Join(data, "values", "*.seg"))
	must(t, err)
	for _, path := range valueFiles {
		content, err := os.ReadFile(path)
		must(t, err)
		clear(content)
		must(t, os.WriteFile(path, content, 0o600))
	}

	// The damage is still known after a second start.
	sh.startPeer("shop", "--data", data).end(syscall.SIGTERM)
	sh.startPeer("shop", "--data", data)
	work("second", "second gap=1.")
}
