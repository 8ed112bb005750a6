package outbox

import (
	"slices"
	"time"

	"hearsay/internal/core/send/replica"
)

// commit is the wait until a short-lived sender's messages are on as many disks as this peer's own
// messages need by default. As for those, a neighbor's disk can replace a failing one.
type commit struct {
	replica.Commit
	own       *ticket       // own waits for this peer's disk. It is nil if that disk was failing.
	neighbors *replica.Poll // neighbors counts the copies on other disks.
	until     time.Time     // After this time, the commit waits only for a sync in progress.
}

func (o *Outbox) commitRole() replica.CommitRole {
	switch {
	case o.cfg.Copies == Unsynced:
		return replica.CommitRole{}
	case o.cfg.Visitor:
		return replica.CommitRole{Awaits: o.cfg.Disk == nil}
	case o.cfg.Disk != nil:
		return replica.CommitRole{Disks: o.Copies(0)}
	}
	return replica.CommitRole{}
}

// tendCommits answers the commits that are complete, and begins the requested ones.
func (o *Outbox) tendCommits(now time.Time) {
	o.settleCommits(now)
	replicas := o.core.Replicas()
	if !replicas.CommitRequested() {
		return
	}
	diskWorks := o.diskErr() == nil
	if diskWorks && o.Save() {
		return // A sync would not cover the messages that the disk has not taken yet.
	}
	for _, request := range replicas.TakeCommits(now) {
		o.beginCommit(now, request, diskWorks)
	}
	o.settleCommits(now) // Everything may be synced already.
}

func (o *Outbox) beginCommit(now time.Time, request replica.Commit, diskWorks bool) {
	replicas := o.core.Replicas()
	retained, received := request.Retained(o.core.Log())
	mayBeUnsaved := retained != request.Range && (!diskWorks || o.Skipped() > 0)
	if !received || mayBeUnsaved {
		replicas.EndCommit(request, false)
		return
	}
	if retained.First > retained.Last { // The retention has deleted them all.
		replicas.EndCommit(request, true)
		return
	}
	c := commit{Commit: request, until: now.Add(CopiesWithin)}
	needed := o.Copies(0)
	if diskWorks {
		c.own = o.cfg.Disk.Borrow().ticket(nil)
		o.cfg.Disk.Return()
		needed--
	}
	c.neighbors = replicas.Begin(retained, needed)
	o.commits = append(o.commits, c)
}

func (o *Outbox) settleCommits(now time.Time) {
	if len(o.commits) == 0 {
		return
	}
	acks := o.cfg.Disk.Borrow()
	defer o.cfg.Disk.Return()
	o.commits = slices.DeleteFunc(o.commits, func(c commit) bool {
		syncing := c.own != nil && !c.own.done
		synced := c.own != nil && c.own.done && c.own.err == nil
		disks := c.neighbors.Copies(true)
		if synced {
			disks++
		}
		succeeded := disks >= o.Copies(0)
		// The sender's next request can use a disk that has recovered.
		recovered := !synced && acks.Err() == nil
		waits := syncing || now.Before(c.until) && !recovered
		if waits && !succeeded && !c.Abandoned() {
			return false
		}
		if syncing {
			acks.Cancel(c.own)
		}
		c.neighbors.End()
		o.core.Replicas().EndCommit(c.Commit, succeeded)
		return true
	})
}
