package diagnosis

import (
	"fmt"
	"strings"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/mesh"
	"hearsay/internal/paste"
)

const (
	// machineAwaited is the cause code of the warning that readers wait for an absent machine.
	machineAwaited = "machine-awaited"
	// maxNamed is how many names of one kind that warning lists, so that it stays readable.
	maxNamed = 5
)

// watchAwaited logs when readers begin to wait for an absent machine.
func (m *Monitor) watchAwaited() {
	suspended := journal.IsSuspended(m.shell.Mesh.Log())
	if suspended == m.wasSuspended {
		return
	}
	m.wasSuspended = suspended
	w, found := m.awaitedWarning()
	if found && w != m.loggedAwaited {
		m.shell.Log.Warn(w.Text, "cause", w.Cause, "remedy", w.Remedy)
	}
	m.loggedAwaited = w
}

// awaitedWarning returns a warning if the log lacks messages that only an absent machine may have.
func (m *Monitor) awaitedWarning() (w Warning, found bool) {
	s := mesh.Suspended(m.shell.Mesh)
	if len(s.Machines) == 0 {
		return w, false
	}
	return Warning{
		Cause: machineAwaited,
		Text: fmt.Sprintf("this peer waits for %s to return: no reachable peer has %d of the messages from %s, and readers that need them get none of the later ones from there",
			someNames(s.Machines), s.Messages, someNames(s.Publishers)),
		Remedy: fmt.Sprintf("start or reconnect each such machine; if one will not return, give its messages up with `hearsay members --remove %s`",
			paste.Word(s.Machines[0], "NAME")),
	}, true
}

func someNames(names []string) string {
	if len(names) <= maxNamed {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNamed], ", "), len(names)-maxNamed)
}
