package testkit

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

// outerVariable names the network namespace that an isolated test process must not be in.
const outerVariable = "HEARSAY_TEST_OUTER_NETNS"

// InNewNetwork makes a command run as root of a new network namespace, and returns it. That namespace
// has only a loopback interface, which is down. An ordinary user gets a new user namespace too.
func InNewNetwork(cmd *exec.Cmd) *exec.Cmd {
	cmd.SysProcAttr = &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWNET, Pdeathsig: syscall.SIGKILL}
	if user := os.Geteuid(); user != 0 {
		cmd.SysProcAttr.Cloneflags |= syscall.CLONE_NEWUSER
		cmd.SysProcAttr.UidMappings = []syscall.SysProcIDMap{{HostID: user, Size: 1}}
		cmd.SysProcAttr.GidMappings = []syscall.SysProcIDMap{{HostID: os.Getegid(), Size: 1}}
	}
	return cmd
}

// probeNetwork makes an interface in a new namespace. The namespace alone proves nothing: Ubuntu
// grants one to every user, but no capability in it.
var probeNetwork = sync.OnceValue(func() error {
	probe := exec.Command("ip", "link", "add", "probe0", "type", "veth", "peer", "name", "probe1")
	if out, err := InNewNetwork(probe).CombinedOutput(); err != nil {
		return fmt.Errorf("make an interface in a new network namespace: %w: %s", err, bytes.TrimSpace(out))
	}
	return nil
})

// NeedNamespaces calls [Missing] unless a command from [InNewNetwork] can set up its network with ip.
func NeedNamespaces(t testing.TB) {
	t.Helper()
	NeedTool(t, "ip", "iproute2")
	if err := probeNetwork(); err != nil {
		Missing(t, Namespaces, err)
	}
}

// currentNetwork identifies this process's network namespace. It is empty without /proc.
func currentNetwork() string {
	name, _ := os.Readlink("/proc/self/ns/net")
	return name
}

// Isolated reports whether this process is in a namespace that [Isolate] or [IsolateAll] has made.
// Only such a process may change interfaces, routes or firewall rules.
func Isolated() bool {
	outer := os.Getenv(outerVariable)
	current := currentNetwork()
	return outer != "" && current != "" && current != outer
}

// isolatedSelf prepares this test binary to run in a new network namespace.
func isolatedSelf(args ...string) *exec.Cmd {
	cmd := exec.Command("/proc/self/exe", args...)
	cmd.Env = append(os.Environ(), outerVariable+"="+currentNetwork())
	return InNewNetwork(cmd)
}

// Isolate runs a top-level test again, in a process with a new network namespace, and returns true
// there. In the first process it makes the test parallel, adopts the result and returns false:
//
//	if !testkit.Isolate(t) {
//		return
//	}
func Isolate(t *testing.T) bool {
	t.Helper()
	if Isolated() {
		return true
	}
	NeedNamespaces(t)
	t.Parallel()
	args := []string{"-test.v", "-test.run=^" + regexp.QuoteMeta(t.Name()) + "$"}
	if deadline, ok := t.Deadline(); ok {
		// The second process times out first, since its stacks are the useful ones.
		args = append(args, fmt.Sprint("-test.timeout=", time.Until(deadline)*9/10))
	}
	out, err := isolatedSelf(args...).CombinedOutput()
	if err != nil {
		t.Fatalf("in a namespace of its own: %v\n%s", err, out)
	}
	t.Logf("%s", out)
	if strings.Contains(string(out), "--- SKIP: "+t.Name()+" ") {
		t.Skip(SkipReason(string(out)))
	}
	return false
}

// IsolateAll is for TestMain. It runs all tests again, in a process with a new network namespace, and
// exits with that process's code. It returns in that process, and also if this machine grants no
// namespace. So each test that needs one calls [NeedIsolation].
func IsolateAll() {
	if Isolated() || probeNetwork() != nil {
		return
	}
	runtime.LockOSThread() // the death signal follows the thread that started the child
	cmd := isolatedSelf(os.Args[1:]...)
	cmd.Stdout = os.Stdout
	cmd.Stderr = os.Stderr
	if err := cmd.Run(); err != nil {
		fmt.Fprintln(os.Stderr, "the tests in a namespace of their own:", err)
		os.Exit(max(1, cmd.ProcessState.ExitCode()))
	}
	os.Exit(0)
}

// NeedIsolation calls [Missing] unless [IsolateAll] has put the tests in a namespace.
func NeedIsolation(t testing.TB) {
	t.Helper()
	if Isolated() {
		return
	}
	NeedNamespaces(t)
	t.Fatal("this is the machine's own network: call testkit.IsolateAll in TestMain")
}
