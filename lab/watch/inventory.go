package watch

import (
	"slices"
	"time"

	"hearsay/peer/mesh"
)

// inventory is the part that says which peers have a message now, while a delivery is in the past. It has no state but the
// mark overwritten, which it leaves on a message.
type inventory struct {
	env      *environment
	roster   *roster
	topology *topology
	messages *messageLog
	tables   *valueTables
	expected *expectations
}

// holding is how a peer stands to a message now. It is a letter of GridRow.Held.
type holding byte

const (
	holdsNothing  holding = '-' // it never had the message, and it is not expected there
	holdsIt       holding = 'h' // in its log, or as its topic's value
	holdsProbably holding = 'p' // it started later, and could take the message from a neighbor or its disk; or it is out of reach
	holdsOnDisk   holding = 'd' // it is down, had the message, and has a data folder
	holdsReplaced holding = 'r' // its table has another value, or none, in the place of this one
	holdsGone     holding = 'x' // it had the message in a run that has ended
	holdsAged     holding = 'o' // the message is older than its log reaches, or than its time to live
	holdsNotYet   holding = '!' // the message is expected at it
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

// heldByLiving reports whether a living peer is known to have had the message in its present run.
func (inv *inventory) heldByLiving(msg *message) bool {
	return slices.ContainsFunc(inv.roster.all(), func(p *place) bool {
		_, has := msg.holdingRun(runRef{p.Number, p.Run})
		return p.Alive && has
	})
}

// inherited reports whether a message has outlived the runs that had it, as history that later runs took from each other.
// No peer tells of that, so it is an estimate: each of them had a link while an earlier one lived.
func (inv *inventory) inherited(msg *message, linked []*run) bool {
	if inv.env.nodes {
		return false
	}
	var until time.Time
	for _, p := range inv.roster.all() {
		for i := range p.runs {
			if _, has := msg.holdingRun(runRef{p.Number, p.runs[i].number}); has {
				until = later(until, p.runs[i].ended)
			}
		}
	}
	for _, r := range linked {
		if !r.linkedAt.Add(backfillWithin).Before(until) {
			break
		}
		if !r.began.After(msg.publishedAt) {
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
func (inv *inventory) holdings(msg *message, linked []*run) []holding {
	if inv.env.nodes {
		return inv.nodeHoldings(msg)
	}
	component := inv.topology.componentNumbers()
	sources := map[int]bool{} // components in which a peer has it
	for _, p := range inv.roster.all() {
		if _, has := msg.holdingRun(runRef{p.Number, p.Run}); has && p.Alive {
			sources[component[p.Number]] = true
		}
	}
	inherited := len(sources) == 0 && inv.inherited(msg, linked)
	row := make([]holding, len(inv.roster.all()))
	for i, p := range inv.roster.all() {
		row[i] = inv.inTable(msg, p)
		if row[i] == holdsNothing {
			row[i] = inv.inLog(msg, p, inherited || sources[component[p.Number]])
		}
		if msg.deadAt(inv.env.now) && row[i] != holdsNothing {
			row[i] = holdsAged
		} else if msg.overwritten && row[i] != holdsIt && row[i] != holdsNothing {
			row[i] = holdsReplaced
		}
	}
	return row
}

// inTable is what a peer's table says of a kept message, or holdsNothing.
func (inv *inventory) inTable(msg *message, p *place) holding {
	e, known := inv.tables.value(p, msg.topic)
	if !msg.kept || !known || p.OutOfReach {
		return holdsNothing
	}
	asked := inv.tables.lastRead(p).asked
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
		return inv.ofEndedRun(p)
	case delivered, e.set.After(msg.publishedAt) && (msg.heldBy(p) || p.Started.After(msg.publishedAt)):
		return holdsReplaced
	case !deletion && msg.heldBy(p) && asked.run == p.Run && !inv.tables.tableStale(p):
		return holdsGone
	}
	return holdsNothing
}

func (inv *inventory) ofEndedRun(p *place) holding {
	if inv.roster.hasDisk(p) {
		return holdsOnDisk
	}
	return holdsGone
}

// inLog is what a peer's log has of a message. Offered says that a new peer could take it from its neighbors.
func (inv *inventory) inLog(msg *message, p *place, offered bool) holding {
	if msg.transient {
		return inv.inLane(msg, p)
	}
	ordinal, has := msg.holdingRun(runRef{p.Number, p.Run})
	had := msg.heldBy(p)
	aged := inv.env.now.Sub(msg.publishedAt) > inv.env.cfg.Retain
	switch {
	case p.Visitor && p.Alive && !aged:
		return holdsProbably // it tells nothing, but is a peer of the mesh
	case had && aged, has && ordinal > 0 && ordinal <= p.status.evicted:
		return holdsAged
	case had && p.OutOfReach:
		return holdsProbably
	case had && !p.Alive:
		return inv.ofEndedRun(p)
	case !p.Alive || aged:
		return holdsNothing
	case has, msg.saved && msg.origin.number == p.Number && inv.roster.hasDisk(p):
		return holdsIt
	case had && inv.roster.hasDisk(p) && (!inv.env.cfg.Data || inv.env.now.Sub(p.Started) < restoreWithin):
		return holdsProbably // only peers to which the lab gave their folders tell what they restore
	case offered && p.Started.After(msg.publishedAt) && !p.unreachable():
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

// held is a message's holdings as letters, with the peers at which it is expected, and what has become of it.
func (inv *inventory) held(msg *message, linked []*run) (letters, now string) {
	row := inv.holdings(msg, linked)
	now = nowOf(row)
	inv.expected.eachStanding(msg, func(p *place, _ *run, what standing) {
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
	for len(row) > 0 && (inv.roster.all()[len(row)-1].Visitor || !inv.roster.all()[len(row)-1].seen) {
		row = row[:len(row)-1] // the numbers of visitors lie far above the others
	}
	return string(row), now
}

// inLane is what a peer's log of transient messages has of one. That is on no disk, and no new peer fetches it.
func (inv *inventory) inLane(msg *message, p *place) holding {
	_, has := msg.holdingRun(runRef{p.Number, p.Run})
	switch {
	case !msg.heldBy(p):
		return holdsNothing
	case inv.env.now.Sub(msg.publishedAt) > mesh.TransientRetain:
		return holdsAged
	case p.OutOfReach:
		return holdsProbably
	case has && p.Alive:
		return holdsIt
	}
	return holdsGone
}

// nodeHolding is a cell of the Grid.
func (msg *message) nodeHolding(p *place) holding {
	switch has := msg.nodeHas(p); {
	case has && p.Alive:
		return holdsIt
	case has:
		return holdsGone
	}
	return holdsNothing
}

func (inv *inventory) nodeHoldings(msg *message) []holding {
	died := !inv.expected.nodeHolders(msg).any && !msg.refused
	row := make([]holding, len(inv.roster.all()))
	for i, p := range inv.roster.all() {
		row[i] = msg.nodeHolding(p)
		if died && msg.heldBy(p) {
			row[i] = holdsGone
		}
	}
	return row
}
