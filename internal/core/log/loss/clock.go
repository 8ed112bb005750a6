package loss

import (
	"slices"
	"time"

	"hearsay/internal/core/wire"
)

// Clock is a mesh clock: it counts the time since some peer started. Neighbors pass the clock on, so it outlives that peer. It
// ends only when all peers stop.
//
// A reader's saved position contains a clock's ID and a reading of that clock. A peer that knows the clock can therefore tell
// when the position was written, without relying on wall clocks. Knowing the clock also proves that the mesh has existed
// without interruption since then, because only peers pass a clock on.
type Clock struct {
	ID       uint64        // the hash of the first origin of the peer that started the clock; 0 means no clock
	Zero     time.Duration // when the clock started
	lastUsed time.Duration // the last known time at which a position referred to the clock
	repeatAt time.Duration // when to send the clock to the neighbors a second time; 0 if no repeat is due
}

// clocks holds the mesh clocks that a peer knows.
type clocks struct {
	oldest  Clock   // the clock that new positions refer to
	used    []Clock // the clocks that existing positions may refer to
	private []Clock // clocks restored after a downtime longer than the retention time; never sent to neighbors
}

const (
	// clockTolerance is how much two peers' readings of a clock may differ before the lower reading is corrected.
	clockTolerance = 20 * time.Millisecond
	// minJump is the smallest correction of a shared clock for which the start times of readers are adjusted. Such a correction
	// is called a jump. Readers already tolerate smaller errors.
	minJump = timeError
	// repeatAfter is the delay after which a peer sends its reading of a clock a second time, in case a stalled link delayed
	// the first note. No note is delayed for longer, because the link would time out.
	repeatAfter = 4 * time.Second
)

func (c Clock) fact(kind wire.NoteKind) fact {
	return fact{kind: kind, subject: c.ID, at: c.Zero, second: c.lastUsed}
}

func (cs *clocks) usedFacts() []fact {
	var facts []fact
	for _, c := range cs.used {
		facts = append(facts, c.fact(wire.NoteUsed))
	}
	return facts
}

func indexOfClock(list []Clock, id uint64) int {
	return slices.IndexFunc(list, func(c Clock) bool { return c.ID == id })
}

// find returns the clock with an ID, and whether it is known.
func (cs *clocks) find(id uint64) (Clock, bool) {
	if c, ok := cs.findShared(id); ok {
		return c, true
	}
	if i := indexOfClock(cs.private, id); i >= 0 {
		return cs.private[i], true
	}
	return Clock{}, false
}

// findShared is like find, but ignores cs.private, the clocks that this peer does not share with its neighbors.
func (cs *clocks) findShared(id uint64) (Clock, bool) {
	if id == cs.oldest.ID {
		return cs.oldest, id != 0
	}
	if i := indexOfClock(cs.used, id); i >= 0 {
		return cs.used[i], true
	}
	return Clock{}, false
}

// stalest returns the index of the least recently used clock. It never selects cs.oldest.
func (cs *clocks) stalest() int {
	pick := -1
	for i, c := range cs.used {
		if c.ID != cs.oldest.ID && (pick < 0 || c.lastUsed < cs.used[pick].lastUsed) {
			pick = i
		}
	}
	return pick
}

// admissionThreshold applies when cs.used is full: a new clock may evict the least recently used one only if its own last use
// is later than the result.
//
// The result includes a margin, because transit delays make a clock's last use seem slightly later at each hop. Without the
// margin, two clocks would keep evicting each other as neighbors pass them back and forth.
func (cs *clocks) admissionThreshold() time.Duration {
	return cs.used[cs.stalest()].lastUsed + timeError
}

// trustedClock returns the clock with the given ID, and whether it is reliable enough to convert a position's times.
//
// In a mesh with disks, a clock's reading may be corrected after a restart (see takeJump). A peer that evicts the clock from a
// full table forgets the correction, and may later learn the uncorrected reading from another peer. So if the table is full,
// only a clock that started after admissionThreshold is trusted. No peer can have evicted such a clock.
func (e *Evidence) trustedClock(id uint64) (Clock, bool) {
	cs := &e.clocks
	c, known := cs.find(id)
	mayBeDropped := len(cs.used) == e.limits.clocks && id != cs.oldest.ID && indexOfClock(cs.used, id) >= 0
	if e.disks.inMesh && mayBeDropped {
		return c, c.Zero > cs.admissionThreshold()
	}
	return c, known
}

// keepPrivate stores a clock that only this peer's readers use. If the list is full, the new clock is dropped and counted.
func (e *Evidence) keepPrivate(c Clock) {
	cs := &e.clocks
	if indexOfClock(cs.private, c.ID) >= 0 {
		return
	}
	if len(cs.private) == maxClocks {
		e.overflow(limitClocks)
		return
	}
	cs.private = append(cs.private, c)
}

