package journal

import (
	"cmp"
	"slices"
	"time"

	"hearsay/peer/planted"
)

// GapCause says why messages may be missing.
type GapCause string

// The causes of a gap.
const (
	// GapDamaged means that the reader's position could not be read.
	GapDamaged GapCause = "damaged"
	// GapUnknown means that no peer remembers the time of the position: all were restarted, or it is of another mesh.
	GapUnknown GapCause = "unknown"
	// GapClock means that the position can only be placed by the wall clock, which is wrong.
	GapClock GapCause = "clock"
	// GapGone means that messages are gone, of a publisher of which the reader has no number.
	GapGone GapCause = "gone"
	// GapCrowded means that the position had no room for all publishers, and some messages may or may not have been read.
	GapCrowded GapCause = "crowded"
	// GapEarlier means that the position was written after a gap, and before the message that would have shown it.
	GapEarlier GapCause = "earlier"
)

// maxReported is for how many publishers a reader remembers what it was told. At the limit it forgets all, and may be told again.
const maxReported = 4096

// oneGap is how long findings of absent messages count as the same gap.
const oneGap = time.Second

// reported is what a reader was told of messages that never came here: those after low, up to high.
type reported struct {
	low, high uint64
	published time.Duration
	counted   bool // they are in Missed; otherwise a gap was flagged
}

// FlagGap tells a reader whose position was damaged that messages may be missing.
func (r *Reader) FlagGap() { r.flag(GapDamaged) }

// flag has the next message show a gap.
func (r *Reader) flag(cause GapCause) {
	r.Gaps++
	r.Cause = cause
	r.gap = true
}

// flagGone flags a gap for absent messages. Those that are found together are one gap, unless a message comes between.
func (g *Log) flagGone(r *Reader) {
	if !r.gap || g.memory.now-r.goneAt > oneGap {
		r.flag(GapGone)
		r.goneAt = g.memory.now
	}
}

// reportLosses tells r of what has gone since it last looked. It must run before r looks at any origin, since a forgotten
// one has left its slot to another.
func (g *Log) reportLosses(r *Reader) {
	all := &g.memory.absences
	if r.losses == all.total() {
		return
	}
	if r.losses < all.trimmed {
		r.losses = all.trimmed
		g.flagGone(r)
	}
	for _, a := range all.losses[r.losses-all.trimmed:] {
		if a.forgotten != nil {
			g.reportForgotten(r, a.forgotten)
		} else {
			g.reportAbsent(r, a)
		}
	}
	r.losses = all.total()
}

// reportPast tells a reader that begins in the past of what has gone before it came.
func (g *Log) reportPast(r *Reader) {
	for _, a := range g.forgottenSince(r.start, r.Own) {
		read := r.marks[a.publisher]
		g.report(r, a, read)
	}
	for _, a := range g.memory.absences.gone {
		g.reportAbsent(r, a)
	}
	r.losses = g.memory.absences.total()
}

// forgottenSince lists the last messages of forgotten origins that were published since then, the oldest first.
func (g *Log) forgottenSince(since time.Duration, own bool) []absence {
	var list []absence
	for _, marks := range []map[uint64]mark{g.marks, g.former} {
		for publisher, m := range marks {
			if m.published >= since && (own || !m.own) && !planted.On(planted.SilentForgetting) {
				list = append(list, absence{publisher: publisher, seq: m.upto, published: m.published})
			}
		}
	}
	slices.SortFunc(list, func(a, b absence) int {
		return cmp.Or(cmp.Compare(a.published, b.published), cmp.Compare(a.publisher, b.publisher))
	})
	return list
}

// reportForgotten counts what r had not read of an origin that is forgotten.
func (g *Log) reportForgotten(r *Reader, o *Origin) {
	r.cleared = max(r.cleared, o.Published+g.retain/2)
	if (r.Own || !o.Own) && !planted.On(planted.SilentForgetting) {
		r.miss(r.upTo(o), o.Upto, o.Published)
	}
}

// reportAbsent tells r of messages that never came here. Those up to the last one that did are counted as r passes them.
func (g *Log) reportAbsent(r *Reader, a absence) {
	had := g.had(a.publisher)
	if a.seq > had {
		g.report(r, a, max(had, r.marks[a.publisher]))
	}
}

// report tells r of the messages after low and up to an absent one, if it expects that one. With a low of 0 it is
// unknown how many of them r expects.
func (g *Log) report(r *Reader, a absence, low uint64) {
	exact := low > 0
	before := r.reportedOf(a.publisher)
	expected := a.published >= r.start && (exact || a.published >= r.unmarkedStart)
	if !expected || a.seq <= max(low, before.high) || planted.On(planted.IgnoreGone) {
		return
	}
	now := reported{low: low, high: a.seq, published: a.published, counted: exact || before.counted}
	if now.counted {
		r.Missed += a.seq - max(low, before.high)
	} else {
		g.flagGone(r)
	}
	if before.counted {
		now.low = before.low
	}
	if r.reported == nil || len(r.reported) == maxReported {
		r.reported = map[uint64]reported{}
	}
	r.reported[a.publisher] = now
	r.pass(reportKey(a.publisher), a.seq, a.published)
}

// reportKey is the name under which a position keeps how far its reader was told of a publisher's absent messages. That is not
// the publisher's own mark: a neighbor's word must not make a reader pass over messages that come after all.
func reportKey(publisher uint64) uint64 { return ^publisher }

func (r *Reader) reportedOf(publisher uint64) reported {
	if before, ok := r.reported[publisher]; ok {
		return before
	}
	high := r.marks[reportKey(publisher)]
	return reported{high: high, counted: high > 0 && publisher != outage}
}

// uncounted is how many of a publisher's messages after low, up to high, are not in Missed yet.
func (r *Reader) uncounted(publisher, low, high uint64) uint64 {
	before := r.reportedOf(publisher)
	from := max(low, before.low)
	to := min(high, before.high)
	if !before.counted || to <= from {
		return high - low
	}
	return high - low - (to - from)
}
