package loss

import (
	"cmp"
	"slices"
	"time"

	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// Running peers measure ages. A wall clock enters only where a data folder guesses for how long it was off, and all that is certain
// about an outage is that it is not negative. So a peer tells its neighbors how much of its dates is guessed. A neighbor that first
// hears of a message from it works out the latest date that the message can have. If one of its readers may have begun before that,
// it takes the message at that date, and the reader gets it.

// NoteDoubt is the kind of note that carries a doubt. Age is that of doubt.until, Count is doubt.by in milliseconds, and Subject is
// the time from doubt.until to doubt.latest in milliseconds.
const NoteDoubt wire.NoteKind = "doubt"

// doubt says that messages may be younger than their dates, since an outage was guessed.
type doubt struct {
	until  time.Duration // it concerns the messages that are dated at this time or earlier
	by     time.Duration // none of them is younger than its date by more than this
	latest time.Duration // none of them was published later than this
}

func (d doubt) fact() fact {
	return fact{kind: NoteDoubt, at: d.until, count: inMillis(d.by), subject: inMillis(d.latest - d.until)}
}

func (f fact) doubt() doubt {
	return doubt{until: f.at, by: ofMillis(f.count), latest: f.at + ofMillis(f.subject)}
}

// covers reports whether d says about all that other does.
func (d doubt) covers(other doubt) bool {
	return other.until <= d.until+timeError && other.latest <= d.latest+timeError && other.by <= d.by
}

// after returns the doubt as it stands after a further outage.
func (d doubt) after(outage time.Duration) doubt {
	return doubt{until: d.until, by: Bounded(d.by + outage), latest: Bounded(d.latest + outage)}
}

// Doubts say how much of the dates in one peer's log is guessed. The zero value has none.
type Doubts struct {
	list []doubt // sorted by doubt.until
}

// Concern reports whether a message with a date may be younger than it looks. A note and a message can take different times over
// one link, hence the slack.
func (all *Doubts) Concern(published time.Duration) bool {
	return len(all.list) > 0 && published <= all.list[len(all.list)-1].until+Slack
}

// latest is the latest time at which a message with a date can have been published.
func (all *Doubts) latest(published time.Duration) time.Duration {
	latest := published
	for _, d := range all.list {
		if published <= d.until+Slack && !planted.On(planted.TrustGuesses) {
			latest = max(latest, min(published+d.by, d.latest))
		}
	}
	return latest
}

// addDoubt reports whether a doubt is news. At the limit it merges two neighbors of the list into one that covers both. It takes those
// for which that adds the least doubt in relation to their age, since new readers are concerned only by recent ones.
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

// facts tells of all doubts, as they would stand after a further outage.
func (all *Doubts) facts(outage time.Duration) (facts []fact) {
	for _, d := range all.list {
		facts = append(facts, d.after(outage).fact())
	}
	return facts
}

// LearnDoubt adds a note of a neighbor, which arrived at the given time, to the doubts of that neighbor.
func (e *Evidence) LearnDoubt(theirs *Doubts, note wire.Note, arrived time.Time) {
	e.addDoubt(theirs, asFact(note, min(e.instant(arrived), e.now)).doubt())
}

// adopt is called when this peer takes over a neighbor's guessed date. Its own neighbors must hear of the doubts before they
// hear of the message.
func (e *Evidence) adopt(theirs *Doubts) {
	for _, d := range theirs.list {
		if e.addDoubt(&e.doubts, d) {
			e.share(d.fact())
			e.reviewIn(0)
		}
	}
}

// horizon is the time since which this peer would have got any message that its part of the mesh had. It is the peer's start until
// the peer has had time to learn what its first neighbors know.
func (e *Evidence) horizon() time.Duration {
	if e.informedAt < e.now-unlikelyFor {
		return e.coverage.since
	}
	return 0
}

// Date returns the date at which this peer takes a message that a neighbor names or sends. That is the neighbor's date, unless
// that rests on a guess, and the message may have been published after the horizon.
func (e *Evidence) Date(theirs *Doubts, p Publisher, seq uint64, published time.Duration) time.Duration {
	if seq <= p.Claim.old {
		return published
	}
	latest := min(theirs.latest(published), e.now)
	if seq <= p.Last { // it is no younger than a later message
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

// DateNote is Date for a note that names a message which is gone, or has not come. Other notes stay as they are.
func (e *Evidence) DateNote(log Log, theirs *Doubts, note wire.Note, arrived time.Time) wire.Note {
	if note.Kind != wire.NoteGone && note.Kind != wire.NoteLacks || note.Subject == outage {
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

// correction is what a peer with a folder has learned about the guess of its last outage.
type correction struct {
	clocks []Clock       // the readings with which the run began
	longer time.Duration // the outage was longer than guessed by this much, since the wall clock was set forward in this run
}

// OutageWasLonger says that the wall clock has been set forward by so much since the start. The next start will find the messages
// of earlier runs older by that, and so it must find the saved clocks and doubts.
func (e *Evidence) OutageWasLonger(by time.Duration) {
	if by > e.correction.longer {
		e.correction.longer = by
		e.revision++
	}
}

// corrected returns a clock as it is saved.
func (c *correction) corrected(clock Clock) Clock {
	if i := indexOfClock(c.clocks, clock.ID); i >= 0 {
		clock.Zero = min(clock.Zero, c.clocks[i].Zero-c.longer)
	}
	return clock
}
