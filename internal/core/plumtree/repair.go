package plumtree

import (
	"slices"
	"time"

	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

// repair fetches the messages above our high-water marks that the tree fails to deliver. Its
// announcer sends our marks to the neighbors (announce.go).
//
// Graft.
//   - When a neighbor's mark is ahead of ours, the tree will probably deliver the missing messages.
//     If it does not within the graft delay (delay.go; 2 to 3 ms at first), we graft a neighbor
//     that has them. We send all our marks, and then a GRAFT with our mark for each origin of which
//     the neighbor has more.
//   - If nothing arrives for 200 ms, we graft the next such neighbor. That timeout doubles up to 5
//     s. We wait only for the graft delay once the grafted neighbor announces more. We do not wait
//     at all if its link goes down, if it reports that it lacks the messages, or if a duplicate
//     makes us prune it.
//   - In a slow tree the missing messages are only queued. So we postpone a graft by four times the
//     age of the messages that the tree still delivers, unless an eager link has announced the
//     missing ones. We also postpone it while an eager or the grafted link is in the middle of a
//     frame (slow.go). A peer whose own connection is saturated waits longer, and has its own rule
//     for skipping messages (congestion.go).
//   - If the link that was delivering an origin announces more of it, its send window is used up
//     (speculative.go). We graft after the graft delay.
//   - We graft a new parent immediately, before the FOLLOW, if it has messages that we lack and no
//     slow link is delivering them.
//
// Prune. We prune a link that we grafted when a message comes both over it and over an eager link.
// When the parent link changes, we prune the former one and all that we grafted.
//
// Skip. The rules for messages that a neighbor lacks are in skip.go.
type repair struct {
	*shared
	push        *push
	announce    announcer
	delay       graftDelay
	behind      []*origin // behind lists the origins of which a neighbor has more messages than we do.
	behindSince instant   // behindSince is when behind last became non-empty.
	lag         lag       // lag estimates the queueing delay of the tree (slow.go).
	congestedAt instant   // congestedAt is when our own connection was last found saturated (congestion.go).
	duplicateAt instant   // duplicateAt is when the last duplicate arrived.
}

// repairLink is the repair state of one link.
type repairLink struct {
	grafted      bool    // We have grafted the link, and have not pruned it since.
	progressAt   instant // progressAt is when the neighbor last sent a missing message, or reported that it lacks one.
	partialUntil instant // A partly received frame on the link postpones grafts until this time.
	answerAt     instant // answerAt is the earliest time to answer another IHAVE from the neighbor.
}

// repairView is the repair state of one origin at one neighbor.
type repairView struct {
	lack      shortfall // lack is the range that the neighbor has reported it cannot push.
	ahead     shortfall // ahead is the last GAP or FLOOR that reached above our high-water mark.
	lackSince instant   // lackSince is when the neighbor began to lack the message after our mark.
	believed  uint64    // believed is the neighbor's mark when we last skipped messages because of its GAP.
	rumor     uint64    // rumor is the highest sequence number of a GAP, FLOOR or SKIP that the neighbor knows of.
}

// repairOrigin is the repair state of one origin.
type repairOrigin struct {
	by       wire.Conn // by is the link that delivered the origin's last message.
	mayPause bool      // We have sent no GRAFT since that message, so an IHAVE on that link is not stale.
	paused   bool      // That link has since announced more messages, so its send window may be exhausted.
	asked    uint64    // asked is the first message that the last graft requested.
	// rumorSince is when we last heard of a higher sequence number than before.
	rumorSince instant
	stream     stream
	missing
}

// missing is the state of waiting for messages of one origin that neighbors have and we lack.
type missing struct {
	waiting  bool    // The origin is in repair.behind. The other fields are valid only while this is true.
	since    instant // since is when our mark last rose, or when we first noticed missing messages.
	due      instant // due is when to send the next graft.
	from     *link   // from is the link that we grafted for this origin, or nil.
	patience instant // patience is the timeout for that link to deliver a message.
	dropped  bool    // We have dropped a message since the last graft and since our mark last rose.
}

const (
	// graftPatience is how long we wait for a message on a grafted link before we graft another
	// link. The timeout doubles up to graftPatienceMax. It equals tens of round trips on a LAN, and
	// is much shorter than the timeout for a dead link.
	graftPatience    = 200 * time.Millisecond
	graftPatienceMax = 5 * time.Second
)

// offers reports whether l may have a message of o that we wait for.
func (r *repair) offers(l *link, o *origin) bool {
	v := l.view(o)
	return v.has > max(l.after(o), v.repair.lack.upto)
}

// offered reports whether any neighbor may have a message of o that we are waiting for.
func (r *repair) offered(o *origin) bool {
	return slices.ContainsFunc(r.links, func(l *link) bool { return r.offers(l, o) })
}

// waitsFor reports whether we wait for messages of o that a neighbor has.
func (r *repair) waitsFor(o *origin) bool { return o.repair.waiting }

// missing is how many messages of o are known to exist above our mark.
func (r *repair) missing(o *origin) uint64 {
	most := o.Lacks(o.Rumor, o.RumorAt)
	for _, l := range r.links {
		if o.repair.waiting && r.offers(l, o) {
			most = max(most, l.view(o).has-l.after(o))
		}
	}
	return most
}

func (r *repair) linkUp(l *link) {
	r.delay.reset()
	r.announce.tellAll(l)
	r.send(l, wire.AppendIHave(nil, nil))
}

func (r *repair) linkDown(l *link) {
	if !l.sender {
		r.delay.reset()
		r.lag = lag{} // The measured lag may have been this link's queue.
	}
	r.stopAwaiting(l)
}

// stopAwaiting ends the wait for the answers to our grafts on l, which will send no more messages.
func (r *repair) stopAwaiting(l *link) {
	for _, o := range r.behind {
		if o.repair.from == l {
			o.repair.from = nil
			r.arm(o, 0)
		}
	}
}

// follow sends FOLLOW to make the neighbor our parent in the tree, and requests the messages that
// we lack from it.
func (r *repair) follow(parent *link) {
	r.announce.tellAll(parent)
	i := slices.IndexFunc(r.behind, func(o *origin) bool { return r.offers(parent, o) && !r.flows(o) })
	if i >= 0 {
		r.graft(parent, r.behind[i])
	}
	r.send(parent, wire.AppendFollow(nil))
}

// onNewParent is called when the parent link has changed. Either link may be nil.
func (r *repair) onNewParent(parent, former *link) {
	r.delay.reset()
	if parent != nil && parent.ready {
		r.follow(parent)
	}
	for _, l := range r.links {
		if l != parent && (l == former || l.repair.grafted) && !planted.On(planted.NeverPrune) {
			r.prune(l)
		}
	}
	r.announce.afterTreeChange()
}

// onIHave handles one high-water mark of an IHAVE frame.
func (r *repair) onIHave(l *link, o *origin, seq uint64) {
	m := &o.repair
	if seq > o.Upto && l.conn == m.by && m.mayPause && (l.far.Withholds || l.takesNotes && !r.push.eager(l)) {
		r.onPause(o)
	}
	if seq > o.Upto && m.from != nil && !r.offers(l, o) {
		// Newly announced messages must not wait long for a grafted link that delivers nothing.
		m.patience = min(m.patience, graftPatience)
		if l == m.from { // The grafted neighbor has answered, and will push no more.
			m.patience = r.delay.at(r.now)
		}
		r.arm(o, m.patience)
	}
	l.view(o).learn(seq)
	if seq > l.after(o) {
		r.miss(o)
	}
}

// onRumor handles the mark of a GAP, FLOOR or SKIP frame. exact is false for a SKIP, whose
// timestamp is approximate.
func (r *repair) onRumor(l *link, o *origin, seq uint64, published instant, exact bool) {
	v := &l.view(o).repair
	v.rumor = max(v.rumor, seq)
	if seq <= o.Upto {
		return
	}
	if seq > o.Rumor {
		o.repair.rumorSince = r.now
	}
	o.Hear(seq, published, exact)
	r.announce.soon()
}

// onLack handles a GAP or FLOOR frame.
func (r *repair) onLack(l *link, o *origin, said shortfall) {
	v := l.view(o)
	news := v.repair.update(said, o.Upto, r.now)
	v.learn(said.upto)
	if v.has <= l.after(o) {
		return
	}
	l.repair.progressAt = r.now
	r.miss(o)
	if o.repair.from != l {
		return
	}
	goesOn := r.offers(l, o) && r.believes(l, o)
	if said.upto <= o.Upto || news && !goesOn {
		o.repair.patience = 0 // The grafted neighbor has answered, so graft the next one immediately.
		r.arm(o, 0)
	}
}

// onMessage updates the lag estimate and the graft delay. It is called for every message that
// arrives.
func (r *repair) onMessage(o *origin, a *arrival) {
	if !r.isUnasked(a.link) {
		return
	}
	if !a.old {
		r.lag.add(r.now-max(a.published, a.link.transit.linkedAt), r.now)
	}
	if a.unannounced && a.Seq <= o.repair.asked && r.push.eager(a.link) {
		r.delay.raise(0, r.now) // the tree works, so we grafted too soon
	}
}

// isDetour reports whether a recent message left the broadcast tree somewhere on its path. We
// announce such a message before we push it. A message older than graftDelayMax never counts: it is
// part of a backlog, and announcing it would make neighbors graft although the link is only slow.
func (r *repair) isDetour(a *arrival) bool {
	direct := a.unannounced && r.push.eager(a.link)
	return !direct && r.now-a.published < graftDelayMax
}

// onMarkMoved is called when a message has raised our mark of o.
func (r *repair) onMarkMoved(o *origin, a *arrival) {
	if a.unannounced && r.push.eager(a.link) {
		o.repair.from = nil // the tree works again
	}
	o.repair.by = a.link.conn
	o.repair.mayPause = true
	o.repair.paused = false
	o.repair.dropped = false
	o.repair.since = r.now
	a.link.repair.progressAt = r.now
	r.settle(o)
}

// onDuplicate handles a duplicate message. It prunes a grafted link that the duplicate shows to be
// redundant.
func (r *repair) onDuplicate(o *origin, a *arrival) {
	r.duplicateAt = r.now
	// This message was published after our last one, yet has a lower sequence number. So our
	// high-water mark may come from a forged message. Announce the mark, so that the publisher
	// notices.
	if a.Seq < o.Upto && a.published > o.Published {
		o.Rumor = max(o.Rumor, o.Upto)
		r.announce.soon()
	}
	first := r.link(o.repair.by)
	if first == nil {
		return
	}
	// If one copy arrived on an eager link, prune the grafted link that delivered the other. If
	// both links are grafted, keep both, because each may be needed for other publishers.
	needless := func(l, other *link) bool { return l.repair.grafted && !r.push.eager(l) && r.push.eager(other) }
	if needless(first, a.link) {
		r.prune(first)
		r.stopAwaiting(first)
	} else if needless(a.link, first) {
		r.prune(a.link)
		r.stopAwaiting(a.link)
	}
}

// miss records that a neighbor has messages of o above our mark. It schedules a graft in case the
// tree does not deliver them.
func (r *repair) miss(o *origin) {
	if !o.repair.waiting {
		o.repair.missing = missing{waiting: true, since: r.now, due: never}
		if len(r.behind) == 0 {
			r.behindSince = r.now
		}
		r.behind = append(r.behind, o)
	}
	if o.repair.from == nil {
		// Add jitter, so that one of the peers that miss a message grafts first and passes the
		// message on to the others.
		wait := r.delay.at(r.now)
		r.arm(o, wait+r.jitter(wait/2))
	}
}

// arm schedules the next check of o after the delay in, unless an earlier check is already
// scheduled.
func (r *repair) arm(o *origin, in instant) { o.repair.due = min(o.repair.due, r.now+in) }

// settle stops waiting for o if no neighbor offers a message of o that we lack.
func (r *repair) settle(o *origin) {
	if !o.repair.waiting || r.offered(o) {
		return
	}
	o.repair.missing = missing{due: never}
	i := slices.Index(r.behind, o)
	r.behind = slices.Delete(r.behind, i, i+1)
	if len(r.behind) == 0 {
		r.endCatchUps()
	}
}

func (r *repair) deadline() instant {
	d := r.announce.deadline()
	for _, o := range r.behind {
		d = min(d, o.repair.due)
	}
	return d
}

// advance grafts for the origins that are due.
func (r *repair) advance() {
	for i := len(r.behind) - 1; i >= 0; i-- { // Iterate backward, because onDue may remove the origin from the list.
		o := r.behind[i]
		if o.repair.due <= r.now {
			r.onDue(o)
		}
	}
}

// graftAt is when to graft for o.
func (r *repair) graftAt(o *origin) instant {
	m := &o.repair
	at := m.since + r.delay.at(r.now)
	if m.from != nil {
		progress := max(m.since, m.from.repair.progressAt, m.from.repair.partialUntil)
		patience := m.patience
		if m.graftPaused() {
			patience = min(patience, r.delay.at(r.now))
		}
		at = min(progress, m.since+graftPatienceMax) + patience
	}
	return max(at, r.queuedUntil(o), r.heldUntil(o))
}

// onDue grafts a link for o, unless the missing messages have begun to arrive.
func (r *repair) onDue(o *origin) {
	m := &o.repair
	m.due = never
	at := r.graftAt(o)
	if r.now < at {
		m.due = at
		return
	}
	l := r.nextToGraft(o)
	switch {
	case !r.offered(o):
		r.settle(o)
	case l == nil || planted.On(planted.NoGraft): // All neighbors lack the next message, and it is too early to skip it.
		r.arm(o, gapPatience)
	case r.now-m.since > r.cfg.Retain || r.outwaited(m.since) && l.view(o).repair.lack.upto <= o.Upto:
		l.view(o).has = o.Upto // Assume that the neighbor never had the messages that it announced.
		r.arm(o, 0)
	default:
		r.graft(l, o)
	}
}

// nextToGraft returns the link to graft for o, or nil. It prefers an eager link that offers o,
// because such a link withholds messages until it is grafted.
func (r *repair) nextToGraft(o *origin) *link {
	serves := func(l *link) bool { return r.offers(l, o) && r.believes(l, o) }
	if o.repair.graftPaused() && serves(o.repair.from) {
		return o.repair.from
	}
	if o.repair.from == nil {
		withholds := func(l *link) bool { return r.announce.mayWithhold(l) && serves(l) }
		if l := r.nextLink(r.link(o.repair.by), withholds); l != nil {
			return l
		}
	}
	return r.nextLink(o.repair.from, serves)
}

// graft sends GRAFT on l to request the missing messages of o. The request also covers each other
// origin that l offers, unless another link was grafted for that origin or the origin's messages
// are still arriving.
func (r *repair) graft(l *link, o *origin) {
	if o.repair.from == nil { // A retry on another link is no further evidence that the tree is slow.
		r.delay.onGraft(r.now)
	}
	r.announce.tellAll(l)
	now := r.when(r.now)
	var marks []wire.Mark
	for _, x := range r.behind {
		m := &x.repair
		graftedElsewhere := m.from != nil && m.from != l
		if x != o && (graftedElsewhere || !r.offers(l, x) || r.flows(x)) {
			continue
		}
		m.from = l
		m.dropped = false
		m.paused = false
		m.mayPause = false
		m.asked = l.after(x) + 1
		m.patience = min(max(graftPatience, 2*r.delay.at(r.now), 2*m.patience), graftPatienceMax)
		m.due = r.now + m.patience
		r.out.Events = append(r.out.Events, Event{Kind: Grafted, Start: now, End: now, Conn: l.conn, Origin: x.ID, From: x.Upto + 1, Seq: l.view(x).has})
		marks = append(marks, r.mark(l, &x.Origin, x.Upto))
	}
	r.sendMarks(l, wire.AppendGraft, marks)
	l.repair.grafted = true
	r.stats.Grafts++
}

// prune sends PRUNE on l, which asks the neighbor to send high-water marks instead of messages.
func (r *repair) prune(l *link) {
	r.stats.Prunes++
	l.repair.grafted = false
	r.send(l, wire.AppendPrune(nil))
}
