package loss

import "time"

// Most gaps mean only that the peer cannot rule a loss out. A gap is proven if the peer can name a
// message that the reader expected, has not read, and will never get. Readers get both kinds alike.
// The difference is for the operator, who must be woken only for a known loss.

// proofs counts a cursor's proven gaps.
type proofs struct {
	count   uint64
	lastGap uint64 // The value of Cursor.Gaps at the last proof. Several losses can share one gap.
}

// ProvenGaps returns how many of c.Gaps are known losses.
func (c *Cursor) ProvenGaps() uint64 { return c.proofs.count }

// ProveGap is called with the newest lost message of the last gap. It counts that gap as proven if
// the reader certainly lacks the message.
func (c *Cursor) ProveGap(publisher uint64, published time.Duration) {
	if c.proofs.lastGap < c.Gaps && c.certainlyLacks(publisher, published) {
		c.proofs.count++
		c.proofs.lastGap = c.Gaps
	}
}

func (c *Cursor) certainlyLacks(publisher uint64, published time.Duration) bool {
	switch {
	case publisher == outagePublisher:
		return false // Perhaps nothing was published.
	case isFork(publisher) && published < 0:
		return false // The peer may have copied the history from a peer that was not reverted.
	case c.Mark(publisher) > 0:
		return true
	case c.Move().Reset:
		return false // The time of the reader's start is unknown.
	default:
		return published >= c.ReportFrom && !c.MayHaveDropped(published)
	}
}