// learnClock processes a neighbor's report of the oldest clock that it knows. This peer adopts that clock if it is older than
// its own oldest. If both are the same clock, the higher reading wins, because a delay in transit can only make a reading too
// low.
func (e *Evidence) learnClock(c Clock) {
	cs := &e.clocks
	// Existing positions that refer to the clock must use the new reading too.
	if i := indexOfClock(cs.used, c.ID); i >= 0 {
		e.keepClock(Clock{ID: c.ID, Zero: c.Zero, lastUsed: cs.used[i].lastUsed})
	}
	switch {
	case c.ID == 0:
	case c.ID == cs.oldest.ID:
		if c.Zero < cs.oldest.Zero-clockTolerance {
			cs.oldest.Zero = c.Zero
		}
	case c.Zero < cs.oldest.Zero:
		if i := indexOfClock(cs.used, cs.oldest.ID); i >= 0 {
			cs.used[i].lastUsed = e.now
		}
		cs.oldest = c
		e.share(c.fact(wire.NoteClock))
	}
}

// DateClock corrects a wire.NoteUsed for its time in transit, which may have been as long as onItsWay. It changes the note only
// if this peer does not know the note's clock yet.
//
// A delayed note gives a reading that is too low. Positions that use the clock then seem newer than they are, and their readers
// skip messages. The sender repeats the note, but may stop before it does. So DateClock assumes the longest delay, minus the
// error of Slack/2 that readers tolerate anyway. If the note was not delayed, readers only get a few more old messages.
func (e *Evidence) DateClock(note wire.Note, onItsWay time.Duration) wire.Note {
	if note.Kind != wire.NoteUsed {
		return note
	}
	if _, known := e.clocks.findShared(note.Subject); !known {
		note.Age += max(min(onItsWay, repeatAfter)-Slack/2, 0)
	}
	return note
}

// OldestClock is the clock to which new positions refer.
func (e *Evidence) OldestClock() Clock { return e.clocks.oldest }

// UseClock returns the clock for a new position, and makes sure that the other peers remember that clock.
func (e *Evidence) UseClock() Clock {
	c := e.clocks.oldest
	if e.joined && indexOfClock(e.clocks.used, c.ID) < 0 {
		c.lastUsed = e.now
		e.keepClock(c)
		e.reviewIn(0) // the reader may resume at a neighbor immediately
	}
	return c
}

// keepClock remembers a clock to which a position refers.
func (e *Evidence) keepClock(c Clock) {
	cs := &e.clocks
	if i := indexOfClock(cs.used, c.ID); i >= 0 {
		known := &cs.used[i]
		wasLate := known.Zero-c.Zero >= minJump
		known.Zero = min(known.Zero, c.Zero)
		known.lastUsed = max(known.lastUsed, c.lastUsed)
		if wasLate && !e.disks.inMesh {
			e.share(known.fact(wire.NoteUsed))
		}
		return
	}
	if len(cs.used) == e.limits.clocks {
		e.overflow(limitClocks)
		if c.ID != cs.oldest.ID && c.lastUsed <= cs.admissionThreshold() {
			return
		}
		stalest := cs.stalest()
		cs.used = slices.Delete(cs.used, stalest, stalest+1)
	}
	c.repeatAt = e.now + repeatAfter
	cs.used = append(cs.used, c)
	e.share(c.fact(wire.NoteUsed))
}

// repeatClocks sends each clock in e.clocks.used to the neighbors a second time, and returns when the next repeat is due. A
// stalled link may have delayed the first note. The neighbor's reading would then be too low, and positions would seem to be in
// the future.
//
// A mesh with disks repeats nothing, because takeJump would mistake the corrected reading for a longer downtime.
func (e *Evidence) repeatClocks() (next time.Duration) {
	next = never
	for i := range e.clocks.used {
		switch c := &e.clocks.used[i]; {
		case c.repeatAt == 0 || e.disks.inMesh:
		case e.now < c.repeatAt:
			next = min(next, c.repeatAt)
		default:
			c.repeatAt = 0
			e.share(c.fact(wire.NoteUsed))
		}
	}
	return next
}

// takeJump adopts a neighbor's reading of a clock if it is at least minJump higher than this peer's reading.
//
// A clock that is restored from disk advances by the downtime, as measured by the machine's wall clock. Machines may disagree
// about that downtime. The highest reading wins, so the clock jumps forward at the other peers. Positions depend on the
// reading, so the peer sends and saves a jump immediately.
func (e *Evidence) takeJump(kind wire.NoteKind, c Clock) {
	cs := &e.clocks
	known, ok := cs.findShared(c.ID)
	if !e.disks.inMesh || !ok || known.Zero-c.Zero < minJump {
		return
	}
	e.SaveAgain()
	if c.ID == cs.oldest.ID {
		cs.oldest.Zero = c.Zero
	}
	if i := indexOfClock(cs.used, c.ID); i >= 0 {
		cs.used[i].Zero = min(cs.used[i].Zero, c.Zero)
	}
	e.share(c.fact(kind))
	e.reviewIn(0)
}
