//go:build unix && !linux

package nodefleet

import (
	"context"
	"fmt"
	"os/exec"
	"strings"
)

// Only Linux lets the keeper adopt processes that have left the node's process group.

func adoptOrphans(*exec.Cmd) {}
func killOrphans()           {}

// runnable reports whether a process of a group runs, or waits for a core or a disk. There is no /proc here, and macOS's sysctl
// does not tell a sleeping process from a running one.
func runnable(group int) bool {
	ctx, cancel := context.WithTimeout(context.Background(), startRound)
	defer cancel()
	table, err := exec.CommandContext(ctx, "/bin/ps", "-A", "-o", "pgid=", "-o", "state=").Output()
	if err != nil {
		return true // startWithin still bounds the wait
	}
	for row := range strings.Lines(string(table)) {
		var its int
		var state string
		// The wait for a disk is U on macOS, and D on the BSDs.
		if _, err := fmt.Sscan(row, &its, &state); err == nil && its == group && strings.ContainsAny(state[:1], "RUD") {
			return true
		}
	}
	return false
}
