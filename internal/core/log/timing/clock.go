package timing

import (
	"slices"
	"time"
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
	LastUsed time.Duration // the last known time at which a position referred to the clock
	repeatAt time.Duration // when to send the clock to the neighbors a second time; 0 if no repeat is due
}

// Clocks is the table of the mesh clocks that a peer knows.
type Clocks struct {
	oldest  Clock   // the clock that new positions refer to
	used    []Clock // the clocks that existing positions may refer to
	private []Clock // clocks restored after a downtime longer than the retention time; never sent to neighbors
}

const (
	// ClockTolerance is how much two peers' readings of a clock may differ before the lower reading is corrected.
	ClockTolerance = 20 * time.Millisecond
	// MinJump is the smallest correction of a shared clock for which the start times of readers are adjusted. Such a correction
	// is called a jump. Readers already tolerate smaller errors.
	MinJump = DateError
	// RepeatAfter is the delay after which a peer sends its reading of a clock a second time, in case a stalled link delayed
	// the first note. No note is delayed for longer, because the link would time out.
	RepeatAfter = 4 * time.Second
	// OrderError is by how much a peer may misjudge the interval between two times on different clocks. A reading that came over a
	// stalled link may be too low by Slack/2, or too high by its TransitAllowance.
	OrderError = RepeatAfter
)

// Start starts the peer's own clock.
func (cs *Clocks) Start(id uint64) { cs.oldest = Clock{ID: id} }

// Oldest returns the clock that new positions refer to.
func (cs *Clocks) Oldest() Clock { return cs.oldest }

// Used returns the shared clocks that existing positions may refer to. The caller must not change the list.
func (cs *Clocks) Used() []Clock { return cs.used }

// IsUsed reports whether Used lists the clock.
func (cs *Clocks) IsUsed(id uint64) bool { return indexOfClock(cs.used, id) >= 0 }

// Private returns the clocks that only this peer's readers use. The caller must not change the list.
func (cs *Clocks) Private() []Clock { return cs.private }

func indexOfClock(list []Clock, id uint64) int {
	return slices.IndexFunc(list, func(c Clock) bool { return c.ID == id })
}

// Find returns the clock with an ID, and whether it is known.
func (cs *Clocks) Find(id uint64) (Clock, bool) {
	if c, ok := cs.FindShared(id); ok {
		return c, true
	}
	if i := indexOfClock(cs.private, id); i >= 0 {
		return cs.private[i], true
	}
	return Clock{}, false
}

// FindShared is like Find, but ignores cs.private, the clocks that this peer does not share with its neighbors.
func (cs *Clocks) FindShared(id uint64) (Clock, bool) {
	if id == cs.oldest.ID {
		return cs.oldest, id != 0
	}
	if i := indexOfClock(cs.used, id); i >= 0 {
		return cs.used[i], true
	}
	return Clock{}, false
}

