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
	suspended := journal.IsSuspended(m.shell.Mesh.Log()) || len(mesh.AwaitedForValues(m.shell.Mesh)) > 0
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

// awaitedWarning returns a warning if the peer lacks messages or values that only an absent machine
// may have.
func (m *Monitor) awaitedWarning() (w Warning, found bool) {
	s := mesh.Suspended(m.shell.Mesh)
	machines := s.Machines
	why := fmt.Sprintf("no reachable peer has %d of the messages from %s, and readers that need them get none of the later ones from there",
		s.Messages, someNames(s.Publishers))
	if len(machines) == 0 {
		machines = mesh.AwaitedForValues(m.shell.Mesh)
		why = "not all kept values had arrived from there, so reads of values fail and no consumer group can be joined, for up to ten minutes"
	}
	if len(machines) == 0 {
		return w, false
	}
	remedy := "start or reconnect them; to give up what they have, run `hearsay members --remove NAME` for each"
	if len(machines) == 1 {
		remedy = fmt.Sprintf("start or reconnect it; to give up what it has, run `hearsay members --remove %s`", paste.Word(machines[0], "NAME"))
	}
	return Warning{Cause: machineAwaited, Text: fmt.Sprintf("this peer waits for %s to return: %s", someNames(machines), why), Remedy: remedy}, true
}

func someNames(names []string) string {
	if len(names) <= maxNamed {
		return strings.Join(names, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(names[:maxNamed], ", "), len(names)-maxNamed)
}
