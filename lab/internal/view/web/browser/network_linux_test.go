package browser

import (
	"fmt"
	"os"
	"os/exec"

	"hearsay/internal/testkit"
)

// isolate runs the tests again in a network namespace that has only loopback, and exits. It returns in that second process.
// Chromium aborts all requests when any interface changes, as one does whenever a container starts on the machine.
func isolate() {
	// Only root can dial from the machine's namespace again, as dialAsParent does.
	if os.Geteuid() == 0 {
		testkit.IsolateAll()
	}
	if !testkit.Isolated() {
		fmt.Fprintln(os.Stderr, "a network namespace needs root and iproute2: without one, a container that starts can fail a test with ERR_NETWORK_CHANGED")
		return
	}
	if out, err := exec.Command("ip", "link", "set", "lo", "up").CombinedOutput(); err != nil {
		fmt.Fprintf(os.Stderr, "bring up loopback: %v: %s", err, out)
		os.Exit(1)
	}
}
