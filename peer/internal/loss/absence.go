package loss

import (
	"cmp"
	"slices"
	"sort"
	"time"

	"hearsay/peer/wire"
)

// absence is the last known message of a publisher, if it is not here. No later message will show a reader that it is missing.
type absence struct {
	publisher uint64
	seq       uint64
	published time.Duration // at the latest

	waitingSince time.Duration // when this peer began to wait for it, if it may still come
	unlikely     bool          // it is gone at a neighbor that keeps less than this peer
	lastHere     uint64        // the publisher's last message here, when the wait for an unlikely one began
}

// absences are the messages that a peer knows of and cannot give to its readers.
type absences struct {
	gone     newest // no longer to be had
	expected newest // this peer or a neighbor lacks them, and they may still come
	lacking  bool   // at the last review, some message was still to come
	overdue  bool   // see Evidence.Overdue
	losses   losses // what has gone, for the readers that are here

	copiedAt time.Duration // when a message of history last came
}

const (
	// maxWait is how long an announced message is waited for, unless it expires sooner.
	maxWait = 10 * time.Minute
	// unlikelyFor is how long a message is waited for that is gone at a neighbor, while nothing of its publisher comes.
	unlikelyFor = 30 * time.Second
)

func (a absence) fact(kind wire.NoteKind) fact {
	return fact{kind: kind, subject: a.publisher, count: a.seq, at: a.published}
}

func (f fact) absence() absence { return absence{publisher: f.subject, seq: f.count, published: f.at} }

// last is the last message that came of a publisher.
func (p Publisher) last() absence {
	return absence{publisher: p.ID, seq: p.Last, published: p.Published}
}

// newest is a list of absences in the order of byImportance, with one for each publisher.
type newest []absence

// byImportance puts the newest absence first. Outages come before all, since their count must never be dropped.
func byImportance(a, b absence) int {
	switch {
	case a.publisher == b.publisher:
	case a.publisher == outage:
		return -1
	case b.publisher == outage:
		return 1
	}
	return cmp.Compare(b.published, a.published)
}

// seq is the number of a publisher's absent message; 0 if the list has none.
func (list newest) seq(publisher uint64) uint64 {
	for i := range list {
		if list[i].publisher == publisher {
			return list[i].seq
		}
	}
	return 0
}

// has reports whether the list has the message, or a later one of its publisher.
func (list newest) has(a absence) bool { return list.seq(a.publisher) >= a.seq }

// add puts an absence in the place of its publisher's earlier one. If the list is then over the limit, it drops and returns the
// last, which may be the new one.
func (list *newest) add(a absence, limit int) (dropped absence, full bool) {
	rest := slices.DeleteFunc(*list, func(x absence) bool { return x.publisher == a.publisher })
	i := sort.Search(len(rest), func(i int) bool { return byImportance(a, rest[i]) < 0 })
	rest = slices.Insert(rest, i, a)
	*list = rest[:min(len(rest), limit)]
	return rest[len(rest)-1], len(rest) > limit
}

// newestOf returns the absences that fit a limit, and when the newest of the others was published; LongAgo if all fit.
func newestOf(all []absence, limit int) (kept newest, cutAt time.Duration) {
	if len(all) > 2*limit { // a peer with a disk does this at each eviction, and plain times sort many times faster
		times := make([]time.Duration, len(all))
		for i := range all {
			times[i] = all[i].published
		}
		slices.Sort(times)
		oldest := times[len(times)-limit-1]
		all = slices.DeleteFunc(all, func(a absence) bool { return a.published < oldest && a.publisher != outage })
	}
	slices.SortStableFunc(all, byImportance)
	if len(all) <= limit {
		return all, LongAgo
	}
	return all[:limit], all[limit].published
}

func (list newest) facts(kind wire.NoteKind) []fact {
	var facts []fact
	for _, a := range list {
		facts = append(facts, a.fact(kind))
	}
	return facts
}

