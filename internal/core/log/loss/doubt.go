package loss

import (
	"cmp"
	"slices"
	"time"

	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// Running peers measure the ages of messages without wall clocks. A wall clock is needed only after a restart, to estimate how
// long the data folder was off. That estimate can be wrong: the only certainty is that the downtime is not negative. So a peer
// tells its neighbors how much of its messages' ages is estimated. This uncertainty is called a doubt.
//
// When a neighbor first learns of a message from that peer, it calculates the latest possible publication time. If one of the
// neighbor's readers may have started before that time, the neighbor uses it as the message's date, so the reader gets the
// message.

// NoteDoubt is the kind of note in which a peer reports that its older message timestamps are only estimates. The note encodes
// the struct doubt. Age is the age of doubt.until. Count is doubt.by in milliseconds. Subject is the time from doubt.until to
// doubt.latest in milliseconds.
const NoteDoubt wire.NoteKind = "doubt"

// doubt records that some messages may be newer than their timestamps say. A peer that restarts must estimate its downtime from
// the wall clock. If the estimate is too long, its saved messages seem older than they are.
type doubt struct {
	until  time.Duration // the doubt applies to the messages that are dated at this time or earlier
	by     time.Duration // the largest possible error in the date of an affected message
	latest time.Duration // no affected message was published later than this time
}

func (d doubt) fact() fact {
	return fact{kind: NoteDoubt, at: d.until, count: inMillis(d.by), subject: inMillis(d.latest - d.until)}
}

func (f fact) doubt() doubt {
	return doubt{until: f.at, by: ofMillis(f.count), latest: f.at + ofMillis(f.subject)}
}

// covers reports whether d includes other, within a tolerance.
func (d doubt) covers(other doubt) bool {
	return other.until <= d.until+timeError && other.latest <= d.latest+timeError && other.by <= d.by
}

// after returns d as it applies after another restart. outage is the estimated downtime, which adds to the possible error.
func (d doubt) after(outage time.Duration) doubt {
	return doubt{until: d.until, by: Bounded(d.by + outage), latest: Bounded(d.latest + outage)}
}

// Doubts describes the uncertainty of the publication times in one peer's log. The zero value means no uncertainty.
type Doubts struct {
	list []doubt // sorted by doubt.until
}

// Concern reports whether a message with the timestamp published may really be newer, because that timestamp is an estimate.
// The comparison has a tolerance of Slack, because the message and the note that reported the uncertainty can have different
// delays in transit.
func (all *Doubts) Concern(published time.Duration) bool {
	return len(all.list) > 0 && published <= all.list[len(all.list)-1].until+Slack
}

// latest returns the latest possible publication time of a message with the given date.
func (all *Doubts) latest(published time.Duration) time.Duration {
	latest := published
	for _, d := range all.list {
		if published <= d.until+Slack && !planted.On(planted.TrustGuesses) {
			latest = max(latest, min(published+d.by, d.latest))
		}
	}
	return latest
}

// addDoubt adds d to all, and reports whether d contained new information.
//
// If the list exceeds its limit, two adjacent entries are merged into one with the larger error. addDoubt picks the pair with
// the lowest cost: the difference between their errors, divided by their age. Old entries are cheap to merge, because they
// rarely affect new readers.
func (e *Evidence) addDoubt(all *Doubts, d doubt) bool {
	if slices.ContainsFunc(all.list, func(known doubt) bool { return known.covers(d) }) {
		return false
	}
	list := slices.DeleteFunc(all.list, func(known doubt) bool {
		return known.until <= d.until && known.latest <= d.latest && known.by <= d.by
	})
	list = append(list, d)
	slices.SortStableFunc(list, func(a, b doubt) int { return cmp.Compare(a.until, b.until) })
	if len(list) > e.limits.doubts {
		e.overflow(limitDoubts)
		cost := func(i int) float64 {
			age := max(e.now-max(list[i-1].latest, list[i].latest), 0) + time.Second
			return float64((list[i-1].by - list[i].by).Abs()) / float64(age)
		}
		pick := 1
		for i := 2; i < len(list); i++ {
			if cost(i) < cost(pick) {
				pick = i
			}
		}
		list[pick].by = max(list[pick].by, list[pick-1].by)
		list[pick].latest = max(list[pick].latest, list[pick-1].latest)
		list = slices.Delete(list, pick-1, pick)
	}
	all.list = list
	return true
}

// facts returns the list in the form in which it is sent or saved. It first adds outage, an estimated downtime, to the possible
// error of each entry.
func (all *Doubts) facts(outage time.Duration) (facts []fact) {
	for _, d := range all.list {
		facts = append(facts, d.after(outage).fact())
	}
	return facts
}

// LearnDoubt processes a NoteDoubt that arrived from a neighbor at the given time. It adds the note's content to theirs, which
// records how uncertain that neighbor's timestamps are.
func (e *Evidence) LearnDoubt(theirs *Doubts, note wire.Note, arrived time.Time) {
	e.addDoubt(theirs, asFact(note, min(e.instant(arrived), e.now)).doubt())
}

// adopt is called when this peer stores a message under a timestamp that the neighbor has only estimated. This peer's
// timestamps are then equally uncertain, so adopt copies the neighbor's entries to e.doubts. It sends them on immediately,
// because the other neighbors need them before they learn of the message.
func (e *Evidence) adopt(theirs *Doubts) {
	for _, d := range theirs.list {
		if e.addDoubt(&e.doubts, d) {
			e.share(d.fact())
			e.reviewIn(0)
		}
	}
}

// horizon returns the time since which this peer would have received every message in its part of the mesh. The peer needs some
// time to catch up with its first neighbors. Until then, horizon returns 0, which is the peer's start.
func (e *Evidence) horizon() time.Duration {
	if e.informedAt < e.now-goneAtNeighborWait {
		return e.coverage.since
	}
	return 0
}

// Date returns the publication time that this peer assigns to a message that a neighbor announces or sends. Normally that is
// published, the neighbor's timestamp.
//
// If theirs says that published is only an estimate, the message may really be newer. If it could be newer than e.horizon(),
// some reader may expect it. Date then returns the latest possible publication time, so that no reader skips it as too old.
func (e *Evidence) Date(theirs *Doubts, p Publisher, seq uint64, published time.Duration) time.Duration {
	if seq <= p.Claim.old {
		return published
	}
	latest := min(theirs.latest(published), e.now)
	if seq <= p.Last { // the message cannot be newer than the publisher's last message
		latest = min(latest, p.Published)
	}
	guessed := latest > published
	if guessed && latest > e.horizon() {
		return latest
	}
	if guessed {
		e.adopt(theirs)
	}
	if guessed || published <= 0 {
		p.Claim.old = seq
	}
	return published
}

// DateNote applies Date to a note about a message that is gone or missing. It returns other notes unchanged.
func (e *Evidence) DateNote(log Log, theirs *Doubts, note wire.Note, arrived time.Time) wire.Note {
	if note.Kind != wire.NoteGone && note.Kind != wire.NoteLacks || note.Subject == outagePublisher {
		return note
	}
	a := asFact(note, min(e.instant(arrived), e.now)).absence()
	mayMatter := theirs.Concern(a.published) || a.published < e.exposure.until
	if !mayMatter || a.seq <= max(e.lastKnown(log, a.publisher), e.forgotten.find(a.publisher).old) {
		return note
	}
	claim := new(Claim)
	date := e.Date(theirs, Publisher{Claim: claim}, a.seq, a.published)
	e.Dated(claim, a.seq, date, date-a.published)
	note.Age -= date - a.published
	return note
}

// correction records how wrong a peer's estimate of its last downtime has turned out to be.
type correction struct {
	clocks []Clock       // the clock readings that were restored at startup
	longer time.Duration // how far the wall clock was set forward in this run; the downtime was that much longer than estimated
}

// OutageWasLonger records how far the wall clock has been set forward since the peer started. The clock was behind by that
// much, so the last downtime was longer than estimated. At the next start, the saved messages of earlier runs will seem older
// by that amount. So the clock readings and error bounds that are saved from now on get the same correction.
func (e *Evidence) OutageWasLonger(by time.Duration) {
	if by > e.correction.longer {
		e.correction.longer = by
		e.revision++
	}
}

// corrected returns the clock in the form to save. If the clock was restored at startup, its reading is advanced by c.longer,
// the amount by which the downtime was underestimated.
func (c *correction) corrected(clock Clock) Clock {
	if i := indexOfClock(c.clocks, clock.ID); i >= 0 {
		clock.Zero = min(clock.Zero, c.clocks[i].Zero-c.longer)
	}
	return clock
}
