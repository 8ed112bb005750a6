package mesh

import (
	"cmp"
	"math"
	"math/rand/v2"
	"time"

	"hearsay/internal/core/kv/rounds"
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
)

// keeper supplies retained values to neighbors of earlier releases, which lack the anti-entropy protocol of package rounds.
// It republishes each value before the log evicts the message that carries it. It does so only while such a neighbor is
// linked. The broadcast layer itself does not treat values specially.
//
// Copying: a value is due for a copy when the newest message that carries it has passed a certain share of the retention
// window, by age or by bytes. The window is the smallest among this peer and those neighbors, because a neighbor rejects
// messages that are older than its own window. Each peer picks a random share between a half and three quarters. So usually
// one peer copies first, and the other peers see that they need not.
//
// Comparing: once our values have stopped changing, the keeper sends those neighbors a digest of the values. If two digests
// stay different, a message was lost, and both peers copy all values. They do so once for each difference.
type keeper struct {
	rng   *rand.Rand // a separate generator, so that values do not affect other random choices
	share float64

	due       journal.Due
	reviewAt  time.Time // when the due field is next recomputed; zero if no review is scheduled
	reviewed  time.Time
	traffic   uint64 // Log.Traffic at the last review
	differing bool   // digests differ, so the next review treats all values as due

	revision  uint64 // the last seen revision of the table of values
	changedAt time.Time

	allCopiedAt time.Time // when differing digests last made all values due

	older      rounds.Older
	stillAt    time.Time // when the older neighbors' logs count as fully copied, unless more backfill arrives
	backfilled int       // the last seen value of Log.Backfilled

	deadline time.Time
	leaving  bool
}

// keeperLink is what the keeper knows of one neighbor.
type keeperLink struct {
	retain        time.Duration // the neighbor's retention time; zero until it reports one
	retainBytes   int
	reportedBytes uint64 // the size limit exactly as the neighbor reported it, even if below leastBytes

	digest     uint64
	deleted    uint64    // the digest of the neighbor's deletions
	digestAt   time.Time // when the neighbor sent digest and deleted; zero if it has not
	digestSent bool      // we have sent the neighbor a digest
	sentDigest uint64    // the last digest that we sent
	compared   uint64    // the XOR of the two digests when all values were last copied
}

const (
	// assumedRetain and assumedBytes are the retention limits assumed for a neighbor that does not report its own. They are
	// the defaults of the releases that do not report them.
	assumedRetain = 10 * time.Minute
	assumedBytes  = 64 << 20
	// leastRetain and leastBytes are the smallest retention limits that a peer can have. Smaller reported limits are raised to
	// these.
	leastRetain = time.Second
	leastBytes  = 1 << 20
	// reviewsPerWindow is how often, at most, the keeper scans for values to republish within one retention window. So a
	// value is republished at most 1/32 of the window late.
	reviewsPerWindow = 32
	// reviewJitter is the largest random delay before a scan for values to republish. It keeps peers from republishing the
	// same value at the same moment.
	reviewJitter = 200 * time.Millisecond

	// digestAfter is how long the table must be unchanged before its digest is sent. differAfter is how long two digests
	// must differ before all values are republished. These delays give the broadcast layer time to repair lost messages.
	digestAfter = 2 * time.Second
	differAfter = 5 * time.Second

	// olderFor is how long we allow a neighbor of an earlier release to republish the values that we are missing. Backfill
	// counts as finished when no backfilled message has arrived for historyStill.
	olderFor     = time.Second
	historyStill = 250 * time.Millisecond
)

func newKeeper(self wire.Origin) keeper {
	k := keeper{rng: rand.New(rand.NewPCG(journal.Publisher(self), 0))}
	k.drawShare()
	return k
}

func (k *keeper) drawShare() { k.share = 0.5 + k.rng.Float64()/4 }

// AppendCopy appends the body of the next retained value that must be republished for neighbors of earlier releases. It
// reports whether there was one. The caller passes the body to PublishCopy, in order with its own messages, because it uses
// a sequence number as they do.
func (m *Mesh) AppendCopy(b []byte) ([]byte, bool) {
	if m.keeper.leaving {
		return b, false
	}
	return m.Log().AppendCopy(b, &m.keeper.due)
}

