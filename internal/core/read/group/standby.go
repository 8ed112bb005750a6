package group

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/read/readers"
	"hearsay/internal/core/send/outbox"
)

// A shard stops before messages that its peer's log lacks, and its position stays there. The peer
// then asks the other members' peers for their waiting jobs (inquiry.go). While one of them has a
// job that this log lacks, all members at this peer stand by. Otherwise they report the loss and
// continue. They also continue before the wait costs a job that this peer has (held.go).

const (
	// standByLimit is how long members stand by in total while no other member works. It allows for
	// a restart or a deploy of the other member's program.
	standByLimit = 10 * time.Minute
	// answerWithin is how long a peer waits for an offer, or for the return of one that has
	// disappeared. Peers answer within milliseconds, unless they are off or of an earlier release.
	answerWithin = 5 * time.Second
	// searchWithin is how long it waits for a peer that is reading its log. A slow disk needs about
	// that long for a full log.
	searchWithin = time.Minute
	// skipFor is how long members skip missing messages without a new inquiry, after one has failed.
	// A member that is slower than the publishers would otherwise stop at each eviction.
	skipFor = time.Minute
)

// withheld is a loss that a shard's cursor has found, and that the group may still avoid. The zero
// value means none.
type withheld struct {
	since   time.Time // when the loss was found, or last reported
	lost    readers.Losses
	cause   journal.GapCause
	reached bool // the shard has delivered all messages that precede the loss
}

func (w *withheld) exists() bool { return !w.since.IsZero() }

// standby is the state of this peer's inquiry for a group.
type standby struct {
	inquiry inquiry // the open inquiry; its ID is empty if there is none
	awaited string  // the name of the peer for whose member this peer's members stand by, or empty
	waited  time.Duration

	checkedBytes uint64 // bytesAdded when the inquiry was opened, or outgrowsQueues last checked

	askedAt    time.Time
	renewedAt  time.Time
	reviewedAt time.Time
	reviewBy   time.Time // when the next review is due
	offeredAt  time.Time // when an offer last had a job that this peer lacks
	stale      bool      // an offer or the held jobs have changed since reviewedAt

	skipsUntil    time.Time // see skipFor
	awaitedInVain []string  // the peers whose members have not returned within standByLimit
}

// noteLoss reports a loss of the shard's cursor, or withholds it if another peer may have the messages.
func (s *shard) noteLoss(lost readers.Losses, cause journal.GapCause) {
	g, w := s.group, &s.withheld
	isGone := lost.Missed > 0 || lost.Gaps > 0 && (lost.Proven > 0 || cause == journal.GapGone)
	if isGone && !w.exists() {
		now := g.peer.cfg.Log.Now()
		if !now.Before(g.standby.skipsUntil) && len(g.memberPeers()) > 0 {
			w.since = now
		}
	}
	if !w.exists() {
		s.holder.noteLoss(lost, cause)
		return
	}
	s.holder.noteLoss(readers.Losses{Transient: lost.Transient}, cause)
	w.lost.Missed += lost.Missed
	w.lost.Gaps += lost.Gaps
	w.lost.Proven += lost.Proven
	w.cause = cause
}

// stopsAt reports whether the shard must stop before its next message, which is nil if it has none.
func (s *shard) stopsAt(next *journal.Message) bool {
	w := &s.withheld
	followsLoss := next == nil || !next.Transient && (next.Missed > 0 || next.Gap)
	if !w.exists() || !followsLoss {
		return false
	}
	if !w.reached {
		w.reached = true
		s.group.peer.wakeAt(s.group.peer.cfg.Log.Now())
	}
	return true
}

// reportOverdueLoss reports a withheld loss if the holder is stuck at an earlier job. The operator
// would otherwise never learn of it.
func (s *shard) reportOverdueLoss(now time.Time) {
	w := &s.withheld
	if w.exists() && s.group.standby.inquiry.ID == "" && s.group.peer.passed(now, w.since.Add(standByLimit)) {
		s.holder.noteLoss(w.lost, w.cause)
		w.lost = readers.Losses{}
		w.since = now
	}
}

