package plumtree

import (
	"slices"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// link is one link, and what we know of its far side.
type link struct {
	conn    wire.Conn
	since   instant // the far peer is owed what was published since then, if it has nothing of an origin
	started instant // when the far peer started, at the latest
	sender  bool    // the far peer only sends
	ready   bool    // the far side has said what it has
	follows bool    // it leads to the root for the far side
	grafted bool    // its far side asked for what it lacks: it gets messages to the end of the log,
	until   instant // and new ones until then, if it asked twice; then only marks again, unless it is eager
	askedAt instant // when it asked last
	pulls   bool    // we asked

	// at is the cursor of an eager link. Every message that the far side lacks, and that we keep, is at or after it.
	at       journal.Place
	rewind   bool    // at is to be set anew,
	rewindAt instant // but not before
	passed   bool    // at has passed a message whose turn had not come, and moves back from the end of the log
	pushAt   instant // it gets nothing before
	clock    instant // when it was last told our clock

	// back is the cursor that goes backward through the log while the far side takes history; zero before it begins.
	back       journal.Place
	wantsSlice bool    // the far side has asked for the next slice,
	sliceAt    instant // and does not get it before
	lacksOld   bool    // it may lack history that we have
	toldDone   bool    // it knows that we await none
	restsUntil instant // we do not ask it for history before
	old        bool    // its next message is history,
	oldBefore  instant // and follows one that was published then

	frames journal.Frames // messages that are about to be sent: those that lie side by side in the log go as one

	lags  int // maxHold if it is too far behind, otherwise 0
	holds int // the far side says that a peer there cannot keep up, and over how many links more that is told
	held  int // and that is what it was told of our side

	full bool // the shell's queue is past its mark: it gets nothing but small frames

	pinged      journal.Place // how much of the log it had been sent when the last ping went out,
	pingedOwn   uint64        // and how many of our own messages
	safe        journal.Place // up to which it has the log, and hands it on should it stop
	awaitsPong  bool          // the last ping is not answered yet
	pingedLate  bool          // the far peer had run for longRunning when it went out
	answeredOwn uint64        // how many of our own messages the far peer has read
	stopping    bool          // it has said that it stops
	longRunning bool          // it has answered after it had run for longRunning, and before it began to stop
	progress    instant       // when a message that we lacked last came

	names   []named // what the far side's numbers stand for
	seats   *int    // origins that got a seat when it spoke of them
	offset  instant // from the far side's clock to ours
	clocked bool    // offset is known

	views   []view // by origin.slot
	catchUp Event  // that will say how what it had when it came up, and we had not, has come; empty if there was nothing
}

// view is what a link's far side has of one origin.
type view struct {
	has    uint64  // its mark, as it says
	sent   uint64  // its mark, with what we have sent
	told   uint64  // our mark, as it knows it
	rumor  uint64  // it knows that there are said to be messages up to rumor
	skip   uint64  // it does not push the messages up to skip,
	skipAt instant // of which the last was published then
	named  bool    // it knows our number for the origin

	floor     uint64  // it keeps nothing that we lack up to floor,
	floorAt   instant // which was published then, at the latest
	gone      bool    // and does not expect to get it,
	goneSince instant // as it first said then
	lackSince instant // when it began to lack the message after our mark

	toldHole int    // how often our holes had changed when it was last told what we lack; 0 if it was not
	below    uint64 // it has this message, by its last IHAVE or OLD, and has not been asked for history up to it since
	wants    uint64 // the next message of history that it has asked for
}

// fresh reports whether the far side has nothing of the origin. It is pushed what was published since it started.
func (v *view) fresh() bool { return v.sent == 0 }

// skips reports whether a message is not pushed to the far side, which will take it as history.
func (l *link) skips(e *journal.Entry) bool {
	return l.views[e.Slot].fresh() && (e.Published < l.since || e.Flags&journal.Old != 0)
}

// learn notes that the far side has come as far as message seq.
func (v *view) learn(seq uint64) { v.has, v.sent = max(v.has, seq), max(v.sent, seq) }

// named is what one of the far side's numbers stands for.
type named struct {
	name      wire.Origin
	publisher string
	origin    *origin // once we know it
}

func (t *Tree) link(conn wire.Conn) *link {
	if i := slices.IndexFunc(t.links, func(l *link) bool { return l.conn == conn }); i >= 0 {
		return t.links[i]
	}
	return nil
}

// nextLink returns the first link after the given one of which f is true, going round once; or nil.
func (t *Tree) nextLink(after *link, f func(*link) bool) *link {
	last := slices.Index(t.links, after)
	for i := range t.links {
		if l := t.links[(last+1+i)%len(t.links)]; f(l) {
			return l
		}
	}
	return nil
}

// LinkUp says that a link is up; uptime is the far peer's, from its handshake. Both sides begin by saying what they have.
func (t *Tree) LinkUp(now time.Time, conn wire.Conn, uptime time.Duration) {
	l := t.addLink(now, conn, uptime)
	l.lacksOld = l.since > 0 || uint64(t.log.Messages) > t.stats.Published // an older peer is pushed all our own messages
	t.late.forget()
	t.tell(l, true)
	t.send(l, wire.AppendIHave(nil, nil))
	if t.cfg.SendOnly { // a far side that takes us for an ordinary peer must not hand its log on to us
		t.send(l, wire.AppendDone(nil, false))
	}
}

func (t *Tree) addLink(now time.Time, conn wire.Conn, uptime time.Duration) *link {
	t.Advance(now)
	started := t.now - min(uptime, wire.MaxTime)
	l := &link{
		conn: conn, started: started, since: started - startSlack, at: t.log.End(), rewind: true, clock: unknown, askedAt: unknown,
		views: make([]view, t.log.Slots()), seats: new(int), restsUntil: t.now + liveFirst,
	}
	t.links = append(t.links, l)
	return l
}

// LinkDown says that a link is down. What it was grafted for is asked of others at once.
func (t *Tree) LinkDown(now time.Time, conn wire.Conn) {
	t.Advance(now)
	l := t.link(conn)
	t.links = slices.DeleteFunc(t.links, func(x *link) bool { return x == l })
	if l == nil {
		return
	}
	if !l.sender {
		t.late.forget()
	}
	if l == t.history.from {
		t.history.from, t.history.due = nil, t.now
	}
	if l == t.way {
		t.way = nil // until Follow says more
	}
	for _, o := range t.origins {
		o.Announced(l.views[o.Slot].has, t.now)
		if o.from == l {
			o.from = nil
			t.arm(o, 0)
		}
	}
}

// Full says that what is queued for conn passed the shell's high mark, or has drained below its low mark. It changes no
// effects, so it may be called while they are being performed.
func (t *Tree) Full(now time.Time, conn wire.Conn, full bool) {
	t.Advance(now)
	if l := t.link(conn); l != nil {
		l.full = full
	}
}

// Eager reports whether conn gets messages, and not only marks.
func (t *Tree) Eager(conn wire.Conn) bool { return t.link(conn) != nil && t.eager(t.link(conn)) }

// pushes reports whether l gets messages now.
func (t *Tree) pushes(l *link) bool {
	return l.ready && !l.sender && (l.grafted || t.leaving || t.eager(l))
}
