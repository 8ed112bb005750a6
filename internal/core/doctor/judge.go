package doctor

import (
	"cmp"
	"fmt"
	"slices"
)

// Judge runs all checks on the observations, and returns the findings in the order of the checks.
func Judge(o *Observations) (all []Finding) {
	v := newView(o)
	for _, check := range []struct {
		name  string
		judge func() []Finding
	}{
		{"settings", v.settings},
		{"variables", v.variables},
		{"access", v.access},
		{"interfaces", v.interfaces},
		{"ports", v.ports},
		{"paths", v.paths},
		{"data", v.folder},
		{"multicast", v.multicast},
		{"join", v.join},
		{"peers", v.dials},
		{"peers", v.outsiders},
		{"peers", v.missingMachines},
		{"dial-back", v.dialBacks},
		{"large-frames", v.largeFrames},
		{"keys", v.keys},
		{"versions", v.versions},
		{"clocks", v.clocks},
		{"mqtt", v.mqtt},
		{"bridge", v.bridge},
		{"collector", v.collector},
	} {
		for _, f := range check.judge() {
			f.Check = check.name
			all = append(all, v.withPermission(f))
		}
	}
	return all
}

// view is the observations, with the peers divided into reachable and unreachable ones.
type view struct {
	*Observations
	reached []Peer // the peers that answered a dial, each listed once
	failed  []Peer // the peers that answered at none of their addresses
}

func newView(o *Observations) *view {
	v := &view{Observations: o}
	peers := slices.Clone(o.Peers)
	slices.SortStableFunc(peers, func(a, b Peer) int { return cmp.Or(cmp.Compare(a.Name, b.Name), a.Addr.Compare(b.Addr)) })
	wasReached := func(p Peer) bool {
		return p.ID != "" && slices.ContainsFunc(v.reached, func(other Peer) bool { return other.ID == p.ID })
	}
	for _, p := range peers {
		if p.reached() && !wasReached(p) {
			v.reached = append(v.reached, p)
		}
	}
	for _, p := range peers {
		if !p.reached() && !wasReached(p) {
			v.failed = append(v.failed, p)
		}
	}
	return v
}

func (v *view) keyed() bool { return len(v.Keys) > 0 }

// isExamined reports whether p is the running peer that the doctor is examining. Reaching that peer says nothing about the
// mesh.
func (v *view) isExamined(p Peer) bool {
	return p.Local && v.Ports.Holder != "" && p.Addr.Port() == v.Ports.Held
}

// reachesOthers reports whether a peer besides the examined one has answered.
func (v *view) reachesOthers() bool {
	return slices.ContainsFunc(v.reached, func(p Peer) bool { return !v.isExamined(p) })
}

// joinWorks reports whether a peer on another machine can be reached without multicast.
func (v *view) joinWorks() bool {
	return slices.ContainsFunc(v.Peers, func(p Peer) bool { return p.reached() && p.By == ByJoin && !p.Local })
}

// where returns the peers for which holds returns true.
func where(peers []Peer, holds func(Peer) bool) []Peer {
	return slices.DeleteFunc(slices.Clone(peers), func(p Peer) bool { return !holds(p) })
}

func names(peers []Peer) string {
	var all []string
	for _, p := range peers {
		all = append(all, cmp.Or(p.Name, p.Addr.String()))
	}
	return list(all)
}

// warningIf lowers the finding to a warning if works is true, which means that a peer works despite the finding.
func (f Finding) warningIf(works bool) Finding {
	if works {
		f.Level = Warning
	}
	return f
}

// first keeps at most maxListed findings of each cause. If it omits any, it says how many in the text of the last one that
// it keeps.
func first(findings []Finding) (kept []Finding) {
	total, seen := map[Cause]int{}, map[Cause]int{}
	for _, f := range findings {
		total[f.Cause]++
	}
	slices.SortStableFunc(findings, func(a, b Finding) int { return cmp.Compare(a.Level, b.Level) }) // problems before warnings
	for _, f := range findings {
		seen[f.Cause]++
		if seen[f.Cause] == maxListed && total[f.Cause] > maxListed {
			f.Text += fmt.Sprintf("; the same applies to %d more", total[f.Cause]-maxListed)
		}
		if seen[f.Cause] <= maxListed {
			kept = append(kept, f)
		}
	}
	return kept
}