// stalest returns the index of the least recently used clock. It never selects cs.oldest.
func (cs *Clocks) stalest() int {
	pick := -1
	for i, c := range cs.used {
		if c.ID != cs.oldest.ID && (pick < 0 || c.LastUsed < cs.used[pick].LastUsed) {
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
func (cs *Clocks) admissionThreshold() time.Duration {
	return cs.used[cs.stalest()].LastUsed + DateError
}

// Trusted returns the clock with the given ID, and whether it is reliable enough to convert a position's times.
//
// In a mesh with disks, a clock's reading may be corrected after a restart (see TakeJump). A peer that evicts the clock from a
// full table forgets the correction, and may later learn the uncorrected reading from another peer. So if the table is full,
// only a clock that started after admissionThreshold is trusted. No peer can have evicted such a clock.
func (cs *Clocks) Trusted(id uint64, limit int, amongDisks bool) (Clock, bool) {
	c, known := cs.Find(id)
	mayBeDropped := len(cs.used) == limit && id != cs.oldest.ID && cs.IsUsed(id)
	if amongDisks && mayBeDropped {
		return c, c.Zero > cs.admissionThreshold()
	}
	return c, known
}

// KeepPrivate stores a clock that only this peer's readers use. If the list is full, the new clock is dropped.
func (cs *Clocks) KeepPrivate(c Clock, limit int) (full bool) {
	if indexOfClock(cs.private, c.ID) >= 0 {
		return false
	}
	if len(cs.private) == limit {
		return true
	}
	cs.private = append(cs.private, c)
	return false
}

// Adopt processes a neighbor's report of the oldest clock that it knows. This peer adopts that clock if it is older than its own
// oldest, and Adopt then returns true. If both are the same clock, the higher reading wins, because a delay in transit can only
// make a reading too low.
func (cs *Clocks) Adopt(c Clock, now time.Duration) (isNews bool) {
	switch {
	case c.ID == 0:
	case c.ID == cs.oldest.ID:
		if c.Zero < cs.oldest.Zero-ClockTolerance {
			cs.oldest.Zero = c.Zero
		}
	case c.Zero < cs.oldest.Zero:
		if i := indexOfClock(cs.used, cs.oldest.ID); i >= 0 {
			cs.used[i].LastUsed = now
		}
		cs.oldest = c
		return true
	}
	return false
}

// TransitAllowance returns how much to add to a neighbor's reading of a used clock, whose note may have been in transit for as
// long as onItsWay. It is 0 if this peer knows the clock already.
//
// A delayed note gives a reading that is too low. Positions that use the clock then seem newer than they are, and their readers
// skip messages. The sender repeats the note, but may stop before it does. So the result is the longest delay, minus the error of
// Slack/2 that readers tolerate anyway. If the note was not delayed, readers only get a few more old messages.
func (cs *Clocks) TransitAllowance(id uint64, onItsWay time.Duration) time.Duration {
	if _, known := cs.FindShared(id); known {
		return 0
	}
	return max(min(onItsWay, RepeatAfter)-Slack/2, 0)
}

// Keep remembers a clock to which a position refers. If isNews is true, the neighbors must be told of kept. If the table is
// full, either c or the least recently used clock is dropped.
func (cs *Clocks) Keep(c Clock, now time.Duration, limit int, amongDisks bool) (kept Clock, isNews, full bool) {
	if i := indexOfClock(cs.used, c.ID); i >= 0 {
		known := &cs.used[i]
		wasBehind := known.Zero-c.Zero >= MinJump
		known.Zero = min(known.Zero, c.Zero)
		known.LastUsed = max(known.LastUsed, c.LastUsed)
		return *known, wasBehind && !amongDisks, false
	}
	full = len(cs.used) == limit
	if full {
		if c.ID != cs.oldest.ID && c.LastUsed <= cs.admissionThreshold() {
			return Clock{}, false, true
		}
		stalest := cs.stalest()
		cs.used = slices.Delete(cs.used, stalest, stalest+1)
	}
	c.repeatAt = now + RepeatAfter
	cs.used = append(cs.used, c)
	return c, true, full
}

// Repeats returns the used clocks that must now be sent to the neighbors a second time, and when the next repeat is due. A
// stalled link may have delayed the first note. The neighbor's reading would then be too low, and positions would seem to be in
// the future.
//
// A mesh with disks repeats nothing, because TakeJump would mistake the corrected reading for a longer downtime.
func (cs *Clocks) Repeats(now time.Duration, amongDisks bool) (due []Clock, next time.Duration) {
	next = Never
	for i := range cs.used {
		switch c := &cs.used[i]; {
		case c.repeatAt == 0 || amongDisks:
		case now < c.repeatAt:
			next = min(next, c.repeatAt)
		default:
			c.repeatAt = 0
			due = append(due, *c)
		}
	}
	return due, next
}

// TakeJump adopts a neighbor's reading of a clock if it is at least MinJump higher than this peer's reading.
//
// A clock that is restored from disk advances by the downtime, as measured by the machine's wall clock. Machines may disagree
// about that downtime. The highest reading wins, so the clock jumps forward at the other peers.
func (cs *Clocks) TakeJump(c Clock, amongDisks bool) (jumped bool) {
	known, ok := cs.FindShared(c.ID)
	if !amongDisks || !ok || known.Zero-c.Zero < MinJump {
		return false
	}
	if c.ID == cs.oldest.ID {
		cs.oldest.Zero = c.Zero
	}
	if i := indexOfClock(cs.used, c.ID); i >= 0 {
		cs.used[i].Zero = min(cs.used[i].Zero, c.Zero)
	}
	return true
}
