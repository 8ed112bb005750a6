package journal

// memoryCursor is where a reader is among the chunks. It only moves forward. History comes in behind it, so it also has a backlog,
// and remembers what the log had when it last looked back.
//
// Invariant: each message behind its place that the reader has yet to read is in the backlog, or the next look back finds it.
type memoryCursor struct {
	at      Place   // the place of the next message to look at; zero if it has not begun
	backlog []Place // messages behind that place, which it reads first: history, and what waited for that

	waited   bool // it has passed messages without reading them, since history had yet to bring those before them
	behind   bool // history is still to come that the reader is owed
	countDue bool // an origin's last message is gone, and is counted as missed when the reader has the earlier ones

	prepended int // how many messages of history had come when it last looked back
	settled   int // how often history had stopped when it last looked back
	lookedAt  int // how often history had stopped when it last checked whether more is to come
	expired   int // how often the log had swept out expired chunks when it last counted what it has missed
}

// slowest is a place before which the reader needs nothing.
func (c *memoryCursor) slowest() Place {
	if len(c.backlog) > 0 {
		return Place{}
	}
	return c.at
}

// popBacklog removes the first place of the backlog, and returns it.
func (c *memoryCursor) popBacklog() Place {
	p := c.backlog[0]
	c.backlog = c.backlog[1:]
	return p
}

// waitsForHistory reports whether the reader cannot have all before more history has come, or was given up.
func (c *memoryCursor) waitsForHistory() bool { return c.behind || c.waited }

// beginLookBack empties the backlog, and reports whether a look back is due: history has stopped since the last one, or some has
// come that the reader waits for. It takes the log's counts of those two events.
func (c *memoryCursor) beginLookBack(settled, prepended int) (due, hasStopped bool) {
	c.backlog = nil
	hasStopped = c.settled != settled
	if !hasStopped && (!c.waited || c.prepended == prepended) {
		return false, false
	}
	c.prepended = prepended
	c.settled = settled
	c.waited = false
	return true, hasStopped
}

// jumpTo moves the cursor to the end of the log after a page, and makes a look back due, which finds what lies before that.
func (c *memoryCursor) jumpTo(end Place, settled int) {
	c.at = end
	c.settled = settled - 1
}

// noteSweeps takes the log's count of sweeps, and reports whether there was one since the last call.
func (c *memoryCursor) noteSweeps(sweeps int) bool {
	swept := c.expired != sweeps
	c.expired = sweeps
	return swept
}

// noteSettles takes the log's count of how often history has stopped, and reports whether it has since the last call.
func (c *memoryCursor) noteSettles(settles int) bool {
	stopped := c.lookedAt != settles
	c.lookedAt = settles
	return stopped
}
