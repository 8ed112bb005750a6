package plumtree

import (
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/log/lack"
	"hearsay/internal/core/wire"
)

// startSlack allows for the time that a neighbor's HELLO took. If it is too short, messages come as history.
const startSlack = 20 * time.Millisecond

// link is one link, and what we know of its far side.
type link struct {
	conn    wire.Conn
	started instant // when the far peer started, at the latest
	sender  bool    // the far peer only publishes
	ready   bool    // the far side has told its marks
	full    bool    // the shell's queue is past its limit, so the link gets only small frames
	views   []view  // by origin.Slot
	seats   *int    // how many origins have a reserved entry because this link named them

	far lack.Neighbor // what the far side has said of itself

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
}

// view is what a link's far side has of one origin, and what it knows of us.
type view struct {
	has     uint64  // its mark, as it says
	opening uint64  // its mark when the link began
	atWord  uint64  // has, when it gave its word. That stands until we have as much (word.go)
	sent    uint64  // its mark, with what we have sent
	skip    uint64  // the mark of its last SKIP
	skipAt  instant // when message skip was published
	early   uint64  // the files have shown that the messages up to this one are from before its start

	told      uint64 // our mark, as it knows it
	toldHoles int    // origin.Changes when it was last told what we lack; 0 if it was not
	named     bool   // it knows our number for the origin

	push     pushView
	repair   repairView
	backfill backfillView
}

// inbound is what we need to read the frames of a far side.
type inbound struct {
	names     []named // what its numbers for origins stand for
	clocked   bool    // it has told its clock
	offset    instant // from its clock to ours
	earlier   instant // by how much the TIME of its next GAP, FLOOR, SKIP or OLD is too late
	old       bool    // its next message is history
	oldBefore instant // when the message before that one was published
}

// named is what one of the far side's numbers stands for.
type named struct {
	name      wire.Origin
	publisher string
	origin    *origin // once we know it
}

// shortfall is a neighbor's GAP or FLOOR: it does not have what we need of an origin, up to a number.
type shortfall struct {
	upto      uint64
	published instant // when message upto was published, at the latest
	gone      bool    // it said GAP, so it does not expect to get them
	goneSince instant // when it first said so
	limited   bool    // it said GAP, but keeps less than we do, so that counts as FLOOR
}

// update takes a GAP or FLOOR that has just come, and reports whether it is news. A gap above our mark that only grows is none.
func (k *shortfall) update(said shortfall, mark uint64) (news bool) {
	news = !k.gone || k.upto <= mark && k.upto != said.upto
	if !news {
		said.goneSince = k.goneSince
	}
	*k = said
	return news
}

func (l *link) view(o *origin) *view { return &l.views[o.Slot] }

// since is from when on the far peer is due the messages of an origin that it does not know.
func (l *link) since() instant { return l.started - startSlack }

// fresh reports whether the far side has nothing of the origin.
func (v *view) fresh() bool { return v.sent == 0 }

// learn notes that the far side has come as far as message seq.
func (v *view) learn(seq uint64) {
	v.has = max(v.has, seq)
	v.sent = max(v.sent, seq)
}

// skips reports whether a message is not pushed to the far side, which will take it as history.
func (l *link) skips(e *journal.Entry) bool {
	return l.views[e.Slot].fresh() && (e.Published < l.since() || e.Flags&journal.Old != 0)
}

// after is the number after which we expect l to push the messages of o.
func (l *link) after(o *origin) uint64 {
	if o.Upto == 0 {
		return l.view(o).skip
	}
	return o.Upto
}

// expects reports whether the far side has sent the ORIGIN and CLOCK frames that f depends on.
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

// name takes an ORIGIN frame.
func (in *inbound) name(n *wire.Named) {
	in.names = append(in.names, make([]named, max(0, n.Number+1-len(in.names)))...)
	in.names[n.Number] = named{name: n.Origin, publisher: n.Name}
}
