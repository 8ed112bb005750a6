package journal

import (
	"slices"
	"time"

	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// absence is the last known message of a publisher, if it is not here. No later message will show a reader that it is missing.
type absence struct {
	publisher uint64
	seq       uint64
	published time.Duration // at the latest
	since     time.Duration // when this peer began to wait for it
	forgotten *Origin       // if it was here, and left with its origin

	unlikely bool   // it is gone at a neighbor that keeps less than this peer
	had      uint64 // the publisher's last message here, when the wait for an unlikely one began
}

// absences are the messages that a peer knows of and cannot give to its readers.
type absences struct {
	gone     newest // no longer to be had
	expected newest // a neighbor lacked them; they may still come
	lacking  bool   // at the last review, some message was still to come

	losses  []absence // what has gone, in that order, for readers to look at
	trimmed int       // how many were removed from the front of losses
}

// claim is the highest message of an origin that a neighbor has named.
type claim struct {
	seq       uint64
	published time.Duration // at the latest
	since     time.Duration // when a review first found it missing
	reviewed  bool          // since is set
	shared    bool          // the neighbors know that we lack it
}

const (
	// maxAbsences is how many absent messages of each kind a peer keeps and tells: the newest. Readers read in about the
	// order of publication, so one that has missed an older message has missed these too, and is told.
	maxAbsences = 32
	// maxLosses is how many losses wait for readers. A reader that has not looked for so long is told of a gap.
	maxLosses = 1 << 13
	// shareAfter is how long an announced message may take before the neighbors are told of it. They then know of it if
	// this peer stops.
	shareAfter = time.Second
	// maxAbsent is how long an announced message is waited for, unless it expires sooner.
	maxAbsent = 10 * time.Minute
	// unlikelyFor is how long one is waited for that is gone at a neighbor, while nothing of its publisher comes.
	unlikelyFor = 30 * time.Second
)

func (a absence) fact(kind wire.NoteKind) fact {
	return fact{kind: kind, subject: a.publisher, count: a.seq, at: a.published}
}

// newest holds the maxAbsences absences that were published last, the newest first, and one for each publisher.
type newest []absence

// has reports whether the list has the message, or a later one of its publisher.
func (list newest) has(a absence) bool {
	return slices.ContainsFunc(list, func(x absence) bool { return x.publisher == a.publisher && x.seq >= a.seq })
}

// add reports whether the list has taken the absence.
func (list *newest) add(a absence) bool {
	tooOld := len(*list) == maxAbsences && a.published <= (*list)[maxAbsences-1].published
	if tooOld || list.has(a) {
		return false
	}
	a.forgotten = nil
	rest := slices.DeleteFunc(*list, func(x absence) bool { return x.publisher == a.publisher })
	i := slices.IndexFunc(rest, func(x absence) bool { return x.published < a.published })
	if i < 0 {
		i = len(rest)
	}
	rest = slices.Insert(rest, i, a)
	*list = rest[:min(len(rest), maxAbsences)]
	return true
}

// Announced notes that a neighbor has the messages up to seq, which was published at the given time or before. If they never
// come, readers are told.
func (o *Origin) Announced(seq uint64, published time.Duration) {
	switch {
	case o.Own || seq <= o.Upto || planted.On(planted.ForgetAnnounced):
	case seq > o.claim.seq:
		o.claim = claim{seq: seq, published: published}
	case seq == o.claim.seq:
		o.claim.published = min(o.claim.published, published)
	}
}

// claimed returns the announced message of o that has neither come nor been given up, and whether there is one.
func (o *Origin) claimed() (absence, bool) {
	a := absence{publisher: o.publisher, seq: o.claim.seq, published: o.claim.published, since: o.claim.since}
	return a, a.seq > max(o.Upto, o.givenUp)
}

// had is the last message of a publisher that was ever here.
func (g *Log) had(publisher uint64) uint64 {
	if o := g.byPublisher[publisher]; o != nil {
		return o.Upto
	}
	return g.forgotten(publisher).upto
}

// isAbsent reports whether a neighbor's note is about a message of another peer that was never here.
func (g *Log) isAbsent(a absence) bool {
	o := g.byPublisher[a.publisher]
	return a.seq > g.had(a.publisher) && (o == nil || !o.Own)
}

func (g *Log) hasExpired(published time.Duration) bool { return g.memory.now-published > g.retain }

// learnGone notes that a message will not come, and passes that on.
func (g *Log) learnGone(a absence) {
	all := &g.memory.absences
	if !g.isAbsent(a) || all.gone.has(a) {
		return
	}
	if o := g.byPublisher[a.publisher]; o != nil && o.claim.seq == a.seq {
		// A neighbor whose clock runs fast makes the message older than it is, and a reader might not expect it then.
		a.published = max(a.published, o.claim.published)
	}
	all.addLoss(a)
	if all.gone.add(a) {
		g.memory.share(a.fact(wire.NoteGone))
	}
}

// expect notes that a message exists and has not come, and passes that on.
func (g *Log) expect(a absence) {
	all := &g.memory.absences
	a.since = g.memory.now
	if g.isAbsent(a) && !all.gone.has(a) && all.expected.add(a) {
		g.memory.share(a.fact(wire.NoteLacks))
	}
}

func (all *absences) addLoss(a absence) {
	if len(all.losses) == maxLosses {
		all.losses = slices.Delete(all.losses, 0, maxLosses/2)
		all.trimmed += maxLosses / 2
	}
	all.losses = append(all.losses, a)
}

// total is how many losses there have been.
func (all *absences) total() int { return all.trimmed + len(all.losses) }

// noteForgotten notes what leaves with an origin.
func (g *Log) noteForgotten(o *Origin) {
	all := &g.memory.absences
	if o.Upto > 0 {
		last := absence{publisher: o.publisher, seq: o.Upto, published: o.Published, forgotten: o}
		all.addLoss(last)
		all.gone.add(last)
	}
	a, ok := o.claimed()
	switch {
	case !ok:
	case a.published < 0: // nobody offers history twice
		g.learnGone(a)
	default:
		g.expect(a)
	}
}

// reviewAbsences gives up the messages that have been waited for long enough. It reports whether to look again soon.
func (g *Log) reviewAbsences() (again bool) {
	all := &g.memory.absences
	for i, a := range all.expected {
		if a.unlikely && a.had != g.had(a.publisher) {
			all.expected[i].had = g.had(a.publisher)
			all.expected[i].since = g.memory.now
		}
	}
	all.expected = slices.DeleteFunc(all.expected, func(a absence) bool {
		if g.isOverdue(a) {
			g.learnGone(a)
			return true
		}
		return !g.isAbsent(a)
	})
	all.lacking = len(all.expected) > 0
	for o := range g.all {
		again = g.reviewClaim(o) || again
	}
	return again
}

func (g *Log) isOverdue(a absence) bool {
	waited := g.memory.now - a.since
	return g.hasExpired(a.published) || waited > maxAbsent || a.unlikely && waited > unlikelyFor
}

// reviewClaim looks at what was announced of one origin. It reports whether to look again soon.
func (g *Log) reviewClaim(o *Origin) (again bool) {
	mem := &g.memory
	if o.Lost > max(o.Upto, o.givenUp) && !planted.On(planted.ForgetAnnounced) {
		o.givenUp = o.Lost
		g.learnGone(absence{publisher: o.publisher, seq: o.Lost, published: o.RumorAt})
	}
	if !o.claim.reviewed {
		o.claim.reviewed = true
		o.claim.since = mem.now
	}
	a, ok := o.claimed()
	if !ok {
		return false
	}
	if g.isOverdue(a) {
		o.givenUp = a.seq
		g.learnGone(a)
		return false
	}
	mem.absences.lacking = true
	if !o.claim.shared && mem.now-a.since >= shareAfter {
		o.claim.shared = true
		g.expect(a)
	}
	return !o.claim.shared
}

// newestAbsences lists what a new neighbor cannot get here: the messages that are gone, and those that may still come.
func (g *Log) newestAbsences() (gone, lacking newest) {
	all := &g.memory.absences
	for _, a := range all.gone {
		if o := g.byPublisher[a.publisher]; o == nil || o.Upto < a.seq {
			gone.add(a)
		}
	}
	for _, a := range all.expected {
		if g.isAbsent(a) {
			lacking.add(a)
		}
	}
	for o := range g.all {
		if _, last := g.At(o.Last); o.Upto > 0 && (last == nil || g.hasExpired(o.Published)) {
			gone.add(absence{publisher: o.publisher, seq: o.Upto, published: o.Published})
		}
		if a, ok := o.claimed(); ok {
			lacking.add(a)
		}
	}
	return gone, lacking
}
