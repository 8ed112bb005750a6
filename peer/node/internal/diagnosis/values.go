package diagnosis

import (
	"fmt"
	"strings"
	"time"

	"hearsay/internal/core/doctor"
	table "hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/mesh"
	"hearsay/peer/node/internal/shell"
)

// olderWarnEvery is how often each warning about a neighbor of an earlier release is logged again.
const olderWarnEvery = time.Hour

const (
	// overruledWarnFor is how long the status warns after a wrong clock has let an older retained value overwrite one that was set here.
	// It is long enough for an operator to see the warning the next morning. Setting the value again ends the warning.
	overruledWarnFor = 24 * time.Hour
	// namedOverruled is the maximum number of topics that overruledWarning lists. The rest are only counted.
	namedOverruled = 3
)

// valueWatch holds the state for warnings about kept values, and about neighbors that run earlier releases.
type valueWatch struct {
	shell *shell.Shell
	links Links

	lastStats    table.Stats   // the value table's counters at the last check
	overruledAt  time.Time     // when a value set by this peer was last overwritten by an older one, because of a wrong clock
	copiesWarned time.Time     // when we last warned that all values are being republished
	laneEnd      journal.Place // the end of the log of transient messages at the last check
	laneWarned   time.Time     // when we last warned that a neighbor gets no transient messages
}

func (v *valueWatch) watchValues() {
	if stats := v.shell.Mesh.Log().ValueTable().Stats(); stats != v.lastStats {
		v.warnOfValues(&v.lastStats, &stats)
		v.lastStats = stats
	}
}

// warnOfValues compares two snapshots of the value table's counters, and logs a warning for each problem whose counter has
// grown.
func (v *valueWatch) warnOfValues(before, now *table.Stats) {
	if now.Dropped > before.Dropped {
		v.shell.Warn("the table of kept values is full, so this peer lacks some that others have, and reading them fails: give all peers the same --value-bytes")
	}
	if now.Forgotten > before.Forgotten {
		v.shell.Warn("the oldest deletions of values are forgotten, so a peer that has been away since then may bring those values back: use the same topics again", "limit", table.MaxDeletions)
	}
	if now.Overruled > before.Overruled {
		v.overruledAt = v.shell.Now()
		lost := v.shell.Mesh.Log().ValueTable().LastOverruled()
		v.shell.Warn("a value that was set here has lost to one that was set earlier: the clock of this machine or of that one is wrong; correct it, and set the value again",
			"cause", string(doctor.Overruled), "topic", lost.Topic, "by", lost.By)
	}
	conn, window := v.shell.Mesh.Older()
	if name, open := v.links.Name(conn); open && now.Copied > before.Copied {
		v.warnOfCopies(name, window)
	}
}

// overruledWarning returns a warning that lists the topics where a wrong clock let an older value overwrite one that was set
// here.
func (v *valueWatch) overruledWarning(now time.Time) (w Warning, found bool) {
	if v.overruledAt.IsZero() || now.Sub(v.overruledAt) >= overruledWarnFor {
		return Warning{}, false
	}
	lost := v.shell.Mesh.Log().ValueTable().StillOverruled()
	if len(lost) == 0 {
		return Warning{}, false
	}
	var topics []string
	for _, o := range lost[:min(len(lost), namedOverruled)] {
		topics = append(topics, fmt.Sprintf("%q (from %s)", o.Topic, o.By))
	}
	if more := len(lost) - namedOverruled; more > 0 {
		topics = append(topics, fmt.Sprintf("and %d more", more))
	}
	return Warning{
		Cause:  string(doctor.Overruled),
		Text:   "a wrong clock has let an older value overwrite one that was set here: " + strings.Join(topics, ", "),
		Remedy: "correct the clock that `hearsay members` warns of, if any, and set the value again",
	}, true
}

// warnOfCopies warns that all retained values are republished periodically, because a neighbor of an earlier release needs that.
// window has that neighbor's retention limits. The warning is logged at most once per olderWarnEvery.
func (v *valueWatch) warnOfCopies(neighbor string, window mesh.Window) {
	if now := v.shell.Now(); v.copiesWarned.IsZero() || now.Sub(v.copiesWarned) >= olderWarnEvery {
		v.copiesWarned = now
		v.shell.Log.Warn("a neighbor is of an earlier release, so all kept values are published again and again; the copies push saved messages out of the log and off the disk of every peer, "+
			"and this happens sooner if that neighbor keeps little: upgrade it", "peer", neighbor, "retain", shell.Days(window.Retain), "retain_bytes", window.Bytes)
	}
}

// watchLane warns if transient messages are flowing while a neighbor runs an earlier release that does not support them.
func (v *valueWatch) watchLane() {
	log := v.shell.Mesh.Log()
	if log.Lane() == nil || log.Lane().End() == v.laneEnd {
		return
	}
	v.laneEnd = log.Lane().End()
	conn, _ := v.shell.Mesh.Older()
	name, open := v.links.Name(conn)
	if now := log.Now(); open && (v.laneWarned.IsZero() || now.Sub(v.laneWarned) >= olderWarnEvery) {
		v.laneWarned = now
		v.shell.Log.Warn("a neighbor is of an earlier release, so it neither gets nor passes on transient messages, requests and presence: upgrade it", "peer", name)
	}
}