// stoppedShards returns the shards that withhold a loss, and whether they have finished all jobs before it.
func (g *group) stoppedShards() (list []*shard, finished bool) {
	finished = true
	for _, s := range g.shards {
		if s != nil && s.withheld.exists() && !s.yielding {
			list = append(list, s)
			finished = finished && s.withheld.reached && len(s.pending) == 0
		}
	}
	return list, finished
}

// tendStandby opens, reviews and closes the peer's inquiry.
func (g *group) tendStandby(now time.Time) {
	b := &g.standby
	stopped, finished := g.stoppedShards()
	switch {
	case b.inquiry.ID == "":
		if len(stopped) > 0 && finished {
			g.ask(now, stopped)
		}
	case b.awaited == "" && len(stopped) == 0: // Another member has got the shards.
		g.closeInquiry(now)
	case g.outgrowsQueues(now):
		g.skipLoss(now, false)
	case b.stale || g.peer.passed(now, b.reviewBy):
		g.review(now)
	}
}

// ask opens an inquiry. It saves the positions first, so that no peer offers a job that is done.
func (g *group) ask(now time.Time, stopped []*shard) {
	b, cfg := &g.standby, &g.peer.cfg
	for _, s := range stopped {
		if s.saving.progressed && errors.Is(s.save(now, false), outbox.ErrBusy) {
			return
		}
	}
	earlier, _ := readInquiry(cfg.Log, inquiryTopic(g.key, cfg.Self.ID()))
	g.peer.inquiries++
	b.inquiry = inquiry{
		ID: fmt.Sprintf("%s-%d", cfg.Self, g.peer.inquiries), Group: g.name, Filters: stopped[0].holder.options.Topics,
		Job: earlier.Job,
	}
	b.waited = time.Duration(earlier.WaitedMS) * time.Millisecond
	b.checkedBytes = bytesAdded(cfg.Log)
	b.askedAt = now
	b.renewedAt = time.Time{}
	b.offeredAt = time.Time{}
	g.review(now)
}

// review decides from the offers whether the members stand by.
func (g *group) review(now time.Time) {
	b := &g.standby
	otherWorks := slices.ContainsFunc(g.active, func(t token) bool { return t.run != g.peer.cfg.Self && t.Awaits == "" })
	if b.awaited != "" && !otherWorks {
		b.waited += now.Sub(b.reviewedAt)
	}
	b.reviewedAt = now
	b.reviewBy = now.Add(reviewEvery)
	b.stale = false
	peers := g.memberPeers()
	offers := g.offers()
	useful := slices.DeleteFunc(slices.Clone(offers), func(o offer) bool { return !g.isUseful(&o) })
	if len(useful) > 0 {
		b.noteOffers(now, useful)
	}
	switch {
	case len(useful) > 0 && !otherWorks && b.waited >= standByLimit:
		for _, o := range useful {
			b.awaitedInVain = append(b.awaitedInVain[max(0, len(b.awaitedInVain)+1-maxMemberPeers):], o.peer)
		}
		g.skipLoss(now, otherWorks)
	case g.risksHeldJob(now):
		g.skipLoss(now, false)
	case len(useful) > 0 || b.expectsOffer(now, peers, offers):
		if !slices.Equal(peers, b.inquiry.Peers) || now.Sub(b.renewedAt) >= renewEvery {
			g.publishInquiry(now, peers)
		}
		g.peer.wakeAt(b.reviewBy)
	default:
		g.skipLoss(now, otherWorks && b.awaited != "")
	}
}

// offers returns the answers to the open inquiry.
func (g *group) offers() (list []offer) {
	topic := inquiryTopic(g.key, g.peer.cfg.Self.ID())
	for _, t := range g.peer.cfg.Presence.Tokens() {
		o := offer{peer: t.PeerName}
		if t.Name == topic && json.Unmarshal(t.Data, &o) == nil && o.Inquiry == g.standby.inquiry.ID {
			list = append(list, o)
		}
	}
	return list
}

