package nemesis_test

import (
	"cmp"
	"flag"
	"os"
	"path/filepath"
	"testing"

	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
	"hearsay/peer/cli"
)

var (
	// peerProgram is a link to this test binary. So nothing is built twice, and `go test` knows when the peer has changed.
	peerProgram string

	peerFlag = flag.String("nemesis.peer", "", "the absolute path of a peer program to test in place of this source")
)

func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) == "peer" {
		os.Exit(cli.Main(os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
	}
	// The tests mostly wait, so all run at once. -parallel overrides this.
	if err := flag.Set("test.parallel", "4"); err != nil {
		panic(err)
	}
	flag.Parse()
	if !testing.Short() {
		testkit.IsolateAll()
	}
	if err := runWithPeerProgram(m); err != nil {
		panic(err)
	}
}

// runWithPeerProgram runs the tests while peerProgram exists.
func runWithPeerProgram(m *testing.M) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "hearsay-nemesis-bin-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	peerProgram = filepath.Join(dir, "peer")
	if err := os.Symlink(cmp.Or(*peerFlag, self), peerProgram); err != nil {
		return err
	}
	m.Run()
	return nil
}

// needHosts skips a test that cannot run on this machine. In CI it fails instead.
func needHosts(t testing.TB) {
	t.Helper()
	nightly.Long(t)
	testkit.NeedIsolation(t)
	testkit.NeedTool(t, "nft", "nftables")
	testkit.NeedTool(t, "nsenter", "util-linux")
	testkit.NeedTool(t, "tc", "iproute2")
}
