package journal

// memoryCursor is where a reader is among the chunks. It only moves forward. History comes in behind it, so it also has a backlog,
// and remembers what the log had when it last looked back.
//
// Invariant: each message behind its place that the reader has yet to read is in the backlog, or a later look back finds it.
type memoryCursor struct {
	place   Place   // the place of the next message to look at; zero if it has not begun
	backlog []Place // messages that it has passed, and reads first: history, and what waited for that

	heldBack      bool // it has passed messages without reading them, since history had yet to bring those before them
	awaitsHistory bool // history is still to come that the reader is owed
	uncounted     bool // an origin's last message is gone, and is counted as missed when the reader has the earlier ones

	prependedSeen  int // how many messages of history had come when it last looked back
	settlesSeen    int // how often history had settled when it last looked back
	settlesChecked int // how often history had settled when it last checked whether more is to come
	sweepsSeen     int // how often the log had swept out expired chunks when it last counted what it has missed
}

// slowest is a place before which the reader needs nothing.
func (c *memoryCursor) slowest() Place {
	if len(c.backlog) > 0 {
		return Place{}
	}
	return c.place
}

// popBacklog removes the first place of the backlog, and returns it.
func (c *memoryCursor) popBacklog() Place {
	p := c.backlog[0]
	c.backlog = c.backlog[1:]
	return p
}

// waitsForHistory reports whether the reader cannot have all before more history has come, or was given up.
func (c *memoryCursor) waitsForHistory() bool { return c.awaitsHistory || c.heldBack }

// beginLookBack empties the backlog, and reports whether a look back is due: history has settled since the last one, or some has
// come that the reader waits for. It takes the log's counts of those two events.
func (c *memoryCursor) beginLookBack(settles, prepended int) (due, hasSettled bool) {
	c.backlog = nil
	hasSettled = c.settlesSeen != settles
	if !hasSettled && (!c.heldBack || c.prependedSeen == prepended) {
		return false, false
	}
	c.prependedSeen = prepended
	c.settlesSeen = settles
	c.heldBack = false
	return true, hasSettled
}

// jumpTo moves the cursor to the end of the log after a page, and makes a look back due, which finds what lies before that.
func (c *memoryCursor) jumpTo(end Place, settles int) {
	c.place = end
	c.settlesSeen = settles - 1
}

// noteSweeps takes the log's count of sweeps, and reports whether there was one since the last call.
func (c *memoryCursor) noteSweeps(sweeps int) bool {
	swept := c.sweepsSeen != sweeps
	c.sweepsSeen = sweeps
	return swept
}

// noteSettles takes the log's count of how often history has settled, and reports whether it has since the last call.
func (c *memoryCursor) noteSettles(settles int) bool {
	settled := c.settlesChecked != settles
	c.settlesChecked = settles
	return settled
}
