// Package field_test runs peers on networks as they are in shops and offices: with firewalls, NAT, idle bridges and dead name
// servers. Each host is a network namespace. The tests need no Docker, but Linux, iproute2, nftables, and root or user namespaces.
//
//	go test ./integration/field
package field_test

import (
	"flag"
	"log"
	"os"
	"path/filepath"
	"testing"

	"hearsay/internal/testkit"
	"hearsay/peer/cli"
)

// binDir holds `peer` and `nameserver`, links to this test binary. So nothing is built twice, and `go test` knows when the peer has changed.
var binDir string

func TestMain(m *testing.M) {
	switch filepath.Base(os.Args[0]) {
	case "peer":
		os.Exit(cli.Main(os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
	case "nameserver":
		log.Fatal(serveNames())
	}
	// Most of each test is waiting. -parallel overrides this.
	if err := flag.Set("test.parallel", "6"); err != nil {
		panic(err)
	}
	flag.Parse()
	if !testing.Short() {
		testkit.IsolateAll()
	}
	if err := runWithPrograms(m); err != nil {
		log.Fatal(err)
	}
}

// runWithPrograms runs the tests while binDir exists.
func runWithPrograms(m *testing.M) error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	binDir, err = os.MkdirTemp("", "hearsay-field-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(binDir) }()
	for _, program := range []string{"peer", "nameserver"} {
		if err := os.Symlink(self, filepath.Join(binDir, program)); err != nil {
			return err
		}
	}
	m.Run()
	return nil
}
