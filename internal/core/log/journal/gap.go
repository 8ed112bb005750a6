package journal

import (
	"time"

	"hearsay/internal/core/log/loss"
)

// GapCause says why messages may be missing.
type GapCause string

// The causes of a gap.
const (
	// GapDamaged means that the reader's position could not be read.
	GapDamaged = GapCause(loss.Damaged)
	// GapUnknown means that the mesh cannot tell what was published since the reader's position was
	// saved. Either all peers have restarted since then, or the position is from another mesh.
	GapUnknown = GapCause(loss.Unknown)
	// GapClock means that a wrong wall clock may have made the reader skip messages. The clock was
	// used either to interpret the times in the reader's position, or to estimate the age of
	// messages after a downtime.
	GapClock = GapCause(loss.WrongClock)
	// GapGone means that messages of a publisher are gone. They cannot be counted, because the
	// reader has no sequence number for that publisher.
	GapGone = GapCause(loss.Gone)
	// GapCrowded means that a release up to 0.7.0 wrote the reader's position, and had no room for
	// all publishers. So it is unknown whether the reader has read some messages.
	GapCrowded = GapCause(loss.Crowded)
	// GapEarlier means that the position was saved after a gap occurred, but before a message had
	// reported that gap.
	GapEarlier = GapCause(loss.Earlier)
	// GapRestored means that the reader has read messages that no peer knows of, as happens after a
	// restore from backups.
	GapRestored = GapCause(loss.Restored)
)

// FlagGap records a gap with the cause GapDamaged. Call it if the reader's saved position could not
// be read.
func (r *Reader) FlagGap() {
	r.loss.Flag(loss.Damaged)
}

// Missed returns how many messages r expected and did not get, because they are no longer kept.
func (r *Reader) Missed() uint64 { return r.loss.Missed }

// Gaps returns how often r has learned that an unknown number of messages may be gone.
func (r *Reader) Gaps() uint64 { return r.loss.Gaps }

// Cause returns the cause of the last gap.
func (r *Reader) Cause() GapCause { return GapCause(r.loss.Cause) }

// ProvenGaps returns how many of the gaps are known losses. The others are only possible losses.
func (r *Reader) ProvenGaps() uint64 { return r.loss.ProvenGaps() }

// readerView adapts a Reader to the interface through which its loss.Cursor calls back.
type readerView Reader

func (r *Reader) view() *readerView { return (*readerView)(r) }

func (v *readerView) ReadsOwn() bool { return v.Own }

func (v *readerView) MissRest(forgotten loss.Forgotten) {
	r := (*Reader)(v)
	o := (*Origin)(forgotten.(*originView)) // Log.Forget passes only this type
	r.miss(r.upTo(o), o.Upto, o.Published)
}

func (v *readerView) Progress(publisher uint64) uint64 {
	for _, m := range v.progress {
		if m.origin != nil && m.origin.publisher == publisher {
			return m.seq
		}
	}
	return 0
}

func (v *readerView) Mark(key, seq uint64, published time.Duration) {
	(*Reader)(v).pass(key, seq, published)
}
