package group

import (
	"container/heap"
	"slices"
	"time"
)

// A peer may have members of 2,000 groups, and a turn of the event loop concerns few of them. So a
// group rests while tending it would change nothing. These events wake it:
//
//   - a call of one of its members;
//   - a message or a loss for one of its shards;
//   - a change of one of its records or tokens;
//   - its deadline.
//
// A group that waits for anything else stays awake: see poll and mayRest.

// agenda holds the groups that need to be tended, now or later.
type agenda struct {
	awake     []*group  // the groups that do not rest, each once
	deadlines deadlines // all groups
	tendedAt  time.Time // the time of the last turn
}

// rest is a group's entry in the agenda.
type rest struct {
	resting bool
	woken   bool      // wake was called since the end of the last turn
	due     time.Time // the group's deadline; zero if it has none
	index   int       // the group's index in agenda.deadlines
}

func (a *agenda) add(g *group) {
	a.awake = append(a.awake, g)
	heap.Push(&a.deadlines, g)
}

// deadline returns the earliest deadline of all groups. The zero time means never.
func (a *agenda) deadline() time.Time {
	if len(a.deadlines) == 0 {
		return time.Time{}
	}
	return a.deadlines[0].rest.due
}

func (a *agenda) setDeadline(g *group, due time.Time) {
	g.rest.due = due
	heap.Fix(&a.deadlines, g.rest.index)
}

// wakeDue wakes the groups whose deadlines have been reached.
func (a *agenda) wakeDue(now time.Time) {
	for !a.deadline().IsZero() && !now.Before(a.deadline()) {
		g := a.deadlines[0]
		g.wake()
		a.setDeadline(g, time.Time{})
	}
}

// endTurn drops the groups without members, and lets others rest. A group that was woken stays
// awake for one more turn, because a late step of tend may leave work for an earlier one.
func (a *agenda) endTurn(now time.Time) {
	a.tendedAt = now
	a.awake = slices.DeleteFunc(a.awake, func(g *group) bool {
		if len(g.members) == 0 {
			heap.Remove(&a.deadlines, g.rest.index)
			return true
		}
		g.rest.resting = !g.rest.woken && g.mayRest()
		g.rest.woken = false
		return g.rest.resting
	})
}

// wake has the group tended in this turn and the next. Call it before reading from a shard.
func (g *group) wake() {
	g.rest.woken = true
	if !g.rest.resting {
		return
	}
	g.rest.resting = false
	a := &g.peer.agenda
	a.awake = append(a.awake, g)
	for _, s := range g.shards {
		if s != nil && s.holder.reads(s) && s.caughtUp {
			s.transients.reach(a.tendedAt) // Each turn that the group has skipped would have done this.
		}
	}
}

// poll keeps the group awake, and schedules a turn. It is for conditions whose change wakes no group.
func (g *group) poll(now time.Time) {
	g.wake()
	g.peer.wakeAt(now.Add(pollEvery))
}

// mayRest reports whether only the events that wake the group can give it work. That is not so for
// a paused member, which watches the peer's backlog, nor for a claim, which watches all of presence.
// A waiting message with a TTL expires without a deadline.
func (g *group) mayRest() bool {
	isInactive := func(m *Member) bool { return !m.token.Active }
	isWatching := func(s *shard) bool {
		if s == nil {
			return false
		}
		return s.cursor == nil || len(s.cursor.Rest()) > 0 && s.cursor.Rest()[0].TTL > 0
	}
	return !slices.ContainsFunc(g.members, isInactive) && !slices.ContainsFunc(g.shards[:], isWatching)
}

// deadlines is a heap of groups. The earliest deadline is first, and groups without one are last.
type deadlines []*group

func (d deadlines) Len() int { return len(d) }

func (d deadlines) Less(i, j int) bool {
	a, b := d[i].rest.due, d[j].rest.due
	return !a.IsZero() && (b.IsZero() || a.Before(b))
}

func (d deadlines) Swap(i, j int) {
	d[i], d[j] = d[j], d[i]
	d[i].rest.index = i
	d[j].rest.index = j
}

func (d *deadlines) Push(added any) {
	g := added.(*group)
	g.rest.index = len(*d)
	*d = append(*d, g)
}

func (d *deadlines) Pop() any {
	last := len(*d) - 1
	g := (*d)[last]
	*d = slices.Delete(*d, last, last+1)
	return g
}
