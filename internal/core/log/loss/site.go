package loss

import "time"

// Site is the roster, the list of the mesh's machines, as far as this package needs it. A missing
// message is not lost while a machine that may have it on its disk is off or unreachable. Package
// roll implements the interface.
type Site interface {
	// AbsentFolders returns the names of the machines with a data folder that are off or
	// unreachable.
	AbsentFolders(now time.Time) []string
	// IsDistantFolder reports whether a machine has a data folder, and is reachable but no
	// neighbor.
	IsDistantFolder(now time.Time, name string) bool
	// HasLostStranger reports whether a neighbor has left before the roster learned about it. The
	// roster may then lack other machines too.
	HasLostStranger() bool
	// Knows reports whether the roster has an entry for the machine that published at the given
	// time.
	Knows(name string, published time.Duration) bool
}

// UseSite gives e the list of the mesh's machines. Without that list, the peer never extends a wait
// for a missing message because a machine is off.
func (e *Evidence) UseSite(site Site) { e.site = site }

// OnlyFolders reports whether all long-running peers have a data folder, as far as this peer knows.
func (e *Evidence) OnlyFolders() bool { return e.disks.saves && !e.amongDiskless() }

// AwaitsMachine reports whether missing messages may be on the disk of a machine that is off or
// unreachable, or that has returned in the last ten minutes. While that is so, the peer does not
// report them as lost, unless they expire.
func (e *Evidence) AwaitsMachine() bool { return e.Now() < e.absences.awaitedUntil || e.wasPaused() }

// wasPaused reports whether this process was suspended while it was waiting for messages. It
// detects that from a periodic check that is over ten seconds late. No message could arrive during
// the pause, so the pause must not count toward a timeout.
func (e *Evidence) wasPaused() bool { return e.reviewAt < e.Now()-lackingEvery && e.mayAwait() }

// mayAwait reports whether the peer lacks a publisher's last messages, and may wait longer than
// usual for a machine that has them on its disk. It does so only if all peers have a data folder.
// Otherwise the messages have more likely been lost with their publisher's memory, and readers must
// be told soon.
func (e *Evidence) mayAwait() bool {
	lacks := e.absences.lacking || len(e.absences.expected) > 0 // A pause may come before the first review.
	return e.site != nil && lacks && e.OnlyFolders()
}

// reviewSite extends the wait for missing messages by ten minutes, if a machine that may have them
// is off or unreachable, or if this process was suspended.
func (e *Evidence) reviewSite(log Log) {
	if e.wasPaused() || e.mayAwait() && e.missesMachine(log) {
		e.absences.awaitedUntil = e.Now() + maxWait
	}
}

// missesMachine reports whether a machine with a data folder is off or unreachable. The roster may
// be incomplete, so a publisher that it does not list counts as such a machine if its last messages
// are missing. A publisher with only one message does not count, because it is probably a `send
// --once` that has exited.
func (e *Evidence) missesMachine(log Log) bool {
	for _, a := range e.absences.expected {
		p, known := log.Publisher(a.publisher)
		if known && a.seq > 1 && !e.site.Knows(p.Name, p.Published-p.Held) {
			return true
		}
		if a.published < 0 && e.site.HasLostStranger() {
			return true // Our source of the history has left before the roster arrived.
		}
	}
	return len(e.site.AbsentFolders(e.Started().Add(e.Now()))) > 0
}
