package loss

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"hearsay/internal/core/wire"
)

// absence is a publisher's last known message, which this peer does not have. Since the message is the last one, readers cannot
// detect the loss from a jump in sequence numbers.
type absence struct {
	publisher uint64
	seq       uint64
	published time.Duration // the latest possible publication time

	waitingSince   time.Duration // when this peer started to wait for the message; set only for expected messages
	goneAtNeighbor bool          // a neighbor with a shorter retention has reported the message as gone
	lastHere       uint64        // the publisher's last local sequence number when the wait for an unlikely message started
}

// absences tracks the messages that a peer knows of but cannot deliver to its readers.
type absences struct {
	gone     absenceList // messages that are no longer available
	expected absenceList // messages that this peer or a neighbor lacks, and that may still arrive
	lacking  bool        // the last review found a message that was still expected
	overdue  bool        // see Evidence.Overdue
	losses   losses      // the queue of losses that the connected readers must process

	copiedAt time.Duration // when backfill last delivered a message
}

const (
	// maxWait is how long a peer waits for an announced message, unless the message expires sooner.
	maxWait = 10 * time.Minute
	// goneAtNeighborWait is how long a peer waits for a message that a neighbor has reported as gone. The wait restarts whenever
	// another message of the same publisher arrives.
	goneAtNeighborWait = 30 * time.Second
)

func (a absence) fact(kind wire.NoteKind) fact {
	return fact{kind: kind, subject: a.publisher, count: a.seq, at: a.published}
}

func (f fact) absence() absence { return absence{publisher: f.subject, seq: f.count, published: f.at} }

// last returns the last message that arrived from the publisher, as an absence.
func (p Publisher) last() absence {
	return absence{publisher: p.ID, seq: p.Last, published: p.Published}
}

// absenceList is a list of absences, sorted by byImportance. It has at most one entry per publisher.
type absenceList []absence

// byImportance sorts the newest absence first. The entry for outages precedes all others, because the number of outages must
// never be dropped.
func byImportance(a, b absence) int {
	switch {
	case a.publisher == b.publisher:
	case a.publisher == outagePublisher:
		return -1
	case b.publisher == outagePublisher:
		return 1
	}
	return cmp.Compare(b.published, a.published)
}

// seq returns the sequence number of the publisher's absent message, or 0 if the list has no entry for the publisher.
func (list absenceList) seq(publisher uint64) uint64 {
	for i := range list {
		if list[i].publisher == publisher {
			return list[i].seq
		}
	}
	return 0
}

// has reports whether the list contains the message a, or a later message of the same publisher.
func (list absenceList) has(a absence) bool { return list.seq(a.publisher) >= a.seq }

// add inserts a, and removes any earlier entry of the same publisher. If the list then exceeds the limit, add drops the last
// entry and returns it. The dropped entry may be a itself.
func (list *absenceList) add(a absence, limit int) (dropped absence, full bool) {
	rest := slices.DeleteFunc(*list, func(x absence) bool { return x.publisher == a.publisher })
	i := sort.Search(len(rest), func(i int) bool { return byImportance(a, rest[i]) < 0 })
	rest = slices.Insert(rest, i, a)
	*list = rest[:min(len(rest), limit)]
	return rest[len(rest)-1], len(rest) > limit
}

// newestOf returns the newest absences, at most limit of them. cutAt is the publication time of the newest absence that did not
// fit, or LongAgo if all fit.
func newestOf(all []absence, limit int) (kept absenceList, cutAt time.Duration) {
	// A peer with a disk runs this code at each eviction, and plain times sort many times faster than absences.
	if len(all) > 2*limit {
		times := make([]time.Duration, len(all))
		for i := range all {
			times[i] = all[i].published
		}
		slices.Sort(times)
		oldest := times[len(times)-limit-1]
		all = slices.DeleteFunc(all, func(a absence) bool { return a.published < oldest && a.publisher != outagePublisher })
	}
	slices.SortStableFunc(all, byImportance)
	if len(all) <= limit {
		return all, LongAgo
	}
	return all[:limit], all[limit].published
}

