package watch

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"hearsay/lab/internal/fleet"
)

// A lab without the Docker socket needs a second to find a new peer. If a scaling is undone at once,
// its last peer ends before that, or just then. This file counts such a peer in both faults.

// unmetPeer is a peer that the lab knew only from its neighbors' links.
type unmetPeer struct {
	id    string
	place *place
}

// removesUnmet reports whether the fault has ended the unmet peer with that ID.
func (f *Fault) removesUnmet(id string) bool {
	return f.deadly() && slices.ContainsFunc(f.unmet, func(u unmetPeer) bool { return u.id == id })
}

// isBeingUndone reports whether a group of new peers is already leaving again. Its last peer may be
// one that the lab learns of only from a goodbye.
func (fl *faultLog) isBeingUndone(f *Fault) bool {
	return f.scales() && f.Kind == fleet.Start && len(f.Peers) > 1 && fl.overtaken(f) && fl.expectsMore(fl.next(f))
}

// countUnmet adds a neighbor of a peer to those that are joining or leaving at that time, if the lab
// has not met it.
func (fl *faultLog) countUnmet(how fleet.FaultKind, id, name string, at time.Time) {
	digits, isReplica := strings.CutPrefix(name, "peer-")
	number, err := strconv.Atoi(digits)
	if fl.env.cfg.Own || fl.roster.numberOf(id) != 0 || !isReplica || err != nil || number >= fleet.FirstVisitor {
		return
	}
	fl.openFaults(func(f *Fault) {
		if f.scales() && f.Kind == how && !at.Before(f.at.Add(-causeSlack)) {
			fl.addUnmet(f, unmetPeer{id: id, place: fl.roster.placeOrNew(number)})
		}
	})
}

func (fl *faultLog) addUnmet(f *Fault, u unmetPeer) {
	if u.place != nil && !u.place.Alive && !slices.Contains(f.Peers, u.place.Number) {
		f.unmet = append(f.unmet, u)
		fl.addPeer(f, u.place)
	}
}

// countVanished adds to a group of goodbyes the unmet peers of the join before it that no running peer
// has a link with. Their goodbyes went only to peers that were leaving too.
func (fl *faultLog) countVanished(f *Fault) {
	if !f.scales() || f.Kind != fleet.Stop {
		return
	}
	fl.openFaults(func(join *Fault) {
		if fl.next(join) != f || !fl.isBeingUndone(join) {
			return
		}
		for _, u := range join.unmet {
			if !slices.ContainsFunc(fl.roster.all(), func(p *place) bool { return p.running() && p.ends[u.id] != nil }) {
				fl.addUnmet(f, u)
			}
		}
	})
}

// countLatecomer adds a peer that the lab has just found to a group of new peers that is already
// leaving, unless the peer has left that group and returned. It returns the group's fault, or nil.
func (fl *faultLog) countLatecomer(p *place) (found *Fault) {
	fl.openFaults(func(join *Fault) {
		returned := slices.ContainsFunc(p.runs, func(r run) bool { return r.ended.After(join.at) })
		if !returned && fl.isBeingUndone(join) {
			fl.addPeer(join, p)
			found = join
		}
	})
	return found
}
