package watch

import (
	"slices"
	"time"
)

// A delivery is in the past. This file says which peers have a message now.

// holding is how a peer stands to a message now. It is a letter of GridRow.Held.
type holding byte

const (
	holdsNothing  holding = '-' // it never had the message, and is not owed it
	holdsIt       holding = 'h' // in its log, or as its topic's value
	holdsProbably holding = 'p' // it started later, and could take the message from a neighbor or its disk; or it is out of reach
	holdsOnDisk   holding = 'd' // it is down, had the message, and has a data folder
	holdsReplaced holding = 'r' // its table has another value, or none, in the place of this one
	holdsGone     holding = 'x' // it had the message in a run that has ended
	holdsAged     holding = 'o' // the message is older than its log reaches, or than its time to live
	holdsNotYet   holding = '!' // it is owed the message
	holdsNever    holding = 'n' // likewise, and no peer can give it
)

// What has become of a message that no living peer has. They are values of Account.Now.
const (
	nowReplaced = "replaced"
	nowOnDisk   = "on-disk"
	nowGone     = "gone"
	nowAged     = "aged"
)

const (
	// backfillWithin is how long a new peer needs a link to have the history of its neighbors.
	backfillWithin = 50 * time.Millisecond
	// restoreWithin is how long after its start a peer with a data folder has told of the messages that it has.
	restoreWithin = 2 * time.Second
)

func (m *Model) hasDisk(p *place) bool { return m.cfg.Data || p.disk }

// holdingRun reports whether a run is known to have, or have had, a message. Ordinal is its place in the run's log, or 0.
func (msg *message) holdingRun(r runRef) (ordinal uint64, has bool) {
	if r == msg.origin {
		return msg.ordinal, true
	}
	if h := msg.hopTo(r); h != nil && h.delivery() {
		return h.ordinal, true
	}
	return 0, msg.restoredBy[r.number] == r.run && r.run > 0
}

// heldBy reports whether some run of a peer had the message.
func (msg *message) heldBy(p *place) bool {
	return msg.origin.number == p.Number || msg.restoredBy[p.Number] > 0 || msg.runWithIt(p) != nil
}

// heldByLiving reports whether a living peer is known to have had the message in its present run.
func (m *Model) heldByLiving(msg *message) bool {
	return slices.ContainsFunc(m.places, func(p *place) bool {
		_, has := msg.holdingRun(runRef{p.Number, p.Run})
		return p.Alive && has
	})
}

// linkedRuns are the runs that have had a link, in the order in which they got it.
func (m *Model) linkedRuns() (list []*run) {
	for _, p := range m.places {
		for i := range p.runs {
			if !p.runs[i].linked.IsZero() {
				list = append(list, &p.runs[i])
			}
		}
	}
	slices.SortFunc(list, func(a, b *run) int { return a.linked.Compare(b.linked) })
	return list
}

// inherited reports whether a message has outlived the runs that had it, as history that later runs took from each other.
// No peer tells of that, so it is an estimate: each of them had a link while an earlier one lived.
func (m *Model) inherited(msg *message, linked []*run) bool {
	if m.nodes {
		return false
	}
	var until time.Time
	for _, p := range m.places {
		for i := range p.runs {
			if _, has := msg.holdingRun(runRef{p.Number, p.runs[i].number}); has {
				until = later(until, p.runs[i].ended)
			}
		}
	}
	for _, r := range linked {
		if !r.linked.Add(backfillWithin).Before(until) {
			break
		}
		if !r.began.After(msg.said) {
			continue
		}
		if r.ended.IsZero() {
			return true
		}
		until = later(until, r.ended)
	}
	return false
}

// holdings says of each place what it has of a message. Linked are the linkedRuns.
func (m *Model) holdings(msg *message, linked []*run) []holding {
	if m.nodes {
		return m.nodeHoldings(msg)
	}
	m.Parts()
	sources := map[int]bool{} // parts in which a peer has it
	for _, p := range m.places {
		if _, has := msg.holdingRun(runRef{p.Number, p.Run}); has && p.Alive {
			sources[m.parts.of[p.Number]] = true
		}
	}
	inherited := len(sources) == 0 && m.inherited(msg, linked)
	row := make([]holding, len(m.places))
	for i, p := range m.places {
		row[i] = m.inTable(msg, p)
		if row[i] == holdsNothing {
			row[i] = m.inLog(msg, p, inherited || sources[m.parts.of[p.Number]])
		}
		if msg.deadAt(m.now) && row[i] != holdsNothing {
			row[i] = holdsAged
		} else if msg.overwritten && row[i] != holdsIt && row[i] != holdsNothing {
			row[i] = holdsReplaced
		}
	}
	return row
}

