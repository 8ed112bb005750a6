package loss

import (
	"time"

	"hearsay/peer/wire"
)

// watermark stands for the absences that a limit has dropped. A reader that expects messages from before it is told of a gap.
//
// A reader that is here when a table overflows has been told of each absence by name, so the watermark concerns only readers
// that come later, and those whose peer may never have heard the names.
type watermark struct {
	at          time.Duration // no dropped absence was published later; LongAgo if none was dropped
	surprisedAt time.Duration // when a neighbor last named a gone message that this peer did not know of
}

// surpriseFor is how long after such a surprise a neighbor's watermark may stand for more of them. It spans one retelling.
const surpriseFor = 2 * retellEvery

// raise reports whether the watermark has risen.
func (w *watermark) raise(published time.Duration) bool {
	rises := published > w.at
	w.at = max(w.at, published)
	return rises
}

// facts tells of the watermark, if there is one.
func (w watermark) facts() []fact {
	if w.at == LongAgo {
		return nil
	}
	return []fact{{kind: wire.NoteDropped, at: w.at}}
}

// learnWatermark takes a neighbor's. It comes behind the absences that the neighbor can name. If this peer knew all of those,
// it has kept up with the neighbor, and its readers were told of the older ones too.
func (e *Evidence) learnWatermark(at time.Duration) {
	w := &e.watermark
	if at <= w.at+timeError { // each hop makes a time a little later, and it must not creep
		return
	}
	w.raise(at)
	e.revision++
	if e.now-w.surprisedAt <= surpriseFor {
		e.addLoss(lossEvent{absence: absence{published: at}, unnamed: true})
		e.share(fact{kind: wire.NoteDropped, at: at})
	}
}

// reportUnnamed tells the reader of a gap if it may expect one of the unnamed messages that were published up to then.
func (c *Cursor) reportUnnamed(e *Evidence, published time.Duration) {
	if published == LongAgo || published < max(c.ReportFrom, c.unmarkedFrom) {
		return
	}
	c.FlagGone(e)
	c.toldUntil = max(c.toldUntil, min(published+timeError, e.now))
}

// ToldUntil is the time before which a gap has told the reader of all absent messages, or LongAgo. Its position keeps that as
// its ReportFrom, so that the watermark does not give it the same gap again.
func (c *Cursor) ToldUntil() time.Duration { return c.toldUntil }
