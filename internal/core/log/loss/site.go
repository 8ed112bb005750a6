package loss

import "time"

// Site tells where the other data folders of the mesh are. Package roll implements and documents it.
type Site interface {
	AbsentFolders(now time.Time) []string
	IsDistantFolder(now time.Time, name string) bool
	HasLostStranger() bool
	Knows(name string, published time.Duration) bool
}

// UseSite gives the evidence the peer's roster. Without one, the peer waits for no machine.
func (e *Evidence) UseSite(site Site) { e.site = site }

// OnlyFolders reports whether all long-running peers have a data folder, as far as this peer knows.
func (e *Evidence) OnlyFolders() bool { return e.disks.saves && !e.amongDiskless() }

// AwaitsMachine reports whether a publisher's last messages may be on a machine that is absent, or
// that has only just returned. They are then not lost, however long they have been missing.
func (e *Evidence) AwaitsMachine() bool { return e.Now() < e.absences.awaitedUntil || e.wasPaused() }

// wasPaused reports whether a review is long overdue at a peer that may wait for machines. All
// machines were absent for a paused process.
func (e *Evidence) wasPaused() bool { return e.reviewAt < e.Now()-lackingEvery && e.mayAwait() }

// mayAwait reports whether the peer lacks a publisher's last messages, and would wait for a machine
// that has them. If some peers have no data folder, the messages have more likely died with their
// publisher, and the report of that must not wait.
func (e *Evidence) mayAwait() bool {
	lacks := e.absences.lacking || len(e.absences.expected) > 0 // A pause may come before the first review.
	return e.site != nil && lacks && e.OnlyFolders()
}

// reviewSite updates the result of AwaitsMachine.
func (e *Evidence) reviewSite(log Log) {
	if e.wasPaused() || e.mayAwait() && e.missesMachine(log) {
		e.absences.awaitedUntil = e.Now() + maxWait
	}
}

// missesMachine reports whether a machine with a data folder is absent. A publisher without a record
// counts as one if we lack its last messages. That excludes `send --once`, which has only one.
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