func (list absenceList) facts(kind wire.NoteKind) []fact {
	var facts []fact
	for _, a := range list {
		facts = append(facts, a.fact(kind))
	}
	return facts
}

// losses is a queue of lost messages, in the order in which the peer learned of them. Each cursor has an offset in it.
type losses struct {
	queue   []lossEvent
	trimmed int // how many entries were removed from the front of the queue
}

// lossEvent is one entry of losses.
type lossEvent struct {
	absence
	forgotten Forgotten // nil unless the log had the message and has now forgotten its publisher
	late      bool      // the peer learned of the message late, for example after a partition
	unnamed   bool      // the event comes from a watermark, so only the publication time is known
}

func (e *Evidence) addLoss(event lossEvent) {
	l := &e.absences.losses
	if len(l.queue) == e.limits.losses {
		half := len(l.queue) / 2
		l.queue = slices.Delete(l.queue, 0, half)
		l.trimmed += half
	}
	l.queue = append(l.queue, event)
}

// total returns the number of losses so far, including those that were trimmed.
func (l *losses) total() int { return l.trimmed + len(l.queue) }

// Lacking reports whether the last review found a message that was still expected, or whether a message is overdue now.
func (e *Evidence) Lacking() bool { return e.absences.lacking || e.absences.overdue }

// Overdue records whether a neighbor offers messages that this peer lacks and that are not simply in flight.
func (e *Evidence) Overdue(overdue bool) { e.absences.overdue = overdue }

// Copied records that backfill has delivered a message.
func (e *Evidence) Copied(now time.Duration) { e.absences.copiedAt = now }

// Gone records that a message will never arrive. The publisher may send no later message that would reveal the loss.
func (e *Evidence) Gone(log Log, publisher, seq uint64, published time.Duration) {
	e.learnGone(log, absence{publisher: publisher, seq: seq, published: published})
}

// lastHere returns the sequence number of the last message that this peer has ever had from the publisher.
func (e *Evidence) lastHere(log Log, publisher uint64) uint64 {
	if p, ok := log.Publisher(publisher); ok {
		return p.Last
	}
	return e.forgotten.find(publisher).Last
}

// isAbsent reports whether the message comes from another peer and has never reached this peer.
func (e *Evidence) isAbsent(log Log, a absence) bool {
	if p, ok := log.Publisher(a.publisher); ok {
		return a.seq > p.Last && !p.Own
	}
	return a.seq > e.forgotten.find(a.publisher).Last
}

// learnGone records that a message will never arrive, and forwards that fact to the neighbors.
func (e *Evidence) learnGone(log Log, a absence) {
	all := &e.absences
	if !e.isAbsent(log, a) || all.gone.has(a) {
		return
	}
	// If a neighbor's clock runs fast or has jumped, the neighbor reports the message as older than it is. A reader might then
	// not expect the message and miss the loss. So use the latest known publication time.
	p, ok := log.Publisher(a.publisher)
	if ok && p.Last > 0 {
		a.published = max(a.published, p.Published)
	}
	if ok && p.Claim.seq == a.seq {
		a.published = max(a.published, p.Claim.published)
	}
	for _, known := range all.expected {
		if known.publisher == a.publisher && known.seq == a.seq {
			a.published = max(a.published, known.published)
		}
	}
	late := a.publisher != outagePublisher && e.isLate(a.published, e.now)
	e.addLoss(lossEvent{absence: a, late: late})
	if !e.keepGone(a) {
		return
	}
	e.watermark.surprisedAt = e.now
	e.share(a.fact(wire.NoteGone))
	// No reader has received a late message in time, so a position must not treat it as read.
	if late {
		e.arrivedLate(lateArrival{a.published, e.now})
	}
}

// keepGone adds a to the table of gone messages. It reports whether the table or the watermark has changed.
func (e *Evidence) keepGone(a absence) bool {
	if e.absences.gone.has(a) {
		return false
	}
	dropped, full := e.absences.gone.add(a, e.limits.absences)
	if !full {
		return true
	}
	e.overflow(limitAbsences)
	isNews := dropped != a || a.published > e.watermark.at+timeError
	e.watermark.raise(dropped.published)
	return isNews
}