// CopiesDue reports whether a value may be due for republishing. See AppendCopy.
func (m *Mesh) CopiesDue() bool { return m.keeper.due.Len() > 0 && !m.keeper.leaving }

// PublishCopy republishes a value whose body came from AppendCopy. It is like PublishHeaded, but the message is never
// traced.
func (m *Mesh) PublishCopy(now time.Time, body []byte) error {
	m.sealer.Seal(body, m.Next())
	return m.tree.PublishUntraced(now, body)
}

// valueNotes returns the notes about values that are sent to a new neighbor.
func (m *Mesh) valueNotes(l *noteLink) []wire.Note {
	notes := []wire.Note{{Kind: wire.NoteKeeps, Count: uint64(max(int64(m.cfg.RetainBytes), m.cfg.DiskBytes)), Age: m.cfg.Retain}}
	if m.values.known {
		notes = append(notes, m.digestNote(l))
	}
	return notes
}

func (m *Mesh) digestNote(l *noteLink) wire.Note {
	l.digestSent = true
	l.sentDigest, _ = m.Log().Digest()
	return wire.Note{Kind: wire.NoteValues, Subject: l.sentDigest, Count: m.Log().DeletionsDigest()}
}

// takeValueNote handles a note about values or retention limits. It returns false for any other note.
func (l *keeperLink) takeValueNote(note wire.Note, at time.Time) bool {
	switch note.Kind {
	case wire.NoteKeeps:
		l.retain = max(note.Age, leastRetain)
		l.retainBytes = int(min(max(note.Count, leastBytes), math.MaxInt))
		l.reportedBytes = note.Count
	case wire.NoteValues:
		l.digest = note.Subject
		l.deleted = note.Count
		l.digestAt = at
	default:
		return false
	}
	return true
}

// window returns the smallest retention limits among this peer and its neighbors of earlier releases.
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

// isOlder reports whether a neighbor runs an earlier release that lacks anti-entropy for values (package rounds). Such a
// neighbor learns values only from messages in the log.
func (m *Mesh) isOlder(l *noteLink) bool { return l.ready && !m.shares(l, wire.CanRounds) }

// copyValues runs the keeper's comparisons and reviews that are due, and sets the keeper's deadline.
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
		if m.isOlder(l) && l.understandsNotes {
			m.compareValues(now, l, digest)
		}
	}
	m.reviewValues(now)
}

// reached reports whether now is at or after at. If not, it makes sure that the keeper runs again by that time.
func (k *keeper) reached(now, at time.Time) bool {
	if now.Before(at) {
		k.deadline = earliest(k.deadline, at)
		return false
	}
	return true
}

// watchOlder updates k.older, which tells package rounds about the neighbors that do not support it.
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

// compareValues sends our digest to a neighbor. If the neighbor's digest stays different, it schedules a copy of all values.
func (m *Mesh) compareValues(now time.Time, l *noteLink, digest uint64) {
	k := &m.keeper
	if !l.digestSent || l.sentDigest != digest && k.reached(now, k.changedAt.Add(digestAfter)) {
		m.sendNotes(l.conn, []wire.Note{m.digestNote(l)})
	}
	difference := digest ^ l.digest // a change that both peers apply does not alter this XOR
	differs := !l.digestAt.IsZero() && difference != 0 && difference != l.compared
	due := latest(k.changedAt, l.digestAt).Add(differAfter)
	// An older neighbor gets transient values only when we republish them, so each one makes the digests differ. Limit how
	// often that republishes all values.
	if m.Log().ValueTable().HadTransient() {
		retain, _ := m.window()
		due = latest(due, k.allCopiedAt.Add(min(retain, assumedRetain)/2))
	}
	if differs && k.reached(now, due) {
		k.allCopiedAt = now
		l.compared = difference
		k.differing = true
	}
}

// reviewValues finds the values that must be republished before the log evicts their messages. A peer without neighbors
// republishes values only if it has a disk.
func (m *Mesh) reviewValues(now time.Time) {
	k := &m.keeper
	oldest, some := m.Log().OldestCarried()
	if !some || len(m.noteLinks) == 0 && !m.cfg.Saves {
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
		horizon.Age = min(horizon.Age, digestAfter)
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
