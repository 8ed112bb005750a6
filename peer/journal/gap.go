package journal

import (
	"time"

	"hearsay/peer/internal/loss"
)

// GapCause says why messages may be missing.
type GapCause string

// The causes of a gap.
const (
	// GapDamaged means that the reader's position could not be read.
	GapDamaged = GapCause(loss.Damaged)
	// GapUnknown means that no peer remembers the time of the position: all were restarted, or it is of another mesh.
	GapUnknown = GapCause(loss.Unknown)
	// GapClock means that the wall clock by which the position is placed is wrong, or that the reader has passed over messages whose
	// age rests on a wall clock.
	GapClock = GapCause(loss.WrongClock)
	// GapGone means that messages are gone, of a publisher of which the reader has no number.
	GapGone = GapCause(loss.Gone)
	// GapCrowded means that the position had no room for all publishers, and some messages may or may not have been read.
	GapCrowded = GapCause(loss.Crowded)
	// GapEarlier means that the position was written after a gap, and before the message that would have shown it.
	GapEarlier = GapCause(loss.Earlier)
	// GapRestored means that the reader has read messages of which no peer has heard, as after a restore from backups.
	GapRestored = GapCause(loss.Restored)
)

// FlagGap tells a reader whose position was damaged that messages may be missing.
func (r *Reader) FlagGap() {
	r.loss.Flag(loss.Damaged)
	r.export()
}

// export copies the cursor's account to the exported fields of r. Every exported function that may change it ends with that.
func (r *Reader) export() {
	r.Missed = r.loss.Missed
	r.Gaps = r.loss.Gaps
	r.Cause = GapCause(r.loss.Cause)
	r.Since = r.loss.Since
}

// readerView is a Reader as its loss.Cursor sees it.
type readerView Reader

func (r *Reader) view() *readerView { return (*readerView)(r) }

func (v *readerView) ReadsOwn() bool { return v.Own }

func (v *readerView) MissRest(forgotten loss.Forgotten) {
	r := (*Reader)(v)
	o := (*Origin)(forgotten.(*originView)) // Log.Forget hands over no other
	r.miss(r.upTo(o), o.Upto, o.Published)
}

func (v *readerView) Mark(key, seq uint64, published time.Duration) {
	(*Reader)(v).pass(key, seq, published)
}
