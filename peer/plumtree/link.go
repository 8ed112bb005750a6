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
	ready   bool    // the far side has said what it has
	follows bool    // it leads to the root for the far side
	grafted bool    // its far side asked for what it lacks: it gets messages to the end of the log,
	until   instant // and new ones until then, if it asked twice; then only marks again, unless it is eager
	askedAt instant // when it asked last
	pulls   bool    // we asked

	// at is the cursor of an eager link. Every message that the far side lacks, and that we keep, is at or behind it.
	at       journal.Place
	rewind   bool    // at is to be set anew,
	rewindAt instant // but not before
	pushAt   instant // it gets nothing before
	again    bool    // messages were passed over, since others that come before them are behind them in the log
	clock    instant // when it was last told our clock

	frames journal.Frames // messages that are about to be sent: those that lie side by side in the log go as one

	lags  bool // it is too far behind
	holds int  // the far side says that a peer there cannot keep up, and over how many links more that is told
	held  int  // and that is what it was told of our side

	full bool // the shell's queue is past its mark: it gets nothing but small frames

	pinged    journal.Place // how much of the log it had been sent when the last ping went out,
	pingedOwn uint64        // and how many of our own messages
	safe      journal.Place // up to which it has the log, and hands it on should it stop
	progress  instant       // when a message that we lacked last came

	names     []named // what the far side's numbers stand for
	strangers int     // origins that it announced, and of which no message has come
	seats     *int    // origins that got a seat when it brought their message
	offset    instant // from the far side's clock to ours
	clocked   bool    // offset is known

	views   []view // by origin.slot
	catchUp Event  // that will say how what it had when it came up, and we had not, has come; empty if there was nothing
}

// view is what a link's far side has of one origin.
type view struct {
	has    uint64  // it says that it has everything up to has, or can get it
	claims uint64  // it says that it has everything up to claims
	sent   uint64  // and with what we have sent it has everything up to sent
	told   uint64  // it knows that we have everything up to told
	rumor  uint64  // it knows that there are said to be messages up to rumor
	begins uint64  // it asked to begin after this message, and may have none at all
	named  bool    // it knows our number for the origin
	whole  bool    // it wants everything after sent, however old
	asked  uint64  // the first message that its last GRAFT asked for
	stuck  instant // until then it counts as fetching in vain, since it asked twice for a message below its own mark
	denied instant // until then it is told that what we have skipped is gone, since we fetched that in vain

	gone      uint64  // it keeps nothing that we lack up to gone,
	goneAt    instant // which was published then, at the latest
	goneSince instant // when it first said so
	skip      uint64  // its last SKIP ended with this message,
	skipAt    instant // which was published then,
	owed      bool    // and is owed to us
}

// fresh reports whether the far side has nothing of the origin. It is owed what was published since it started.
func (v *view) fresh() bool { return v.sent == 0 && !v.whole }

// skips reports whether a message of the origin in a slot is not pushed to the far side, since it is too old for it.
func (l *link) skips(slot int, published instant) bool {
	return published < l.since && l.views[slot].fresh()
}

// learn notes that the far side says to have everything up to seq.
func (v *view) learn(seq uint64) {
	v.has, v.claims, v.sent = max(v.has, seq), max(v.claims, seq), max(v.sent, seq)
}

// named is what one of the far side's numbers stands for.
type named struct {
	name      wire.Origin
	publisher string
	origin    *origin // once we know it
}

func (t *Tree) link(conn wire.Conn) *link {
	for _, l := range t.links {
		if l.conn == conn {
			return l
		}
	}
	return nil
}

// LinkUp says that a link is up; uptime is the far peer's, from its handshake. Both sides begin by saying what they have.
func (t *Tree) LinkUp(now time.Time, conn wire.Conn, uptime time.Duration) {
	t.Advance(now)
	l := &link{
		conn: conn, since: t.now - min(uptime, wire.MaxTime) - startSlack, at: t.log.End(), rewind: true, clock: unknown, askedAt: unknown,
		views: make([]view, t.log.Slots()), seats: new(int),
	}
	t.links = append(t.links, l)
	t.late.forget()
	t.tell(l, true)
	t.send(l, wire.AppendIHave(nil, nil))
}

// LinkDown says that a link is down. What it was grafted for is asked of others at once.
func (t *Tree) LinkDown(now time.Time, conn wire.Conn) {
	t.Advance(now)
	l := t.link(conn)
	t.links = slices.DeleteFunc(t.links, func(x *link) bool { return x == l })
	t.late.forget()
	if t.eager(l) {
		t.late.hurry = t.now + hurryFor
	}
	if l == t.way {
		t.way = nil // until Follow says more
	}
	for _, o := range t.origins {
		if o.by == l {
			o.by = nil
		}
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
func (t *Tree) pushes(l *link) bool { return l.ready && (l.grafted || t.leaving || t.eager(l)) }
