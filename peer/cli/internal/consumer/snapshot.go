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

// errRebuild ends a reader whose copy of the values cannot be corrected any more.
var errRebuild = errors.New("the copy of the values must be rebuilt")

// ownPrefix begins the topics that peers use among themselves. A feed without filters lacks them.
const ownPrefix = "$hearsay/"

// snapshot compares the values that one feed sends before its "live" notice with the values that the reader has handled.
type snapshot struct {
	// stale has an entry for each received topic. The entry is true if the peer's latest update is older than the reader's.
	stale map[string]bool
}

func newSnapshot() *snapshot { return &snapshot{stale: map[string]bool{}} }

// audit tells the user where the reader and its peer disagree about values.
type audit struct {
	values  *valuesSeen
	filters []string
	resume  string // the path of the resume file, or empty
	log     *slog.Logger

	snapshot    *snapshot // nil unless the feed has yet to complete its current values
	warnedStale bool
	warnedAlone bool
}

// begin starts on a new feed.
func (a *audit) begin(current bool) {
	a.snapshot = nil
	if current {
		a.snapshot = newSnapshot()
	}
}

// observe looks at a message before it is handled.
func (a *audit) observe(m *api.Message) {
	if !m.Kept {
		return
	}
	stale := a.values.hasNewer(m)
	switch {
	case a.snapshot == nil && stale:
		a.warnOfStale(m.Topic)
	case a.snapshot != nil && (m.Text != "" || a.values.holds(m.Topic)):
		a.snapshot.stale[m.Topic] = stale // a newer one may yet follow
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
		a.log.Warn("the peer has no neighbor, so other peers may have newer values; they follow when it finds one")
	}
	for topic, stale := range shown.stale {
		if stale {
			a.warnOfStale(topic)
		}
	}
	if live.Forgotten == "" {
		return nil
	}
	// A missing value may only mean that the peer lags. It is an error only if the peer may have forgotten the deletion,
	// which would then never arrive.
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

// selector returns a function that reports whether a feed with these filters has a topic.
func selector(texts []string) func(topic string) bool {
	var filters []wire.Filter
	for _, text := range texts {
		if filter, err := wire.ParseFilter(text); err == nil { // the peer has accepted them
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
