package consumer

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"hearsay/internal/core/wire"
	"hearsay/peer/api"
)

// errRebuild ends `hearsay listen` if it may have missed a deletion that the peer no longer
// remembers. The user must then clear whatever the values were copied into, and start again.
var errRebuild = errors.New("the copy of the values must be rebuilt")

// ownPrefix is the prefix of the mesh's internal topics. A subscription without filters does not
// receive them.
const ownPrefix = "$hearsay/"

// snapshot tracks the initial snapshot of kept values that a subscription sends, so that it can be
// compared with the values that the consumer has handled before.
type snapshot struct {
	// stale has an entry for each received topic. The entry is true if the peer's latest update is older than the reader's.
	stale map[string]bool
}

func newSnapshot() *snapshot { return &snapshot{stale: map[string]bool{}} }

// audit compares the peer's kept values with those that the consumer has already handled. It warns
// if the peer has an older value, and fails if the consumer may have missed a deletion.
type audit struct {
	values  *valuesSeen
	filters []string
	resume  string // the path of the resume file, or empty
	log     *slog.Logger

	snapshot    *snapshot // nil except while a snapshot of kept values is arriving
	warnedStale bool
	warnedAlone bool
}

// begin resets the audit for a new subscription. current says whether that subscription includes a
// snapshot of the kept values.
func (a *audit) begin(current bool) {
	a.snapshot = nil
	if current {
		a.snapshot = newSnapshot()
	}
}

// observe checks whether m is older than the value that the consumer already has for its topic.
// During a snapshot it only records the result. Call it before m is handled.
func (a *audit) observe(m *api.Message) {
	if !m.Kept {
		return
	}
	stale := a.values.hasNewer(m)
	switch {
	case a.snapshot == nil && stale:
		a.warnOfStale(m.Topic)
	case a.snapshot != nil && (m.Text != "" || a.values.holds(m.Topic)):
		a.snapshot.stale[m.Topic] = stale // do not warn yet, because a newer update may still follow
	}
}

// end checks the snapshot after the feed has sent all current values.
func (a *audit) end(live *api.Line) error {
	shown := a.snapshot
	a.snapshot = nil
	if shown == nil {
		return nil
	}
	if live.Alone && !a.warnedAlone {
		a.warnedAlone = true
		a.log.Warn("the peer has no neighbor with all values, so other peers may have newer values; they follow when it finds one")
	}
	for topic, stale := range shown.stale {
		if stale {
			a.warnOfStale(topic)
		}
	}
	if live.Forgotten == "" {
		return nil
	}
	// Look for values that the consumer has, but the snapshot lacks. Usually the peer only lags.
	// But if a value is older than live.Forgotten, the peer may have discarded its tombstone. The
	// deletion would then never arrive, so that is an error.
	var missing []string
	selects := selector(a.filters)
	for topic, had := range a.values.topics {
		if _, came := shown.stale[topic]; !came && !had.deleted && had.version < live.Forgotten && selects(topic) {
			missing = append(missing, topic)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	return fmt.Errorf("%w: the peer lacks %d that this reader has had, such as %q, and has forgotten the deletions of that time; %s",
		errRebuild, len(missing), slices.Min(missing), a.remedy())
}

func (a *audit) warnOfStale(topic string) {
	if a.warnedStale {
		return
	}
	a.warnedStale = true
	a.log.Warn("the peer's value is passed over, since this reader has already read a newer one; nothing needs doing after a partition or a change of peer; "+
		"if the mesh was restored from a backup, "+a.remedy(), "topic", topic)
}

func (a *audit) remedy() string {
	if a.resume == "" {
		return "stop the reader, empty its copy of the values, and start it again"
	}
	return fmt.Sprintf("stop the reader, empty its copy of the values AND remove %s and %[1]s%s, and start it again", a.resume, valuesSuffix)
}

// selector returns a function that reports whether a topic matches the filters in texts. Without
// filters, all topics match except the mesh's internal ones.
func selector(texts []string) func(topic string) bool {
	var filters []wire.Filter
	for _, text := range texts {
		if filter, err := wire.ParseFilter(text); err == nil { // the peer has already validated the filters
			filters = append(filters, filter)
		}
	}
	return func(topic string) bool {
		if len(filters) == 0 {
			return !strings.HasPrefix(topic, ownPrefix)
		}
		return slices.ContainsFunc(filters, func(f wire.Filter) bool { return f.Match(topic) })
	}
}