// expect records that a message exists but has not arrived, and forwards that fact to the neighbors. If the table is full, the
// dropped message counts as gone, unless its publisher's Claim still tracks it.
func (e *Evidence) expect(log Log, a absence) {
	all := &e.absences
	a.waitingSince = e.now
	if !e.isAbsent(log, a) || all.gone.has(a) || all.expected.has(a) {
		return
	}
	dropped, full := all.expected.add(a, e.limits.absences)
	if !full || dropped != a {
		e.share(a.fact(wire.NoteLacks))
	}
	if full && e.isAbsent(log, dropped) && !isClaimed(log, dropped) {
		e.overflow(limitAbsences)
		e.watermark.raise(dropped.published)
		e.addLoss(lossEvent{absence: dropped, unnamed: true})
	}
}

func isClaimed(log Log, a absence) bool {
	p, ok := log.Publisher(a.publisher)
	return ok && p.Claim.seq >= a.seq
}

// reviewAbsences declares expected messages gone when their wait has timed out. It reports whether some Claim has not yet been
// reported to the neighbors.
func (e *Evidence) reviewAbsences(log Log) (unshared bool) {
	all := &e.absences
	for i, a := range all.expected {
		if last := e.lastHere(log, a.publisher); a.goneAtNeighbor && a.lastHere != last {
			all.expected[i].lastHere = last
			all.expected[i].waitingSince = e.now
		}
	}
	all.expected = slices.DeleteFunc(all.expected, func(a absence) bool {
		if e.isOverdue(a) {
			e.learnGone(log, a)
			return true
		}
		return !e.isAbsent(log, a)
	})
	e.redateGone(log)
	all.lacking = len(all.expected) > 0
	for p := range log.Publishers {
		unshared = e.reviewClaim(log, p) || unshared
	}
	return unshared
}

// redateGone corrects the publication times of gone messages. Such a time is wrong if an earlier message of the same publisher
// has since arrived with a later time.
func (e *Evidence) redateGone(log Log) {
	var misdated []absence
	e.absences.gone = slices.DeleteFunc(e.absences.gone, func(a absence) bool {
		p, ok := log.Publisher(a.publisher)
		wrong := ok && p.Last > 0 && e.isAbsent(log, a) && p.Published > a.published+timeError
		if wrong {
			misdated = append(misdated, a)
		}
		return wrong
	})
	for _, a := range misdated {
		e.learnGone(log, a)
	}
}

func (e *Evidence) isOverdue(a absence) bool {
	waited := e.now - a.waitingSince
	// Backfill delivers the newest messages first, so a message from before the peer's start may arrive at the end of a long
	// backfill.
	if a.published < 0 {
		waited = min(waited, e.now-e.absences.copiedAt)
	}
	return e.HasExpired(a.published) || waited > maxWait || a.goneAtNeighbor && waited > goneAtNeighborWait
}

// goneHere lists the messages that a new neighbor can never get from this peer. It returns at most limit messages, and a
// watermark that covers the rest.
func (e *Evidence) goneHere(log Log, limit int) (absenceList, watermark) {
	var all []absence
	for _, a := range e.absences.gone {
		if p, ok := log.Publisher(a.publisher); !ok || p.Last < a.seq {
			all = append(all, a)
		}
	}
	for p := range log.Publishers {
		if p.Last > 0 && (!log.HoldsLast(p) || e.HasExpired(p.Published)) {
			all = append(all, p.last())
		}
	}
	gone, cutAt := newestOf(all, limit)
	mark := e.watermark
	mark.raise(cutAt)
	return gone, mark
}

// lackingHere lists the messages that a new neighbor cannot get from this peer yet. Messages beyond the limit are omitted but
// not forgotten: this peer keeps waiting for them, and notifies its neighbors if they do not arrive.
func (e *Evidence) lackingHere(log Log, limit int) absenceList {
	var all []absence
	for _, a := range e.absences.expected {
		if e.isAbsent(log, a) {
			all = append(all, a)
		}
	}
	for p := range log.Publishers {
		if a, ok := p.claimed(); ok && !e.absences.expected.has(a) {
			all = append(all, a)
		}
	}
	lacking, _ := newestOf(all, limit)
	return lacking
}