// isUseful reports whether an offer is a reason to stand by.
func (g *group) isUseful(o *offer) bool {
	lacks := func(j job) bool { return !j.isIn(g.peer.cfg.Log) }
	return slices.ContainsFunc(o.Jobs[:min(len(o.Jobs), maxOffered)], lacks) && !g.mustBreakCycle(o.peer)
}

// mustBreakCycle reports whether the members at the named peer stand by for this one, directly or
// through others. Each of these logs then lacks a job. The peer with the lowest ID continues.
func (g *group) mustBreakCycle(name string) bool {
	cfg := &g.peer.cfg
	for range g.admitted {
		i := slices.IndexFunc(g.admitted, func(t token) bool { return t.peer == name && t.run != cfg.Self && t.Awaits != "" })
		if i < 0 || g.admitted[i].run < cfg.Self {
			return false
		}
		name = g.admitted[i].Awaits
		if name == cfg.Name {
			return true
		}
	}
	return false
}

// noteOffers makes the members stand by for the given offers.
func (b *standby) noteOffers(now time.Time, useful []offer) {
	isSameWait := slices.ContainsFunc(useful, func(o offer) bool { return slices.Contains(o.Jobs, b.inquiry.Job) })
	if b.awaited == "" && !isSameWait {
		b.waited = 0
	}
	first := &useful[0]
	for i := range useful {
		if useful[i].peer < first.peer {
			first = &useful[i]
		}
	}
	b.awaited = first.peer
	b.inquiry.Job = first.Jobs[0]
	b.offeredAt = now
}

// expectsOffer reports whether one of the peers may yet offer a job.
func (b *standby) expectsOffer(now time.Time, peers []string, offers []offer) bool {
	for _, name := range peers {
		i := slices.IndexFunc(offers, func(o offer) bool { return o.peer == name })
		since := b.askedAt
		if name == b.awaited {
			since = b.offeredAt
		}
		if i < 0 && now.Sub(since) < answerWithin || i >= 0 && offers[i].Searching && now.Sub(since) < searchWithin {
			return true
		}
	}
	return false
}

// skipLoss ends the inquiry, and lets the members continue after the missing messages. If another
// member has taken over, it may have done those jobs, so a later loss gets a new inquiry.
func (g *group) skipLoss(now time.Time, takenOver bool) {
	if !takenOver {
		g.standby.skipsUntil = now.Add(skipFor)
	}
	stopped, _ := g.stoppedShards()
	for _, s := range stopped {
		s.holder.noteLoss(s.withheld.lost, s.withheld.cause)
		s.withheld = withheld{}
		if g.standby.awaited != "" {
			s.transients.staleBefore = now.Add(-handoverReach)
		}
	}
	g.closeInquiry(now)
}

func (g *group) publishInquiry(now time.Time, peers []string) {
	b, cfg := &g.standby, &g.peer.cfg
	q := b.inquiry
	q.Peers = peers
	q.WaitedMS = b.waited.Milliseconds()
	text, _ := json.Marshal(q) // strings and numbers cannot fail
	post := outbox.Post{Topic: inquiryTopic(g.key, cfg.Self.ID()), Text: text, Transient: true, TTL: max(cfg.Retain, standByLimit)}
	if g.set(now, post) == nil { // After a failure, the next review tries again.
		b.inquiry = q
		b.renewedAt = now
	}
}

func (g *group) closeInquiry(now time.Time) {
	b := &g.standby
	post := outbox.Post{Topic: inquiryTopic(g.key, g.peer.cfg.Self.ID()), Transient: true}
	_ = g.set(now, post) // After a failure, the inquiry ends by its age.
	b.inquiry = inquiry{}
	b.awaited = ""
}

// leaveInquiry runs after the last member at this peer is gone. It keeps only the time that was
// waited, for the next member.
func (g *group) leaveInquiry(now time.Time) {
	switch b := &g.standby; {
	case b.inquiry.ID == "":
	case b.waited > 0:
		g.publishInquiry(now, nil)
	default:
		g.closeInquiry(now)
	}
}
