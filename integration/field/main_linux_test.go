// Package field_test runs peers on networks as they are in shops and offices: with firewalls, NAT, idle bridges and dead name
// servers. Each host is a network namespace. The tests need no Docker, but Linux, iproute2, nftables, and root or user namespaces.
//
//	go test ./integration/field
package field_test

import (
	"errors"
	"flag"
	"fmt"
	"log"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"hearsay/peer/cli"
)

// isolated is set in the process that runs the tests. It has a network namespace of its own, so no mistake reaches the machine's.
const isolated = "HEARSAY_FIELD_ISOLATED"

var (
	// binDir holds `peer` and `nameserver`, links to this test binary. So nothing is built twice, and `go test` knows when the peer has changed.
	binDir string
	// unavailable says why there can be no hosts here.
	unavailable error
)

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
	binDir = os.Getenv(isolated)
	if binDir == "" && !testing.Short() {
		code, err := runIsolated()
		if err == nil {
			os.Exit(code)
		}
		unavailable = err
	}
	os.Exit(m.Run())
}

// runIsolated runs the tests in a new process and returns its exit code.
func runIsolated() (int, error) {
	for _, tool := range []string{"ip", "nft", "nsenter", "mount"} {
		if _, err := exec.LookPath(tool); err != nil {
			return 0, fmt.Errorf("install iproute2, nftables and util-linux: %w", err)
		}
	}
	self, err := os.Executable()
	if err != nil {
		return 0, err
	}
	dir, err := os.MkdirTemp("", "hearsay-field-")
	if err != nil {
		return 0, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	for _, program := range []string{"peer", "nameserver"} {
		if err := os.Symlink(self, filepath.Join(dir, program)); err != nil {
			return 0, err
		}
	}
	cmd := exec.Command(self, os.Args[1:]...)
	cmd.Env = append(os.Environ(), isolated+"="+dir)
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	if id := os.Geteuid(); id != 0 {
		cmd.SysProcAttr.Cloneflags |= syscall.CLONE_NEWUSER
		cmd.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{HostID: id, Size: 1}}
		cmd.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}}
	}
	if err := cmd.Start(); err != nil {
		return 0, fmt.Errorf("a network namespace needs root or user namespaces: %w", err)
	}
	if exit, failed := errors.AsType[*exec.ExitError](cmd.Wait()); failed {
		return max(1, exit.ExitCode()), nil
	}
	return 0, nil
}

// skipOrFail skips a test that cannot run on this machine. In CI it fails instead.
func skipOrFail(t *testing.T, why error) {
	t.Helper()
	if os.Getenv("CI") != "" {
		t.Fatal(why)
	}
	t.Skip(why)
}
