package read

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"hearsay/peer/cli/internal/clitest"
)

func TestAGroupWhoseRecordsWereDestroyedGetsAGap(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	data := filepath.Join(t.TempDir(), "data")
	member := []string{"listen", "jobs", "--consumer-group", "g", "--count", "1", "--exec", `echo "$(cat) gap=$HEARSAY_GAP."`}
	work := func(job, want string) {
		worker := sh.Start(member...).WaitFor("working")
		sh.Want("", "send", "--topic", "jobs", job)
		worker.WaitFor(want).Wait()
	}
	peer := sh.StartPeer("shop", "--data", data)
	work("first", "first gap=.")
	peer.End(syscall.SIGTERM)

	// The log has a copy of the group's start until that expires. Without the log's files, only the files of values have it.
	logFiles, err := filepath.Glob(filepath.Join(data, "*seg*"))
	clitest.Must(t, err)
	for _, path := range logFiles {
		clitest.Must(t, os.Remove(path))
	}
	valueFiles, err := filepath.Glob(filepath.Join(data, "values", "*.seg"))
	clitest.Must(t, err)
	for _, path := range valueFiles {
		content, err := os.ReadFile(path)
		clitest.Must(t, err)
		clear(content)
		clitest.Must(t, os.WriteFile(path, content, 0o600))
	}

	// The damage is still known after a second start.
	sh.StartPeer("shop", "--data", data).End(syscall.SIGTERM)
	sh.StartPeer("shop", "--data", data)
	work("second", "second gap=1.")
}
