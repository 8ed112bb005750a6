package nemesis_test

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"hearsay/peer/cli"
)

// isolated is set in the process that runs the tests. It has a network namespace of its own, so no mistake reaches the machine's.
const isolated = "HEARSAY_NEMESIS_ISOLATED"

var (
	// peerProgram is a link to this test binary. So nothing is built twice, and `go test` knows when the peer has changed.
	peerProgram string
	// unavailable says why there can be no hosts here.
	unavailable error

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
	peerProgram = os.Getenv(isolated)
	if peerProgram == "" && !testing.Short() {
		code, err := runIsolated()
		if err == nil {
			os.Exit(code)
		}
		unavailable = err
		fmt.Fprintln(os.Stderr, "the test from outside cannot run:", err)
	}
	os.Exit(m.Run())
}

// runIsolated runs the tests in a new process and returns its exit code.
func runIsolated() (int, error) {
	for _, tool := range []string{"ip", "tc", "nft", "nsenter"} {
		if _, err := exec.LookPath(tool); err != nil {
			return 0, fmt.Errorf("install iproute2, nftables and util-linux, and put them on the PATH: %w", err)
		}
	}
	// Some systems grant a user namespace, but no rights in it.
	if err := inNewNetwork("ip", "link", "set", "lo", "up").Run(); err != nil {
		return 0, fmt.Errorf("a network namespace needs root or user namespaces: %w", err)
	}
	self, err := os.Executable()
	if err != nil {
		return 0, err
	}
	dir, err := os.MkdirTemp("", "hearsay-nemesis-bin-")
	if err != nil {
		return 0, err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	link := filepath.Join(dir, "peer")
	if err := os.Symlink(cmp.Or(*peerFlag, self), link); err != nil {
		return 0, err
	}
	cmd := inNewNetwork(self, os.Args[1:]...)
	cmd.Env = append(os.Environ(), isolated+"="+link)
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	err = cmd.Run()
	if exit, failed := errors.AsType[*exec.ExitError](err); failed {
		return max(1, exit.ExitCode()), nil
	}
	return 0, err
}

// inNewNetwork prepares a program to run as root of an empty network namespace.
func inNewNetwork(program string, args ...string) *exec.Cmd {
	cmd := exec.Command(program, args...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	if id := os.Geteuid(); id != 0 {
		cmd.SysProcAttr.Cloneflags |= syscall.CLONE_NEWUSER
		cmd.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{HostID: id, Size: 1}}
		cmd.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}}
	}
	return cmd
}

// needHosts skips a test that cannot run on this machine. In CI it fails instead.
func needHosts(t testing.TB) {
	t.Helper()
	switch {
	case testing.Short():
		t.Skip("it starts processes in network namespaces, which -short leaves out")
	case unavailable != nil && os.Getenv("CI") != "":
		t.Fatal(unavailable)
	case unavailable != nil:
		t.Skip(unavailable)
	}
}
