package mesh

import (
	"cmp"
	"math"
	"math/rand/v2"
	"time"

	"hearsay/peer/internal/rounds"
	"hearsay/peer/journal"
	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// keeper gives values to neighbors of earlier releases, which have no rounds. It publishes copies of them before the log loses
// them, and only while there is such a neighbor. The broadcast has no rule for values.
//
// Copy. A value is due when the newest message that has it has used up a share of the window, by age or by bytes. The window
// is the smallest among this peer and those neighbors, since a neighbor takes nothing that is older than its own. Each peer draws
// its share between a half and three quarters, so usually one copies, and the others see that they need not.
//
// Compare. These neighbors are told a digest of our values once they have stopped changing. If two digests stay different,
// a message has not come through, and both peers copy all values. They do so once for each difference.
type keeper struct {
	rng   *rand.Rand // its own, so that values change no other draw
	share float64

	due       journal.Due
	reviewAt  time.Time // when due is next made; zero if that is not planned
	reviewed  time.Time
	traffic   uint64 // the log's at that time
	differing bool   // the next review finds all values due

	revision  uint64 // the table's,
	changedAt time.Time

	allCopiedAt time.Time // when a difference last made all values due

	older      rounds.Older
	stillAt    time.Time // when the logs of those neighbors count as drained, unless more history comes
	backfilled int       // the log's

	deadline time.Time
	leaving  bool
}

// keeperLink is what the keeper knows of one neighbor.
type keeperLink struct {
	retain      time.Duration // zero until it has said
	retainBytes int
	toldBytes   uint64 // as it has said them, however few

	digest   uint64
	deleted  uint64    // the digest of its deletions
	digestAt time.Time // when it said these; zero if it has not
	told     bool      // it was told a digest of ours,
	toldOf   uint64    // this one
	compared uint64    // the difference of the digests for which all values were last copied
}

const (
	// assumedRetain and assumedBytes are the window of a neighbor that does not tell its own: the defaults of such a release.
	assumedRetain = 10 * time.Minute
	assumedBytes  = 64 << 20
	// leastRetain and leastBytes are the smallest window that a peer can have, whatever it says.
	leastRetain = time.Second
	leastBytes  = 1 << 20
	// reviewsPerWindow is how often values are looked at, at most. Copies are late by one such step at worst.
	reviewsPerWindow = 32
	// reviewJitter spreads the reviews of peers for which values fall due at the same moment.
	reviewJitter = 200 * time.Millisecond

	// tellAfter is how long the table must be still before its digest is told, and differAfter how long two digests must
	// differ. In that time the broadcast repairs what it can.
	tellAfter   = 2 * time.Second
	differAfter = 5 * time.Second

	// olderFor is how long a neighbor of an earlier release takes to copy what a new link lacks. History has stopped when none
	// has come for historyStill.
	olderFor     = time.Second
	historyStill = 250 * time.Millisecond
)

func newKeeper(self wire.Origin) keeper {
	k := keeper{rng: rand.New(rand.NewPCG(journal.Publisher(self), 0))}
	k.drawShare()
	return k
}

func (k *keeper) drawShare() { k.share = 0.5 + k.rng.Float64()/4 }

// AppendCopy appends the body of a copy that is due, and reports whether there was one. The caller passes it to PublishCopy, in
// its turn among its own messages, since it takes a number like them.
func (m *Mesh) AppendCopy(b []byte) ([]byte, bool) {
	if m.keeper.leaving {
		return b, false
	}
	return m.Log().AppendCopy(b, &m.keeper.due)
}

// CopiesDue reports whether AppendCopy may have a copy.
func (m *Mesh) CopiesDue() bool { return m.keeper.due.Len() > 0 && !m.keeper.leaving }

// PublishCopy is PublishHeaded without a trace.
func (m *Mesh) PublishCopy(now time.Time, body []byte) error {
	m.sealer.Seal(body, m.Next())
	return m.tree.PublishUntraced(now, body)
}

// valueNotes are what a new neighbor is told.
func (m *Mesh) valueNotes(l *noteLink) []wire.Note {
	notes := []wire.Note{{Kind: wire.NoteKeeps, Count: uint64(max(int64(m.cfg.RetainBytes), m.cfg.DiskBytes)), Age: m.cfg.Retain}}
	if m.values.known {
		notes = append(notes, m.digestNote(l))
	}
	return notes
}

func (m *Mesh) digestNote(l *noteLink) wire.Note {
	l.told = true
	l.toldOf, _ = m.Log().Digest()
	return wire.Note{Kind: wire.NoteValues, Subject: l.toldOf, Count: m.Log().DeletionsDigest()}
}

// takeValueNote takes a note that concerns values, and reports whether it is one.
func (l *keeperLink) takeValueNote(note wire.Note, at time.Time) bool {
	switch note.Kind {
	case wire.NoteKeeps:
		l.retain = max(note.Age, leastRetain)
		l.retainBytes = int(min(max(note.Count, leastBytes), math.MaxInt))
		l.toldBytes = note.Count
	case wire.NoteValues:
		l.digest = note.Subject
		l.deleted = note.Count
		l.digestAt = at
	default:
		return false
	}
	return true
}

// window is the smallest among this peer and its neighbors without rounds.
func (m *Mesh) window() (retain time.Duration, bytes int) {
	retain = m.cfg.Retain
	bytes = m.cfg.RetainBytes
	for _, l := range m.noteLinks {
		if m.isOlder(l) {
			retain = min(retain, cmp.Or(l.retain, assumedRetain))
			bytes = min(bytes, cmp.Or(l.retainBytes, assumedBytes))
		}
	}
	return retain, bytes
}

// isOlder reports whether a neighbor is known to get values only from the log.
func (m *Mesh) isOlder(l *noteLink) bool { return l.ready && !m.shares(l, wire.CanRounds) }

// copyValues does what is due, and sets the keeper's deadline.
func (m *Mesh) copyValues(now time.Time) {
	k := &m.keeper
	if k.leaving || !m.values.known {
		return
	}
	if !k.older.Linked && !m.cfg.Older {
		k.due = journal.Due{}
		k.differing = false
		k.reviewAt = time.Time{}
		return
	}
	digest, revision := m.Log().Digest()
	if revision != k.revision {
		k.revision = revision
		k.changedAt = now
	}
	for _, l := range m.noteLinks {
		if m.isOlder(l) && l.upgraded {
			m.compareValues(now, l, digest)
		}
	}
	m.reviewValues(now)
}

// reached reports whether a time has come. Otherwise the keeper is called again then.
func (k *keeper) reached(now, at time.Time) bool {
	if now.Before(at) {
		k.deadline = earliest(k.deadline, at)
		return false
	}
	return true
}

// watchOlder notes what rounds must know of the neighbors that have none.
func (m *Mesh) watchOlder(now time.Time) {
	k := &m.keeper
	wasLinked := k.older.Linked
	k.older = rounds.Older{}
	digest, _ := m.Log().Digest()
	for _, l := range m.noteLinks {
		if !m.isOlder(l) {
			continue
		}
		knows := !l.digestAt.IsZero()
		equal := l.digest == digest && l.deleted == m.Log().DeletionsDigest()
		k.older.Linked = true
		k.older.Equal = k.older.Equal || knows && equal
		k.older.Differs = k.older.Differs || knows && !equal
	}
	if !k.older.Linked || m.rounds.State() == rounds.Complete {
		return
	}
	if !wasLinked {
		k.stillAt = now.Add(olderFor)
	}
	if backfilled := m.Log().Backfilled(); backfilled != k.backfilled {
		k.backfilled = backfilled
		k.stillAt = latest(k.stillAt, now.Add(historyStill))
	}
	k.older.Drained = k.reached(now, k.stillAt) && m.tree.Drained()
}

// compareValues tells a neighbor our digest, and has all values copied if its own stays different.
func (m *Mesh) compareValues(now time.Time, l *noteLink, digest uint64) {
	k := &m.keeper
	if !l.told || l.toldOf != digest && k.reached(now, k.changedAt.Add(tellAfter)) {
		m.sendNotes(l.conn, []wire.Note{m.digestNote(l)})
	}
	difference := digest ^ l.digest // a change that both peers take leaves it as it is
	differs := !l.digestAt.IsZero() && difference != 0 && difference != l.compared
	due := latest(k.changedAt, l.digestAt).Add(differAfter)
	if m.Log().ValueTable().HadTransient() { // each of those makes a difference, which the next copy mends
		retain, _ := m.window()
		due = latest(due, k.allCopiedAt.Add(min(retain, assumedRetain)/2))
	}
	if differs && k.reached(now, due) {
		k.allCopiedAt = now
		l.compared = difference
		k.differing = true
	}
}

// reviewValues finds the values that are due. A peer without neighbors copies only for its disk.
func (m *Mesh) reviewValues(now time.Time) {
	k := &m.keeper
	oldest, some := m.Log().OldestCarried()
	if !some || len(m.noteLinks) == 0 && !m.cfg.Saves || planted.On(planted.NeverCopy) {
		k.differing = false
		k.reviewAt = time.Time{}
		return
	}
	if k.due.Len() > 0 {
		return
	}
	retain, bytes := m.window()
	horizon := journal.Horizon{Age: time.Duration(k.share * float64(retain)), Bytes: int(k.share * float64(bytes))}
	step := min(retain/reviewsPerWindow, time.Minute)
	if k.reviewAt.IsZero() && (k.differing || k.reached(now, latest(oldest.Add(horizon.Age), k.reviewed.Add(step)))) {
		k.reviewAt = now.Add(time.Duration(k.rng.Int64N(int64(min(step, reviewJitter)) + 1)))
	}
	filled := m.Log().Traffic()-k.traffic >= uint64(bytes/reviewsPerWindow)
	if !filled && (k.reviewAt.IsZero() || !k.reached(now, k.reviewAt)) {
		return
	}
	if k.differing {
		horizon.Age = min(horizon.Age, tellAfter)
	}
	k.due = m.Log().DueValues(horizon)
	k.differing = false
	k.reviewAt = time.Time{}
	k.reviewed = now
	k.traffic = m.Log().Traffic()
	k.deadline = earliest(k.deadline, now.Add(step))
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
