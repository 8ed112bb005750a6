// Package workload defines what a workload is and how it reaches the nodes, and has the code that
// workloads share. Each workload is a package below this one. It sees only a history.History, and a
// Client or an Asker.
package workload

import (
	"time"

	"hearsay/lab/internal/maelstrom/history"
)

// Workload is what all workloads have in common. Each is also a Driver or an Interactive.
type Workload interface {
	// Judge runs the checks that need the whole run. It is called once, at the end of a scenario.
	Judge()
}

// Driver is a workload that is checked against the list of its operations, as in Jepsen. It chooses
// the operations, records what they read and wrote, and checks them at the end.
type Driver interface {
	Workload
	// Operate starts the next operation of a client, with Client.Begin and Client.Call.
	Operate(s *history.Session)
}

// Finisher is a driver that makes final reads. They happen at the end of a scenario, after the nodes have had time to
// converge.
type Finisher interface {
	// Finish starts the final operations that are due, and reports whether all have ended. It is called repeatedly until then.
	Finish() (done bool)
}

// Recoverer is a driver whose nodes must work again after the last fault.
type Recoverer interface {
	// AwaitsProgress reports whether the clients must keep working, even after their planned time.
	AwaitsProgress() bool
	// MissedProgress reports whether the nodes have not recovered in time.
	MissedProgress() bool
	// RequireProgress sets the time that the nodes have. Zero disables the check.
	RequireProgress(within time.Duration)
	// WaitingGap returns the least mean time between operations while the clients only wait.
	WaitingGap() time.Duration
}

// Interactive is a workload that checks each response as it arrives, and whose requests a user can
// write by hand.
type Interactive interface {
	Workload
	// AskNext sends a client's next request in a scenario, with Asker.Ask.
	AskNext(s *history.Session) error
	// Invoke sends the workload's main request, which is never a read, with a user's text.
	Invoke(s *history.Session, text string) error
}

// Reader is an interactive workload whose nodes are read periodically, and at the end.
type Reader interface {
	Read(s *history.Session)
}
