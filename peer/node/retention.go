package node

import (
	"fmt"
	"time"

	"hearsay/peer/node/internal/shell"
)

const (
	// retentionShort is the cause of the warning that RetainBytes ends messages before Retain does.
	retentionShort = "retention-short"
	// retentionLooks is how often the reach is worked out while the log takes RetainBytes.
	retentionLooks = 64
	// retentionWarnEvery is how often the log repeats the warning, while messages come.
	retentionWarnEvery = time.Hour
)

// retentionWatch paces the looks at how far back the log reaches.
type retentionWatch struct {
	nextLook uint64 // when the log has taken so many bytes
	warnedAt time.Time
}

// watchRetention runs in each turn, and warns before the log evicts messages that have not expired.
func (n *Node) watchRetention(now time.Time) {
	w := &n.evidence.retention
	log := n.shell.Mesh.Log()
	taken := log.Evicted() + uint64(log.Bytes)
	if taken < w.nextLook {
		return
	}
	w.nextLook = taken + uint64(n.cfg.RetainBytes/retentionLooks)
	if !w.warnedAt.IsZero() && now.Sub(w.warnedAt) < retentionWarnEvery {
		return
	}
	if warning, short := n.retentionWarning(log.Reach(now).Expected); short {
		w.warnedAt = now
		n.shell.Log.Warn(warning.Text, "cause", warning.Cause, "remedy", warning.Remedy)
	}
}

// addRetention adds to a status how far back the log reaches.
func (n *Node) addRetention(status *Status, now time.Time) {
	reach := n.shell.Mesh.Log().Reach(now)
	status.Messages.OldestMS = reach.Oldest.Milliseconds()
	status.Messages.ExpectedRetainMS = reach.Expected.Milliseconds()
	if warning, short := n.retentionWarning(reach.Expected); short {
		status.Warnings = append(status.Warnings, warning)
	}
}

func (n *Node) retentionWarning(expected time.Duration) (w Warning, short bool) {
	if expected >= n.cfg.Retain || n.cfg.SendOnly || n.cfg.ShortLived { // a sender keeps nothing for others
		return w, false
	}
	return Warning{
		Cause: retentionShort,
		Text: fmt.Sprintf("at this traffic --retain-bytes holds messages for about %s, and not for the %s of --retain: a reader or peer that is away for longer misses some",
			shell.Days(max(expected, time.Second)), shell.Days(n.cfg.Retain)),
		Remedy: "raise --retain-bytes on all peers, publish less, or lower --retain to what you need",
	}, true
}