// losses is a queue of what has gone, in that order. Each cursor has a place in it.
type losses struct {
	queue   []lossEvent
	trimmed int // how many were removed from the front of the queue
}

// lossEvent is one entry of losses.
type lossEvent struct {
	absence
	forgotten Forgotten // nil unless the message was here, and left with its publisher
	late      bool      // this peer would have got the message in time if it had been in reach
	unnamed   bool      // only the time is known: it is that of a watermark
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

// total is how many losses there have been.
func (l *losses) total() int { return l.trimmed + len(l.queue) }

// Lacking reports whether some message was still to come at the last review, or is overdue now.
func (e *Evidence) Lacking() bool { return e.absences.lacking || e.absences.overdue }

// Overdue says whether a neighbor offers messages that are not merely under way.
func (e *Evidence) Overdue(overdue bool) { e.absences.overdue = overdue }

// Copied says that a message of history has come.
func (e *Evidence) Copied(now time.Duration) { e.absences.copiedAt = now }

// Gone says that a message will not come, and that no later one of its publisher may show that.
func (e *Evidence) Gone(log Log, publisher, seq uint64, published time.Duration) {
	e.learnGone(log, absence{publisher: publisher, seq: seq, published: published})
}

// lastHere is the number of the last message of a publisher that was ever here.
func (e *Evidence) lastHere(log Log, publisher uint64) uint64 {
	if p, ok := log.Publisher(publisher); ok {
		return p.Last
	}
	return e.forgotten.find(publisher).Last
}

// isAbsent reports whether a message is of another peer, and was never here.
func (e *Evidence) isAbsent(log Log, a absence) bool {
	if p, ok := log.Publisher(a.publisher); ok {
		return a.seq > p.Last && !p.Own
	}
	return a.seq > e.forgotten.find(a.publisher).Last
}

// learnGone notes that a message will not come, and passes that on.
func (e *Evidence) learnGone(log Log, a absence) {
	all := &e.absences
	if !e.isAbsent(log, a) || all.gone.has(a) {
		return
	}
	// A neighbor whose clock runs fast, or has jumped, makes the message older than it is. A reader might not expect it then.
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
	late := a.publisher != outage && e.isLate(a.published, e.now)
	e.addLoss(lossEvent{absence: a, late: late})
	if !e.keepGone(a) {
		return
	}
	e.watermark.surprisedAt = e.now
	e.share(a.fact(wire.NoteGone))
	if late { // no reader has had it in time, so a position must not take it for read
		e.arrivedLate(lateArrival{a.published, e.now})
	}
}

// keepGone adds to the table of gone messages. It reports whether that or the watermark has changed.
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

// expect notes that a message exists and has not come, and passes that on. One for which there is no room counts as gone,
// unless its publisher's claim remembers it.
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

// reviewAbsences gives up the messages that have been waited for long enough. It reports whether the neighbors have yet to be
// told of a claim.
func (e *Evidence) reviewAbsences(log Log) (unshared bool) {
	all := &e.absences
	for i, a := range all.expected {
		if last := e.lastHere(log, a.publisher); a.unlikely && a.lastHere != last {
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

// redateGone learns anew of the gone messages that seem older than one before them, which has come since.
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
	if a.published < 0 { // history comes newest first, so this message may be the last of a long copy
		waited = min(waited, e.now-e.absences.copiedAt)
	}
	return e.HasExpired(a.published) || waited > maxWait || a.unlikely && waited > unlikelyFor
}

// goneHere lists the messages that a new neighbor cannot get here, now or later: as many as a limit allows, and a watermark for
// the others.
func (e *Evidence) goneHere(log Log, limit int) (newest, watermark) {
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

// lackingHere lists the messages that a new neighbor cannot get here yet. Those beyond the limit are not dropped: this peer
// goes on waiting for them, and tells its neighbors if they do not come.
func (e *Evidence) lackingHere(log Log, limit int) newest {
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
