package gate

import (
	"sync"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/core/mqtt/bridging"
	"hearsay/internal/core/read/readers"
	"hearsay/peer/node"
)

// RecentWarning is a problem that the status reports for shownFor after it last occurred.
type RecentWarning struct {
	mu     sync.Mutex
	text   string
	remedy string
	at     time.Time
}

// shownFor is how long the status shows a RecentWarning. It matches the duration of the monitoring alerts.
const shownFor = 10 * time.Minute

// Set records that the problem has just occurred.
func (r *RecentWarning) Set(text, remedy string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.text = text
	r.remedy = remedy
	r.at = time.Now()
}

// AddTo adds the warning to the status, unless it is too old.
func (r *RecentWarning) AddTo(status *node.Status, cause doctor.Cause) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.text != "" && time.Since(r.at) < shownFor {
		status.Warnings = append(status.Warnings, node.Warning{Cause: string(cause), Text: r.text, Remedy: r.remedy})
	}
}

// LossesOf converts a bridge's loss. Its gap is only a possible loss, because the proof stays at the sending site.
func LossesOf(loss bridging.Loss) readers.Losses {
	return readers.Losses{Missed: loss.Missed, Gaps: loss.Count() - loss.Missed}
}

const MissedRemedy = "if their number is unknown, the sending peer's log says whether any are missing; if so, rebuild what depends on those messages, " +
	"and at the site that sends them, check the ACL, use --data, or raise --retain and --retain-bytes"

const ForeignMissedRemedy = "rebuild what depends on those messages; have that broker keep its sessions (Mosquitto: persistence true), and give no other client this ID"

const SharedIDRemedy = "give each site its own --bridge-user or --bridge-id"
