package node

import (
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/group"
)

// newGroups creates the state for this node's memberships in consumer groups. Package group implements the protocol.
func (v *services) newGroups(cfg *Config) *group.Peer {
	mesh := v.shell.Mesh
	return group.NewPeer(group.Config{
		Self: mesh.TransientSelf(), Name: cfg.Name, Log: mesh.Log(), Presence: v.presence.state, Retain: cfg.Retain,
		ValuesDamaged: v.reading.folder.ValuesDamaged(),
		HasSynced: func(revision uint64) bool {
			log := mesh.Log()
			return !log.Saves() || log.ValueFeeder().Has(revision)
		},
		HasValues: func() bool {
			return mesh.ValueState() == journal.ValuesComplete || mesh.ValueState() == journal.ValuesAlone
		},
		Set:    v.sender.SetRecord,
		Report: v.reportGroup,
	})
}

// tendGroups does the pending work of the consumer groups. It runs in each iteration of the event loop.
// It reports whether the groups have queued messages that must be published.
func (v *services) tendGroups() (wrote bool) {
	if v.groups.Idle() {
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
	r.losses.add(report.Losses)
	if report.Gaps > 0 || report.Proven > 0 {
		v.shell.Warn(gapWarning(report.Losses, report.Cause), "group", report.Group)
	}
	if report.Missed > 0 {
		v.shell.Warn("a consumer group has missed messages that are no longer kept; it continues with the remaining ones", "group", report.Group, "missed", report.Missed)
	}
	if report.Unread {
		v.shell.Warn("a consumer group needs attention", "cause", "filter-unread", "group", report.Group, "err", report.Err)
	} else if report.Err != nil {
		v.shell.Warn("a consumer group needs attention", "group", report.Group, "err", report.Err)
	}
}

// stopGroups saves the positions of this node's consumer group members, and ends them. It is called when the node stops.
func (v *services) stopGroups(now time.Time) { v.groups.Stop(now, ErrClosed) }
