package plumtree

import (
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// backfill fills holes: the history that a newcomer lacks, and messages that repair went ahead of. A newcomer takes all that
// its neighbors keep, so every peer can serve every other, and none searches for another.
//
// Ask.
//   - We ask one neighbor at a time, whose link must be 20 ms old. HISTORY names the top of our highest hole of each origin, or
//     the mark of the SKIP if we have nothing of it. An empty HISTORY then asks for a slice, and another follows each MORE 1.
//   - The next neighbor is asked when that one says MORE 0, is silent for 1 s, or has had 5 s. One that sent nothing rests
//     for 200 ms. Among disks it does not rest between the holes of a search, unless it has been searched twice without news.
//   - A neighbor is not asked for what it says that it lacks. None is once our log has evicted the message above the hole.
//   - The message at the top of a hole may have died with its holders. So a neighbor that lacks it announces the next lower one
//     that it has. We ask for that one once the hole is 200 ms old, since another neighbor may fill it from the top.
//     This splits the hole, at most 32 times for an origin, or 4,096 among disks ("splits").
//   - We ask none while half of our memory waits for the disk ("disk-behind"), so a slow disk makes a slow copy. No hole is given up
//     meanwhile, but after 30 s readers go on without them.
//   - Neighbors are told DONE 1 when we await no history, and DONE 0 when we do again.
//
// Give up. Readers that are due messages in a hole wait for them. We give a hole up, and count what was due as lost:
//   - when a neighbor said GAP for it a second ago, or two neighbors did. It takes 20 s while another claims to have some of it.
//     Disks have holes anywhere, and a GAP speaks only of one. So among disks it does too, until each neighbor has been searched;
//   - just before it expires, if no neighbor has any of it. Otherwise when it has expired and no history has come for 20 s;
//   - after ten minutes without progress, or sooner at a peer with a disk (restore.go).
//
// Our FLOOR for it becomes a GAP. We still take its messages if they come, and then await the rest again.
//
// Serve. A second cursor goes backward through the log. Each request gets 64 KiB, every message after an OLD, and then MORE.
// Where we lack the next message, we say FLOOR or GAP and send no more of that origin. Among disks, and to a neighbor with
// more room, we also announce the next lower one that we have. Among disks we go on with that, unless we were asked for a hole.
type backfill struct {
	*shared
	repair     *repair
	incomplete incomplete

	from     *link   // the link that is being asked; nil if none is
	turnEnds instant // when its turn ends
	last     *link   // the link that was asked last
	cameAt   instant // when a message last came that opened or narrowed a hole at the start of an origin
	due      instant // when to ask the next link, or to look at what is awaited
	linkedAt instant // when a neighbor last told its marks on a new link
	pausedAt instant // since when we ask for nothing, since the disk is behind; never if it is not

	mayHaveLinked bool // the disk is newly damaged, and has messages of others
}

// backfillLink is what backfill knows of one link.
type backfillLink struct {
	restsUntil instant // we do not ask it before
	unfinished bool    // it has not answered all that it was last asked for
	toldDone   bool    // it knows that we await no history
	brought    bool    // we have taken some of its last answer
	spent      bool    // its last answer was whole and brought nothing, or there was nothing to ask it for

	at         journal.Place // the cursor that serves it; zero before it begins
	wantsSlice bool          // it has asked for the next slice
	sliceSent  int           // how many bytes of that it has been sent
	sliceAt    instant       // the earliest time for that
	inFiles    bool          // the cursor has passed all of memory
	pages      journal.Pages
}

// backfillView is what backfill knows of one origin at one neighbor.
type backfillView struct {
	lack  shortfall // what it has no history of
	below uint64    // it has this message, by its last IHAVE or OLD, and has not been asked for it since
	asked uint64    // the value of below for which it was last asked; 0 if it was asked for something else
	again uint64    // where the next search begins, when that from below has ended; 0 if none does
	older uint64    // it may have any message up to this one, whatever its GAP says: we have not searched so far down
	steps int       // for how many holes it was asked since its last news, or ours
	wants uint64    // the next message that it has asked us for

	tooOld uint64 // it has sent this message, which had expired here, so the earlier ones have too

	passesHoles bool // it is sent the messages below our holes, too
}

// backfillOrigin is what backfill knows of one origin.
type backfillOrigin struct {
	progressAt instant // when history last came for one of its holes
	rank       int     // its place in the order of the table
}

const (
	// liveFirst is how long a new link is not asked for history. By then it has pushed the first message of each origin, and
	// one pass brings the rest in order.
	liveFirst = 20 * time.Millisecond
	// historyBytes is the size of a slice. Live messages never wait behind more than one.
	historyBytes = 64 << 10
	// historySkipCost is what it costs of a slice to look at a message, so that no turn takes long.
	historySkipCost = 4
	// historyPause lies between two slices on one link, so a neighbor gets at most 64 MiB in a second.
	historyPause = time.Millisecond
	// historyPatience is how long a neighbor may take to send any history, and historyTurn how long it is asked before the
	// next one is. Otherwise a liar could keep us busy with its inventions.
	historyPatience = time.Second
	historyTurn     = 5 * time.Second
	// historyRest is how long a neighbor that sent nothing is left alone: tens of round trips.
	historyRest = 200 * time.Millisecond
	// holeCheckEvery is how often we look at holes that remain.
	holeCheckEvery = 200 * time.Millisecond
	// lastCall is how long before it expires a hole is given up that no neighbor has. The messages above it may expire at the
	// same moment, and readers must get those first. It spans one check.
	lastCall = holeCheckEvery + 50*time.Millisecond
	// holeCheckAfter is how soon we do so after history that we had not asked for.
	holeCheckAfter = 4 * time.Millisecond
	// splitAfter is how long a hole must have been open, or its origin silent, before it is split.
	splitAfter = 200 * time.Millisecond
	// holePatience is how long a hole is awaited when one neighbor says that it is gone, and holeClaimPatience when another
	// says that it has some of it.
	holePatience      = time.Second
	holeClaimPatience = 20 * time.Second
)

// askIn has the next link asked within a time, unless one is being asked.
func (b *backfill) askIn(d instant) {
	if b.from == nil {
		b.due = min(b.due, b.now+d)
	}
}

// pending is how many messages of history may still come of o, at most.
func (b *backfill) pending(o *origin) uint64 {
	n := o.Pending()
	if o.Upto > 0 {
		return n
	}
	for _, l := range b.links {
		v := l.view(o)
		lacks := v.backfill.lack.upto
		if v.skip > lacks && !b.expired(v.skipAt) {
			n = max(n, v.skip-lacks)
		}
	}
	return n
}

func (b *backfill) linkUp(l *link) { l.backfill.restsUntil = b.now + liveFirst }

func (b *backfill) linkDown(l *link) {
	if l == b.from {
		b.endTurn()
	}
}

func (b *backfill) endTurn() {
	c := &b.from.backfill
	c.spent = !c.brought && !c.unfinished
	b.from = nil
	b.due = b.now
}

// onIHave takes one mark of an IHAVE.
func (b *backfill) onIHave(l *link, o *origin, seq uint64) {
	v := l.view(o)
	b.searchFrom(&v.backfill, o, seq)
	if l != b.from { // it is no answer
		v.backfill.steps = 0
	}
	if v.has == 0 || seq < v.has { // its first mark, or the message below one of its holes
		v.backfill.older = seq
	}
}

// searchFrom has a neighbor searched downward from a message that it has. Among disks a search that is further down ends first.
// While they repair each other they announce again and again, and the lowest holes would wait for all others each time.
func (b *backfill) searchFrom(v *backfillView, o *origin, seq uint64) {
	at := max(v.below, v.asked)
	if b.policy().holesMayFill && seq > at && b.log.Wants(&o.Origin, at) > 0 {
		v.again = max(v.again, seq)
	} else {
		v.below = seq
	}
}

// onLack takes a GAP or FLOOR. The GAP with which a search of a smaller log ends does not take back a higher one, or we would ask
// for both by turns.
func (b *backfill) onLack(l *link, o *origin, said shortfall) {
	v := &l.view(o).backfill
	endsSearch := l == b.from && v.asked > 0 && (said.gone || said.limited)
	higherIsGap := said.upto < v.lack.upto && (v.lack.gone || v.lack.limited) // what a FLOOR spoke of may have come since
	if l.far.LessRoom && endsSearch && higherIsGap || said.upto < v.tooOld {
		return
	}
	v.lack.update(said, o.Upto)
}

// onFirst is called for the first message of an origin that we take.
func (b *backfill) onFirst(o *origin, a *arrival) {
	if a.link.sender && a.Seq == 1 {
		return // there is no hole, and readers would look at all origins for each sender
	}
	if !a.old && a.Seq > 1 {
		b.cameAt = b.now
	}
	b.onHole(o)
}

// onHole is called when o may have got a hole.
func (b *backfill) onHole(o *origin) {
	b.incomplete.add(o)
	for h := range o.Awaited {
		if h.Opened == 0 {
			h.Opened = max(b.now, 1)
		}
	}
	b.askIn(0)
}

// onJump is called when a hole has opened above our former mark. A neighbor that has said FLOOR for its top is not asked, yet
// a damaged disk may have the rest of it. So among disks the search of each neighbor begins anew at its mark.
func (b *backfill) onJump(o *origin) {
	if b.policy().holesMayFill {
		for _, l := range b.links {
			v := l.view(o)
			b.searchFrom(&v.backfill, o, v.has)
			v.backfill.steps = 0
		}
	}
	b.onHole(o)
}

// advance asks the next link that may have history for us, if that is due. A link that is being asked has not answered in time.
func (b *backfill) advance() {
	if b.now < b.due {
		return
	}
	if b.isAnswering() {
		b.due = b.now + holeCheckEvery
		return
	}
	if b.from != nil {
		b.endTurn()
	}
	b.due = never
	if b.cfg.SendOnly {
		return
	}
	b.dropComplete()
	b.followDisk()
	done := b.reviewHoles()
	b.log.Settle()
	for _, l := range b.links {
		if l.ready && l.backfill.toldDone != done {
			l.backfill.toldDone = done
			b.send(l, wire.AppendDone(nil, done))
		}
	}
	if b.pausedAt == never {
		b.nextLink(b.last, b.ask)
	} else {
		b.askIn(holeCheckEvery)
	}
}

// splits reports whether message seq may come from anywhere in its hole.
func (b *backfill) splits(o *origin, seq uint64) bool {
	h := o.Hole(seq)
	repairs := h.High > 0 && !b.expired(h.At) // a neighbor may have a part of a hole that was given up
	return (h.Awaited || repairs) && b.now-min(o.movedAt, h.Opened) >= splitAfter
}

// ask asks l for the history that it may have, and reports whether it did.
func (b *backfill) ask(l *link) bool {
	if b.now < l.backfill.restsUntil {
		b.askIn(l.backfill.restsUntil - b.now)
		return false
	}
	var marks []wire.Mark
	rest := historyRest
	for _, o := range b.incomplete.list {
		seq := b.wantedFrom(l, o)
		if seq == 0 {
			continue
		}
		marks = append(marks, b.mark(l, &o.Origin, seq))
		if v := &l.view(o).backfill; seq <= v.older {
			v.older = 0 // unless the answer announces another
		}
		if b.stepsDown(l, o) {
			rest = 0
		}
	}
	if len(marks) == 0 || planted.On(planted.NoHistory) {
		l.backfill.spent = l.ready
		return false
	}
	b.sendMarks(l, wire.AppendHistory, marks)
	b.send(l, wire.AppendHistory(nil, nil))
	l.backfill.unfinished = true
	l.backfill.brought = false
	b.from = l
	b.last = l
	b.turnEnds = b.now + historyTurn
	b.due = b.now + historyPatience
	l.backfill.restsUntil = b.now + rest // unless it brings something
	return true
}

// stepsDown counts a step in the search of l, and reports whether the next may follow at once. Damaged disks lack many of the same
// messages, and each such hole takes a step that brings nothing. After news the present search ends, and then one more is due.
func (b *backfill) stepsDown(l *link, o *origin) bool {
	v := &l.view(o).backfill
	if !b.policy().holesMayFill || v.asked == 0 {
		return false
	}
	holes := 0
	for range o.Holes {
		holes++
	}
	v.steps++
	return v.steps <= 2*holes
}

// wantedFrom returns the newest message of o to ask l for, or 0.
func (b *backfill) wantedFrom(l *link, o *origin) uint64 {
	v := l.view(o)
	if l.sender && v.has == 0 {
		return 0
	}
	if v.backfill.below == 0 && l.backfill.unfinished {
		v.backfill.below = v.backfill.asked
	}
	v.backfill.asked = 0
	if o.Upto > 0 && o.Top().High == 0 { // it has no hole
		return 0
	}
	if v.backfill.again > 0 && !b.splits(o, b.log.Wants(&o.Origin, v.backfill.below)) {
		v.backfill.below = v.backfill.again
		v.backfill.again = 0
	}
	below := b.log.Wants(&o.Origin, v.backfill.below)
	if b.splits(o, below) {
		v.backfill.asked = below
		v.backfill.below = 0
		return below
	}
	lacks := v.backfill.lack.upto
	top := b.log.Wants(&o.Origin, o.Upto)
	if top > lacks {
		return top
	}
	nonePushed := o.Upto == 0 && v.has <= v.skip
	if nonePushed && lacks < v.has && !b.expired(v.skipAt) {
		return v.has
	}
	return 0
}

// takes reports whether we take a message that comes as history: the first of its origin, or one of a hole.
func (b *backfill) takes(o *origin, a *arrival) bool {
	if b.expired(a.published) {
		return false
	}
	if o.Upto == 0 {
		return true
	}
	return b.log.Wants(&o.Origin, a.Seq) == a.Seq
}

// onOld is called after a message has come as history, whether it was taken or not ("history").
func (b *backfill) onOld(o *origin, a *arrival, taken bool) {
	l := a.link
	l.view(o).backfill.below = a.Seq
	if taken {
		b.cameAt = b.now
		o.backfill.progressAt = b.now
		l.view(o).backfill.steps = 0
		l.backfill.restsUntil = 0
		l.backfill.brought = true
		l.backfill.spent = false
		b.repair.announce.afterHistory()
	} else {
		b.stats.Limits["history"]++
	}
	if v := &l.view(o).backfill; b.expired(a.published) { // it keeps more, and would send this again and again
		o.dateHole(a.Seq, a.published)
		v.tooOld = max(v.tooOld, a.Seq)
		v.lack.upto = max(v.lack.upto, a.Seq)
		v.below = 0
		v.asked = 0
		v.again = 0
	}
	if l != b.from {
		b.askIn(holeCheckAfter)
		return
	}
	if !taken { // it has to be told anew what we want
		b.turnEnds = min(b.turnEnds, b.now)
	}
	b.due = min(b.now, b.turnEnds) + historyPatience
}

// onMore asks for the next slice, if there is one and the link's turn goes on.
func (b *backfill) onMore(l *link, more bool) {
	if l != b.from {
		return
	}
	l.backfill.unfinished = more
	if !more || b.now >= b.turnEnds || b.log.DiskBehind() {
		b.endTurn()
		return
	}
	b.due = b.now + historyPatience
	b.send(l, wire.AppendHistory(nil, nil))
}
