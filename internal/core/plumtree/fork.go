package plumtree

import (
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// fork detects that this peer has used sequence numbers twice. That happens when a virtual machine
// is cloned with its memory, or reverted to such a snapshot. The neighbors then take its new messages
// for duplicates, and confirm them.
//
//   - A revert breaks all links to other machines. So only the messages since the last answered ping
//     of a broken link are in doubt. After a restart, those that no neighbor had confirmed are.
//   - When a link opens, the neighbor's mark proves a fork if we have never sent that many messages.
//     Otherwise both ends compare the last messages that they share (fork_compare.go).
//   - After a fork, the caller renews the origin. It then publishes the messages in doubt again, up
//     to the neighbor's mark and each at most once (fork_repeat.go). Our own readers get a gap, and
//     so do those of each neighbor that has taken our version of the messages.
//   - A neighbor confirms nothing during its comparison, and none does until the repeats are queued.
type fork struct {
	*shared
	handoff  *handoff
	branches []*branch // branches has our latest origins, the oldest first.

	pingedAt   instant // pingedAt is when we sent the last ping that a neighbor has answered.
	brokeAt    instant // brokeAt is the same for the links that have ended.
	relinkedAt instant // relinkedAt is when a ping was first answered after a link had ended.

	aloneAt instant // aloneAt is when our last link ended.
	sent    uint64  // No message after this one of the run was sent. It is MaxSeq while we have a link.

	found   []Fork   // found has the forks that the caller has yet to report, one for each branch.
	repeats []Repeat // repeats has the messages that the caller has yet to publish again.
}

// branch is our version of the messages of an origin of this machine.
type branch struct {
	origin   *origin
	restored uint64       // restored is the last message in the folder, if an earlier run had the origin.
	taken    journal.Scan // taken has the messages whose numbers a neighbor has for other messages.
	foundAt  instant      // foundAt is when the link opened that revealed the fork.
	dated    bool         // taken.Since is set.
}

// forkLink is the state of one link.
type forkLink struct {
	compares  bool    // The neighbor answers noteCompare.
	pingedAt  instant // pingedAt is when we sent the last ping that the neighbor has answered.
	checks    []check // checks has our branches that are not yet compared with the neighbor's.
	answers   []sum   // answers has the checksums that we are computing for the neighbor.
	warned    bool    // We have sent noteForked.
	questions int     // questions counts how many of them the neighbor has asked for.
}

// Fork describes a fork for the operator.
type Fork struct {
	Conn   wire.Conn // Conn leads to the neighbor that has the other messages.
	Origin wire.Origin
	Theirs uint64 // Theirs is that neighbor's high-water mark.
}

const (
	// maxBranches is how many of our origins are checked, and how many questions a link may ask. It
	// allows for a few restarts between a revert and the next link.
	maxBranches = 8
	// doubtFor is how long the messages since a broken link stay in doubt while other links work. Those
	// may lead to peers that were reverted too. It also limits what a lying neighbor can have repeated.
	doubtFor = time.Hour
)

// Compares records that the neighbor on conn takes part in the detection of forks.
func (t *Tree) Compares(conn wire.Conn) {
	if l := t.link(conn); l != nil {
		l.fork.compares = true
	}
}

// TakeForkNote handles a note that concerns forks, and reports whether it was one.
func (t *Tree) TakeForkNote(conn wire.Conn, note wire.Note) bool {
	switch l := t.link(conn); {
	case l == nil:
		return false
	case note.Kind == noteCompare:
		t.fork.onQuestion(l, note)
	case note.Kind == noteCompared:
		l.fork.onAnswer(note)
	case note.Kind == noteForked:
		if o := t.log.OriginOf(note.Subject); o != nil {
			t.log.Forked(o)
		}
	case note.Kind == noteHeld && l.sender: // A send-only peer marks its repeats as late.
		return t.TakeNote(conn, note)
	default:
		return false
	}
	return true
}

// TakeForks returns the forks that were detected since the last call. The caller then checks Forged.
func (t *Tree) TakeForks() []Fork {
	found := t.fork.found
	t.fork.found = nil
	return found
}

// HasForks reports whether TakeForks would return any.
func (t *Tree) HasForks() bool { return len(t.fork.found) > 0 }

// MayConfirm reports whether the neighbor on conn has our messages if it has their numbers.
func (t *Tree) MayConfirm(conn wire.Conn) bool {
	l := t.link(conn)
	return l == nil || t.mayConfirm(l)
}

func (s *shared) mayConfirm(l *link) bool { return len(l.fork.checks) == 0 && !s.repeating }

// watch adds an origin of this machine. A branch that is dropped with repeats to do is counted.
func (f *fork) watch(o *origin) {
	if len(f.branches) == maxBranches {
		if f.branches[0].hasRepeats() {
			f.stats.Limits["fork-unchecked"]++
		}
		f.branches = slices.Delete(f.branches, 0, 1)
	}
	f.branches = append(f.branches, &branch{origin: o, restored: o.Upto, taken: journal.Scan{Origin: &o.Origin}})
}

// restore watches the earlier runs of this machine whose last messages no neighbor has confirmed.
// It prefers the first ones, since a revert is likely to have begun the time without neighbors.
func (f *fork) restore() {
	f.brokeAt = min(f.at(f.log.Unshared()), 0)
	f.branches = nil
	for _, o := range f.origins {
		isEarlierRun := o.Local && o.Upto > 0 && o.Name == f.cfg.Name
		if isEarlierRun && o.Published >= f.brokeAt && len(f.branches) < maxBranches-1 {
			f.watch(o)
		}
	}
	f.watch(f.self)
}

// doubtedSince returns the time from which our messages may have been published after a revert.
func (f *fork) doubtedSince() instant {
	if f.pingedAt-doubtFor > f.relinkedAt {
		return f.pingedAt
	}
	return f.brokeAt
}

// isInDoubt reports whether b has messages in doubt.
func (f *fork) isInDoubt(b *branch) bool {
	return b.origin.Published >= f.doubtedSince()
}

// onPong is called when a neighbor answers a ping.
func (f *fork) onPong(l *link) {
	if !l.counts() || !f.mayConfirm(l) {
		return
	}
	l.fork.pingedAt = l.transit.pingedAt
	f.pingedAt = max(f.pingedAt, l.fork.pingedAt)
	f.relinkedAt = min(f.relinkedAt, f.now)
}

func (f *fork) linkDown(l *link) {
	if l.fork.pingedAt > unknown {
		f.brokeAt = max(f.brokeAt, l.fork.pingedAt)
		f.relinkedAt = never
	}
	if l.getsMessages() && !slices.ContainsFunc(f.links, (*link).getsMessages) {
		f.aloneAt = f.now
		f.sent = f.stats.Published
	}
}

func (l *link) getsMessages() bool { return l.ready && !l.sender }

// onMark is called for each number that a neighbor names among its initial marks.
func (f *fork) onMark(l *link, o *origin, seq uint64) {
	i := slices.IndexFunc(f.branches, func(b *branch) bool { return b.origin == o })
	if i < 0 || !l.fork.compares || l.sender {
		return
	}
	b := f.branches[i]
	switch {
	case o != f.self && !f.isInDoubt(b):
	case o.Own && seq > o.Upto, o == f.self && f.wasNeverSent(l, seq):
		f.onFork(l, b, seq)
	case o.Own && f.isInDoubt(b):
		l.fork.plan(b, seq)
	case !o.Own: // A power cut may have taken our last messages, so a higher mark proves nothing.
		l.fork.plan(b, min(seq, b.restored))
	}
}

// wasNeverSent reports whether the neighbor on l cannot have our message seq. One that has started
// while we were alone may have it from a copy of our data folder.
func (f *fork) wasNeverSent(l *link, seq uint64) bool {
	return f.handoff.inEarlierEpochs()+seq > f.sent && l.started < f.aloneAt
}

// onReady is called when the neighbor on l has sent all its initial marks.
func (f *fork) onReady(l *link) {
	if l.getsMessages() {
		f.sent = wire.MaxSeq
	}
	f.ask(l)
}

// onFork records that the neighbor on l has other messages than b, up to the number theirs.
func (f *fork) onFork(l *link, b *branch, theirs uint64) {
	o := b.origin
	if b.taken.Last == 0 {
		b.foundAt = l.transit.linkedAt
		f.found = append(f.found, Fork{l.conn, o.ID, theirs})
		f.stats.Limits["forked"]++
		f.log.Forked(&o.Origin)
	}
	l.far.TakesHeld = true // Nothing else describes the neighbor of a send-only peer.
	b.taken.Last = max(b.taken.Last, theirs)
	f.repeating = true
}

// needsRenewal reports whether the origin under which we publish has forked.
func (f *fork) needsRenewal() bool {
	return f.repeating && f.branches[len(f.branches)-1].taken.Last > 0
}
