package plumtree

import (
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/lack"
	"hearsay/internal/core/wire"
)

// startSlack is subtracted from a neighbor's estimated start time, to allow for the transit time of its HELLO. If it is too
// small, messages from just after the neighbor's start are backfilled instead of pushed.
const startSlack = 20 * time.Millisecond

// link is the state of one connection to a neighbor, and what we know about that neighbor.
type link struct {
	conn    wire.Conn
	started instant       // when the neighbor started, at the latest
	away    time.Duration // how long the neighbor's data folder was off before that
	sender  bool          // the neighbor is send-only
	ready   bool          // the neighbor has sent its initial high-water marks
	full    bool          // the link's send queue is full, so it gets only small control frames
	views   []view        // the neighbor's state for each origin, indexed by origin.Slot
	seats   *int          // how many reserved entries of the origin table this link has used

	far lack.Neighbor // the properties and limits that the neighbor has reported
	// takesNotes is true once the neighbor is described. It stays false on a link to or from a send-only peer, and in the tree
	// for transient messages, because those exchange no notes.
	takesNotes bool

	in      inbound
	out     outbound
	transit transit
	late    lateLink
	catchUp catchUp

	push     pushLink
	repair   repairLink
	backfill backfillLink
	flow     flowLink
	handoff  handoffLink
	word     wordLink
	fork     forkLink
}

// view records which messages of one origin (publisher) a neighbor has, and what it knows about ours.
type view struct {
	has     uint64  // the high-water mark that the neighbor has reported
	opening uint64  // the neighbor's high-water mark when the link came up
	atWord  uint64  // the value of has when the neighbor answered our request for marks (word.go)
	sent    uint64  // the highest sequence number that the neighbor has, or that we have sent it
	skip    uint64  // the sequence number in the neighbor's last SKIP frame
	skipAt  instant // when message skip was published
	early   uint64  // our data folder shows that the messages up to this one predate the neighbor's start

	offer datedOffer // a copy of named.offer

	told      uint64 // our high-water mark, as far as the neighbor knows it
	toldHoles int    // origin.Changes when we last sent the neighbor GAP or FLOOR; 0 if we never did
	named     bool   // we have sent the ORIGIN frame that assigns our number to this origin

	push     pushView
	repair   repairView
	backfill backfillView
}

// inbound is the state for decoding a neighbor's frames.
type inbound struct {
	names     []named // the origins that the neighbor has named, indexed by its numbers for them
	clocked   bool    // the neighbor has sent a CLOCK frame
	offset    instant // added to a time on the neighbor's clock, offset gives the time on ours
	earlier   instant // the correction to subtract from the TIME of the next GAP, FLOOR, SKIP or OLD
	aged      instant // the least age of the messages in the next IHAVE; 0 if unknown
	old       bool    // the next message is backfilled history, because an OLD frame preceded it
	oldBefore instant // when the predecessor of that backfilled message was published
}

// named is an origin that a neighbor has introduced in an ORIGIN frame. Later frames refer to it by a number.
type named struct {
	name      wire.Origin
	publisher string
	origin    *origin    // the entry in our origin table; nil until a frame uses the number
	offer     datedOffer // the highest message that the neighbor has dated
}

// shortfall records a neighbor's GAP or FLOOR frame. Both say that the neighbor lacks an origin's messages up to sequence
// number upto.
type shortfall struct {
	upto      uint64
	published instant // when message upto was published, at the latest
	gone      bool    // the frame was a GAP: the neighbor does not expect to get the messages
	goneSince instant // when the neighbor first reported the messages as gone
	limited   bool    // the frame was a GAP, but the neighbor retains less than we do, so others may have them
}

// update records a GAP or FLOOR that has just arrived, and reports whether it has new information. mark is our high-water
// mark. If an earlier GAP already reaches above mark, a report that only extends it is not new, and goneSince is kept.
func (k *shortfall) update(said shortfall, mark uint64) (news bool) {
	news = !k.gone || k.upto <= mark && k.upto != said.upto
	if !news {
		said.goneSince = k.goneSince
	}
	*k = said
	return news
}

func (l *link) view(o *origin) *view { return &l.views[o.Slot] }

// since returns the neighbor's start time, minus a margin.
func (l *link) since() instant { return l.started - startSlack }

// pushesFrom returns the time from which we push the messages of an origin of which the neighbor has nothing.
func (l *link) pushesFrom() instant { return l.since() - l.away }

// fresh reports whether the neighbor has no message of this origin, and has not been sent one.
func (v *view) fresh() bool { return v.sent == 0 }

// learn records that the neighbor's high-water mark is at least seq.
func (v *view) learn(seq uint64) {
	v.has = max(v.has, seq)
	v.sent = max(v.sent, seq)
}

// skips reports whether we do not push message e on l, so that the neighbor must fetch it by backfill. That applies only
// while the neighbor has nothing of e's origin, and only if e predates pushesFrom or we got e by backfill.
func (l *link) skips(e *journal.Entry) bool {
	return l.views[e.Slot].fresh() && (e.Published < l.pushesFrom() || e.Flags&journal.Old != 0)
}

// after returns the sequence number after which we expect l to push the messages of o. That is our high-water mark. If we
// have no message of o yet, it is the number in the neighbor's last SKIP frame.
func (l *link) after(o *origin) uint64 {
	if o.Upto == 0 {
		return l.view(o).skip
	}
	return o.Upto
}

// expects reports whether the neighbor has sent the ORIGIN and CLOCK frames that f depends on.
func (in *inbound) expects(f *wire.Frame) bool {
	unnamed := func(m wire.Mark) bool { return m.Number >= len(in.names) || in.names[m.Number].name == "" }
	switch f.Verb {
	case wire.VerbMsg:
		return in.clocked && !unnamed(wire.Mark{Number: f.Msg.Number})
	case wire.VerbGap, wire.VerbSkip, wire.VerbFloor:
		return in.clocked && !unnamed(f.Marks[0])
	case wire.VerbIHave, wire.VerbGraft, wire.VerbHistory:
		return !slices.ContainsFunc(f.Marks, unnamed)
	}
	return true
}

// takeTime converts the TIME of a GAP, FLOOR, SKIP or OLD to our clock.
func (in *inbound) takeTime(shown time.Duration) instant {
	at := shown + in.offset - in.earlier
	in.earlier = 0
	return at
}

// name handles an ORIGIN frame, which assigns a number to an origin.
func (in *inbound) name(n *wire.Named) {
	in.names = append(in.names, make([]named, max(0, n.Number+1-len(in.names)))...)
	in.names[n.Number] = named{name: n.Origin, publisher: n.Name}
}
