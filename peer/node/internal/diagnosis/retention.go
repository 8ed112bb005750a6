package diagnosis

import (
	"fmt"
	"time"

	"hearsay/peer/node/internal/shell"
)

const (
	// RetentionShort is the cause code of the warning that the size limit RetainBytes, or the
	// limit on publishers, evicts messages before they reach the age LeastRetain.
	RetentionShort = "retention-short"
	// retentionLooks sets how often watchRetention checks the log: once whenever RetainBytes/retentionLooks bytes have been added.
	retentionLooks = 64
	// originsPerLook is the number of new publishers after which watchRetention checks too.
	originsPerLook = 128
	// retentionWarnEvery is how often the warning is logged again while messages keep arriving.
	retentionWarnEvery = time.Hour
)

// retentionWatch schedules the checks of the message log's effective retention time.
type retentionWatch struct {
	nextLook uint64    // the next check is due when this many bytes have been added to the log in total
	origins  uint32    // how many publishers the log had met at the last check
	warnedAt time.Time // when the warning was last logged
}

// watchRetention warns if the size limit is going to evict messages before their retention time ends. It runs in each turn of
// the event loop.
func (m *Monitor) watchRetention(now time.Time) {
	w := &m.retention
	log := m.shell.Mesh.Log()
	taken := log.Evicted() + uint64(log.Bytes())
	origins := log.OriginsMet()
	if taken < w.nextLook && origins-w.origins < originsPerLook {
		return
	}
	w.origins = origins
	w.nextLook = taken + uint64(m.cfg.RetainBytes/retentionLooks)
	if !w.warnedAt.IsZero() && now.Sub(w.warnedAt) < retentionWarnEvery {
		return
	}
	if warning, short := m.RetentionWarning(now, log.Reach(now).Expected); short {
		w.warnedAt = now
		m.shell.Log.Warn(warning.Text, "cause", warning.Cause, "remedy", warning.Remedy)
	}
}

// RetentionWarning returns a warning and true if expected, the effective retention time, is shorter than LeastRetain.
func (m *Monitor) RetentionWarning(now time.Time, expected time.Duration) (w Warning, short bool) {
	if expected >= m.cfg.LeastRetain || m.cfg.SendOnly || m.cfg.ShortLived {
		// SendOnly and ShortLived peers store no messages for others, so they need no warning.
		return w, false
	}
	limit := "at this traffic --retain-bytes"
	remedy := "raise --retain-bytes on all peers, publish less, or lower --retain to what you need"
	if m.shell.Mesh.Log().OriginReach(now) <= expected {
		limit = "each `send --once` and each start of a peer is a new publisher, and at this rate the table of publishers"
		remedy = "send through a running peer and not with `send --once`, send several messages in one run with --lines, or lower --retain to what you need"
	}
	return Warning{
		Cause: RetentionShort,
		Text: fmt.Sprintf("%s holds messages for about %s, and not for the %s of --retain: a reader or peer that is away for longer misses some",
			limit, shell.Days(max(expected, time.Second)), shell.Days(m.cfg.Retain)),
		Remedy: remedy,
	}, true
}

// LogChanged makes the next call of Tend check again how long the log can hold messages.
// Call it when the message log's files or their size limit change.
func (m *Monitor) LogChanged() { m.retention.nextLook = 0 }
