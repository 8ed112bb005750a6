package plumtree

import (
	"slices"
	"time"

	"hearsay/internal/lack"
	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// This file is the one account of what we lack. It keeps no state: it reads what repair and backfill work from.
//
//   - Above our marks we lack what a neighbor offers.
//   - Below them we lack the holes that are awaited, and those that were given up, until each neighbor has been asked for them.
//   - A message that no neighbor offers, but that is known to exist, is expected for 30 seconds after the last news of it.
//   - We know of nothing that a neighbor has not told. So a verdict waits for a new word of each (word.go).
//   - For two seconds after the start, or after the last link has ended, we may not have found the neighbors that have more.

const (
	// searchFor is how long a peer looks for neighbors before it relies on having none, or only new ones.
	searchFor = 2 * time.Second
	// underWayFor is how long a message may be under way before a peer that lacks it counts as loading.
	underWayFor = time.Second
)

// Account says what we lack now.
func (t *Tree) Account() lack.Account {
	a := lack.Account{State: t.state()}
	a.Missing, a.Awaited = t.countLacks()
	for _, o := range t.backfill.incomplete.list {
		a.Unoffered = min(a.Unoffered+t.backfill.unoffered(o), wire.MaxSeq)
	}
	if a.State == lack.Loading {
		a.Awaited = max(a.Awaited, 1)
	}
	return a
}

func (t *Tree) countLacks() (missing, awaited uint64) {
	for _, o := range t.origins {
		missing = min(missing+t.repair.missing(o), wire.MaxSeq)
		missing = min(missing+o.Owed(), wire.MaxSeq)
		awaited = min(awaited+t.backfill.pending(o), wire.MaxSeq)
	}
	return missing, awaited
}

func (t *Tree) state() lack.State {
	all := lack.Query{Since: unknown, Until: never}
	switch {
	case t.cfg.SendOnly:
		return lack.Complete // it keeps nothing of others
	case t.isSearching():
		return lack.Loading
	case !t.hasNeighbor():
		return lack.Alone
	case slices.ContainsFunc(t.repair.behind, t.isOverdue), t.lacksHistory(all), t.expected(all).Wait:
		return lack.Loading
	}
	return lack.Complete
}

// Judge says whether we have the messages of a time. It has the neighbors asked for their word, so the caller asks again.
func (t *Tree) Judge(q lack.Query) lack.Verdict {
	wait := lack.Verdict{Wait: true}
	heard := t.word.heardSince(q.AsOf)
	switch {
	case t.isSearching(), !t.hasNeighbor() && t.now < t.word.unlinkedAt+searchFor:
		return wait
	case !t.hasNeighbor():
		return t.judgeAlone(q)
	}
	offered := func(o *origin) bool {
		return slices.ContainsFunc(t.links, func(l *link) bool { return t.repair.offers(l, o) && mayOfferOfTime(l, o, q) })
	}
	switch lacksHistory := t.lacksHistory(q); {
	case heard.Wait, planted.On(planted.AwaitForEver), slices.ContainsFunc(t.repair.behind, offered):
		return wait
	case lacksHistory && t.backfill.isStalled():
		return lack.Verdict{Cause: lack.DiskStalled}
	case lacksHistory:
		return wait
	}
	if expected := t.expected(q); expected != (lack.Verdict{}) {
		return expected
	}
	return heard
}

// mayOfferOfTime reports whether the next message of o on l may lie in the time of a query. What follows a message is no older. But
// each hop makes that message seem younger, and a slow line by seconds. So a query that reaches to the present also goes by the word.
func mayOfferOfTime(l *link, o *origin, q lack.Query) bool {
	return o.Published-clockError <= q.Until || q.Until >= q.AsOf-clockError && l.view(o).atWord > l.after(o)
}

// judgeAlone is Judge without a neighbor. It waits for a hole until a lone peer has given it up (restore.go). It says NoNeighbor only
// if we know of nothing more, so that a site with one peer can rely on that answer.
func (t *Tree) judgeAlone(q lack.Query) lack.Verdict {
	lacksHistory := t.lacksHistory(q)
	isNew := func(o *origin) bool {
		for h := range o.Awaited {
			if t.now-o.waitsSince(h) <= unclaimedPatience+holeCheckEvery {
				return true
			}
		}
		return false
	}
	switch {
	case lacksHistory && slices.ContainsFunc(t.backfill.incomplete.list, isNew) && t.backfill.pausedAt == never:
		return lack.Verdict{Wait: true}
	case lacksHistory, t.expected(q) != (lack.Verdict{}):
		return lack.Verdict{Cause: lack.Unreached}
	}
	return lack.Verdict{Cause: lack.NoNeighbor}
}

// Drained reports whether we lack nothing that a neighbor has said it has.
func (t *Tree) Drained() bool {
	return len(t.repair.behind) == 0 && !slices.ContainsFunc(t.backfill.incomplete.list, t.backfill.isClaimed)
}

// counts reports whether the far side of l has told its marks, and stays.
func (l *link) counts() bool { return l.ready && !l.sender && !l.far.Visitor }

func (t *Tree) hasNeighbor() bool { return slices.ContainsFunc(t.links, (*link).counts) }

// isSearching reports whether we have just started, and have not found a neighbor that has had the time to look itself.
func (t *Tree) isSearching() bool {
	if t.now >= t.word.startedAt+searchFor {
		return false
	}
	settled := func(l *link) bool { return l.counts() && t.now-l.started >= searchFor }
	return !slices.ContainsFunc(t.links, settled)
}

// isOverdue reports whether a neighbor offers messages of o that are not merely under way.
func (t *Tree) isOverdue(o *origin) bool {
	late := t.now-max(o.Published, t.repair.behindSince) > underWayFor
	return slices.ContainsFunc(t.links, func(l *link) bool {
		hadAtFirst := !l.ready || l.view(o).opening > l.after(o) // the end of its first marks may be held up
		return t.repair.offers(l, o) && (late || hadAtFirst)
	})
}

// lacksHistory reports whether backfill may yet bring messages of a time.
func (t *Tree) lacksHistory(q lack.Query) bool {
	return slices.ContainsFunc(t.backfill.incomplete.list, func(o *origin) bool {
		if o.Upto == 0 {
			return t.backfill.pending(o) > 0 && t.anyView(o, func(v *view) bool { return v.skip > 0 && v.skipAt >= q.Since })
		}
		for h := range o.Awaited {
			if h.At >= q.Since {
				return true
			}
		}
		return o.Top().At >= q.Since && t.backfill.mayRegain(o)
	})
}

// expected judges the messages of a time that are known to exist, whether or not a neighbor offers them.
func (t *Tree) expected(q lack.Query) (v lack.Verdict) {
	for x := range t.log.Expected() {
		news := x.Since
		if known := t.log.OriginOf(x.Publisher); known != nil {
			o := t.byName[known.ID]
			if o.Published > q.Until {
				continue
			}
			news = max(news, o.movedAt, o.repair.rumorSince)
		}
		switch {
		case x.Published < q.Since:
		case t.now-news < unclaimedPatience:
			return lack.Verdict{Wait: true}
		default:
			v.Cause = lack.Unreached
		}
	}
	return v
}
