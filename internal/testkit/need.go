package testkit

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
)

// The program in .ci/gotest sets these variables for the tests.
const (
	// RootPassVariable is set if the tests that lack a privilege will be repeated as root.
	RootPassVariable = "HEARSAY_TEST_ROOT_PASS"
	// RunVariable has another value in each run.
	RunVariable = "HEARSAY_TEST_RUN"
)

// A Need is a privilege or a tool without which a test cannot run.
type Need struct {
	What   string // completes "it needs", and has no colon
	Remedy string // what the user can do to get it
}

// The needs that several packages have.
var (
	Root       = Need{"root", "run `make test SUDO=1` (a container must also be privileged)"}
	Namespaces = Need{"namespaces", "run `make test SUDO=1`, or allow user namespaces " +
		"(on Ubuntu: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0)"}
	Docker  = Need{"Docker", "install and start Docker Engine, join the group docker, or set DOCKER_HOST"}
	History = Need{"git history", "use a git clone, and run `git fetch --unshallow` if it is shallow"}
)

// Tool is the need for a program or library, which the named package of Debian and Ubuntu has.
func Tool(name, debianPackage string) Need {
	return Need{name, "install the package " + debianPackage}
}

// Privilege reports whether running as root meets the need.
func (n Need) Privilege() bool { return n == Root || n == Namespaces }

func (n Need) metLater() bool { return n.Privilege() && os.Getenv(RootPassVariable) != "" }

const needPrefix = "it needs "

// String returns the first line of the message with which a test skips.
func (n Need) String() string { return needPrefix + n.What + ": " + n.Remedy }

// ParseNeed is the inverse of [Need.String].
func ParseNeed(line string) (Need, bool) {
	rest, isNeed := strings.CutPrefix(line, needPrefix)
	what, remedy, hasRemedy := strings.Cut(rest, ": ")
	return Need{what, remedy}, isNeed && hasRemedy
}

// Allowed reports whether the user consents to a change of the machine or its Docker engine. The user
// sets the named variable for that one change, or CI for all.
func Allowed(variable string) bool { return isOn(variable) || isOn("CI") }

func isOn(variable string) bool {
	value := os.Getenv(variable)
	return value != "" && value != "0" && value != "false"
}

// Missing skips a test whose need is not met, as the cause shows. With CI set it fails the test
// instead, unless a pass as root follows and meets the need.
func Missing(t testing.TB, need Need, cause error) {
	t.Helper()
	// The variables that a test reads are part of its key in go test's cache. So this skip is not
	// reused after the user has applied the remedy.
	_ = os.Getenv(RunVariable)
	if isOn("CI") && !need.metLater() {
		t.Fatalf("not skipped, since CI is set: %v\n%v", need, cause)
	}
	t.Skipf("%v\n%v", need, cause)
}

// Without is [Missing] for a test that can leave out the part which has the need. It only logs the
// need, which counts as a skip, unless CI is set or a pass as root follows.
func Without(t testing.TB, need Need, cause error) {
	t.Helper()
	if isOn("CI") || need.metLater() {
		Missing(t, need, cause)
	}
	t.Logf("%v\n%v", need, cause)
}

// NeedRoot calls [Missing] unless the test runs as root.
func NeedRoot(t testing.TB) {
	t.Helper()
	if user := os.Geteuid(); user != 0 {
		Missing(t, Root, fmt.Errorf("this is user %d", user))
	}
}

// NeedTool returns the path of a program on the PATH, or calls [Missing].
func NeedTool(t testing.TB, program, debianPackage string) string {
	t.Helper()
	path, err := exec.LookPath(program)
	if err == nil {
		return path
	}
	need := Tool(program, debianPackage)
	if _, inSbin := lookInSbin(program); inSbin {
		need.Remedy = "add /usr/sbin to the PATH"
	}
	Missing(t, need, err)
	return ""
}

// NeedServer is like [NeedTool], but also looks in /usr/sbin. The caller must use the returned path.
func NeedServer(t testing.TB, program, debianPackage string) string {
	t.Helper()
	if path, found := lookInSbin(program); found {
		return path
	}
	return NeedTool(t, program, debianPackage)
}

// lookInSbin looks in the folder that Debian leaves out of an ordinary user's PATH.
func lookInSbin(program string) (path string, found bool) {
	path, err := exec.LookPath("/usr/sbin/" + program)
	return path, err == nil
}
