package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/internal/nightly"
	"hearsay/lab/internal/view/report"
)

// The judge itself is tested in package maelstrom. These runs depend on how many operations the machine makes in their time.
func TestNodeStoreIsJudgedForLinearizability(t *testing.T) {
	nightly.Only(t)
	t.Parallel()
	file := filepath.Join(t.TempDir(), "store.yaml")
	noError(t, os.WriteFile(file, []byte("{name: Store, peers: 2, workload: lin-kv, steps: [clients: {rate: 200/s, for: 5s}], expect: [wrong: 0]}"), 0o600))
	d, err := report.Load(wantFailure(t, file, pythonNode(t, "StoresInSeqKV"), "wrong", "shows the anomaly"))
	noError(t, err)
	if !strings.Contains(d.Summary(), "The smallest example of ") || d.Verdict.Nodes.FirstFailure == nil {
		t.Error(d.Summary())
	}
	wantPass(t, file, pythonNode(t, "StoresInService"))
	wantFailure(t, "raft", pythonNode(t, "StoresInService"), "services", "requests to lin-kv")
}
