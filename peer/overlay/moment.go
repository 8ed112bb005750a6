package overlay

import "time"

// moment is a time as candidates keep it, in a third of the memory of a time.Time. It counts from long before this peer
// started. So zero stands for never, and is before all other moments.
type moment time.Duration

// startMoment is when this peer started.
const startMoment = moment(100 * 365 * 24 * time.Hour)

func (m moment) add(d time.Duration) moment { return m + moment(d) }

// momentOf converts a time, and timeOf converts it back.
func (o *Overlay) momentOf(t time.Time) moment { return startMoment.add(t.Sub(o.started)) }
func (o *Overlay) timeOf(m moment) time.Time   { return o.started.Add(time.Duration(m - startMoment)) }

// since is how long ago a moment was.
func (o *Overlay) since(m moment) time.Duration { return time.Duration(o.present - m) }
