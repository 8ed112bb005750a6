package journal

// memoryCursor is a reader's place in the in-memory log. It only moves forward, but backfill adds
// messages at the start of the log, which the cursor has already passed. walker.lookBack finds
// those messages and puts them in the cursor's backlog.
//
// Invariant: each unread message that the cursor has passed is in the backlog, or a later
// walker.lookBack will find it.
type memoryCursor struct {
	place   Place   // the place of the next message to examine; zero before the first read
	backlog []Place // messages before place to read first: backfill, and messages that waited for it

	blocked       bool // the cursor has passed messages that must wait for the backfill of earlier ones
	awaitsHistory bool // backfill that the reader must receive has not yet arrived
	uncounted     bool // a publisher's last message is gone, and walker.countMissed has yet to count it

	prependedSeen  int // memory.prepended when walker.lookBack last ran
	settlesSeen    int // demand.settles when walker.lookBack last ran
	settlesChecked int // demand.settles at the last check for outstanding backfill
	sweepsSeen     int // memory.sweeps when the reader last counted its missed messages
}

// slowest returns a place such that the reader needs no message before it.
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

// waitsForHistory reports whether the reader cannot catch up until more backfill has arrived or has
// been abandoned.
func (c *memoryCursor) waitsForHistory() bool { return c.awaitsHistory || c.blocked }

// beginLookBack empties the backlog, and reports whether the reader should search for backfilled
// messages. A search is due if backfill has paused or ended since the last search (Log.Settle), or
// if it has brought messages while the reader was waiting for some. The arguments are the current
// values of demand.settles and memory.prepended.
func (c *memoryCursor) beginLookBack(settles, prepended int) (due, hasSettled bool) {
	c.backlog = nil
	hasSettled = c.settlesSeen != settles
	if !hasSettled && (!c.blocked || c.prependedSeen == prepended) {
		return false, false
	}
	c.prependedSeen = prepended
	c.settlesSeen = settles
	c.blocked = false
	return true, hasSettled
}

// jumpTo moves the cursor to the end of the log after the reader has finished a page from disk. It
// forces the next walker.lookBack to run, which finds the unread messages before the new place.
func (c *memoryCursor) jumpTo(end Place, settles int) {
	c.place = end
	c.settlesSeen = settles - 1
}

// noteSkip is called after a Router may have moved the cursor past messages that the reader does
// not want. from is the cursor's earlier place. If the cursor has entered a new chunk, that chunk
// may have evicted earlier messages that the reader has yet to read. So the reader must count its
// missed messages, as it does whenever it enters a chunk by itself.
func (c *memoryCursor) noteSkip(from Place, prepended int) {
	if c.place.chunk != from.chunk && (c.blocked || c.prependedSeen != prepended) {
		c.uncounted = true
	}
}

// noteSweeps reports whether the log has removed its expired messages since the last call. sweeps
// is the current value of memory.sweeps.
func (c *memoryCursor) noteSweeps(sweeps int) bool {
	swept := c.sweepsSeen != sweeps
	c.sweepsSeen = sweeps
	return swept
}

// noteSettles reports whether backfill has paused or ended since the last call. settles is the
// current value of demand.settles.
func (c *memoryCursor) noteSettles(settles int) bool {
	settled := c.settlesChecked != settles
	c.settlesChecked = settles
	return settled
}
