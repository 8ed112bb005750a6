package overlay

import "time"

// moment is a compact timestamp for candidates, one third the size of a time.Time. Its epoch is 100 years before this peer
// started. So the zero value means "never", and sorts before all other moments.
type moment time.Duration

// startMoment is when this peer started.
const startMoment = moment(100 * 365 * 24 * time.Hour)

func (m moment) add(d time.Duration) moment { return m + moment(d) }

// momentOf converts a time.Time to a moment, and timeOf converts a moment to a time.Time.
func (o *Overlay) momentOf(t time.Time) moment { return startMoment.add(t.Sub(o.started)) }
func (o *Overlay) timeOf(m moment) time.Time   { return o.started.Add(time.Duration(m - startMoment)) }

// since is how long ago a moment was.
func (o *Overlay) since(m moment) time.Duration { return time.Duration(o.present - m) }
