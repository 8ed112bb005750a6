package diagnosis

import (
	"fmt"
	"time"

	"hearsay/peer/node/internal/shell"
)

const (
	// RetentionShort is the cause of the warning that RetainBytes ends messages before Retain does.
	RetentionShort = "retention-short"
	// retentionLooks is how often the reach is worked out while the log takes RetainBytes.
	retentionLooks = 64
	// retentionWarnEvery is how often the log repeats the warning, while messages come.
	retentionWarnEvery = time.Hour
)

// retentionWatch paces the looks at how far back the log reaches.
type retentionWatch struct {
	nextLook uint64    // the next look is due when the log has taken so many bytes
	warnedAt time.Time // when the warning was last logged
}

// watchRetention runs in each turn, and warns before the log evicts messages that have not expired.
func (m *Monitor) watchRetention(now time.Time) {
	w := &m.retention
	log := m.shell.Mesh.Log()
	taken := log.Evicted() + uint64(log.Bytes)
	if taken < w.nextLook {
		return
	}
	w.nextLook = taken + uint64(m.cfg.RetainBytes/retentionLooks)
	if !w.warnedAt.IsZero() && now.Sub(w.warnedAt) < retentionWarnEvery {
		return
	}
	if warning, short := m.RetentionWarning(log.Reach(now).Expected); short {
		w.warnedAt = now
		m.shell.Log.Warn(warning.Text, "cause", warning.Cause, "remedy", warning.Remedy)
	}
}

// RetentionWarning is for a log that keeps a message for the expected time, if that is less than Retain.
func (m *Monitor) RetentionWarning(expected time.Duration) (w Warning, short bool) {
	if expected >= m.cfg.Retain || m.cfg.SendOnly || m.cfg.ShortLived { // a sender keeps nothing for others
		return w, false
	}
	return Warning{
		Cause: RetentionShort,
		Text: fmt.Sprintf("at this traffic --retain-bytes holds messages for about %s, and not for the %s of --retain: a reader or peer that is away for longer misses some",
			shell.Days(max(expected, time.Second)), shell.Days(m.cfg.Retain)),
		Remedy: "raise --retain-bytes on all peers, publish less, or lower --retain to what you need",
	}, true
}

// LogChanged has this turn look at the retention, since the log's files or their limit have changed.
func (m *Monitor) LogChanged() { m.retention.nextLook = 0 }
