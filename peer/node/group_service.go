package node

import (
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/group"
)

// newGroups returns the state of this node's members of consumer groups. Package group has the rules.
func (v *services) newGroups(cfg *Config) *group.Peer {
	mesh := v.shell.Mesh
	return group.NewPeer(group.Config{
		Self: mesh.TransientSelf(), Name: cfg.Name, Log: mesh.Log(), Presence: v.presence.state, Retain: cfg.Retain,
		HasValues: func() bool {
			return mesh.ValueState() == journal.ValuesComplete || mesh.ValueState() == journal.ValuesAlone
		},
		Set:    v.sender.SetRecord,
		Report: v.reportGroup,
	})
}

// tendGroups runs in each turn. It reports whether there is something to publish.
func (v *services) tendGroups() (wrote bool) {
	if !v.groups.Active() {
		return false
	}
	now := v.shell.Now()
	if wrote = v.groups.Tend(now); wrote {
		v.tendPresence(now)
	}
	return wrote
}

// reportGroup counts and logs a group's losses and errors, in the same way as for other readers.
func (v *services) reportGroup(report group.Report) {
	r := v.reading
	r.missedEvents += report.Missed
	r.missedTransient += report.Transient
	r.gaps += report.Gaps
	if report.Gaps > 0 {
		v.shell.Warn(gapWarnings[report.Cause], "group", report.Group)
	}
	if report.Missed > 0 {
		v.shell.Warn("a consumer group has missed messages that are no longer kept; it continues with the remaining ones", "group", report.Group, "missed", report.Missed)
	}
	if report.Err != nil {
		v.shell.Warn("a consumer group needs attention", "group", report.Group, "err", report.Err)
	}
}

// stopGroups saves the positions of a node that stops.
func (v *services) stopGroups(now time.Time) { v.groups.Stop(now, ErrClosed) }