// inTable is what a peer's table says of a kept message, or holdsNothing.
func (m *Model) inTable(msg *message, p *place) holding {
	e, known := p.value(msg.topic)
	if !msg.kept || !known || p.OutOfReach {
		return holdsNothing
	}
	asked := p.table.asked
	ordinal, delivered := msg.holdingRun(runRef{p.Number, asked.run})
	if delivered && !asked.covers(msg, ordinal) {
		return holdsNothing // the table was read before
	}
	deletion := msg.text == ""
	switch {
	case e.id == msg.id, deletion && delivered && e.id == "":
		if p.Alive && asked.run == p.Run {
			return holdsIt
		}
		return m.ofEndedRun(p)
	case delivered, e.set.After(msg.said) && (msg.heldBy(p) || p.Started.After(msg.said)):
		return holdsReplaced
	case !deletion && msg.heldBy(p) && asked.run == p.Run && !p.tableStale():
		return holdsGone
	}
	return holdsNothing
}

func (m *Model) ofEndedRun(p *place) holding {
	if m.hasDisk(p) {
		return holdsOnDisk
	}
	return holdsGone
}

// inLog is what a peer's log has of a message. Offered says that a new peer could take it from its neighbors.
func (m *Model) inLog(msg *message, p *place, offered bool) holding {
	if msg.transient {
		return m.inLane(msg, p)
	}
	ordinal, has := msg.holdingRun(runRef{p.Number, p.Run})
	had := msg.heldBy(p)
	aged := m.now.Sub(msg.said) > m.cfg.Retain
	switch {
	case p.Visitor && p.Alive && !aged:
		return holdsProbably // it tells nothing, but is a peer of the mesh
	case had && aged, has && ordinal > 0 && ordinal <= p.said.evicted:
		return holdsAged
	case had && p.OutOfReach:
		return holdsProbably
	case had && !p.Alive:
		return m.ofEndedRun(p)
	case !p.Alive || aged:
		return holdsNothing
	case has, msg.saved && msg.origin.number == p.Number && m.hasDisk(p):
		return holdsIt
	case had && m.hasDisk(p) && (!m.cfg.Data || m.now.Sub(p.Started) < restoreWithin):
		return holdsProbably // only peers to which the lab gave their folders tell what they restore
	case offered && p.Started.After(msg.said) && !p.unreachable():
		return holdsProbably
	case had:
		return holdsGone
	}
	return holdsNothing
}

// nowOf says what has become of a message that peers hold so. It is empty while a living peer has it.
func nowOf(row []holding) string {
	switch {
	case slices.Contains(row, holdsIt):
		return ""
	case slices.Contains(row, holdsReplaced):
		return nowReplaced
	case slices.Contains(row, holdsProbably):
		return ""
	case slices.Contains(row, holdsOnDisk):
		return nowOnDisk
	case slices.Contains(row, holdsAged):
		return nowAged
	case slices.Contains(row, holdsGone):
		return nowGone
	}
	return ""
}

// held is a message's holdings as letters, with the peers that are owed it, and what has become of it.
func (m *Model) held(msg *message, linked []*run) (letters, now string) {
	row := m.holdings(msg, linked)
	now = nowOf(row)
	m.stand(msg, func(p *place, _ *run, what standing) {
		cell := &row[p.Number-1]
		switch {
		case *cell != holdsNothing && *cell != holdsProbably:
		case what == lostToValue:
			*cell = holdsReplaced
		case !what.missing() && !what.unserved():
		case what == isExpired || what == wasUnserved || now == nowGone || now == nowAged:
			*cell = holdsNever
		default:
			*cell = holdsNotYet
		}
	})
	for len(row) > 0 && (m.places[len(row)-1].Visitor || !m.places[len(row)-1].seen) {
		row = row[:len(row)-1] // the numbers of visitors lie far above the others
	}
	return string(row), now
}
