package scenario

import (
	"context"
	"fmt"
	"time"

	"hearsay/lab/quantity"
	"hearsay/lab/watch"
	"hearsay/peer/node"
)

const (
	// auditFor is how long the figures and the counters of real peers may take to agree. A peer counts a delivery before its
	// event reaches the lab: a millisecond earlier, or seconds on an overloaded machine. A true disagreement lasts.
	auditFor = 30 * time.Second
	// auditEvery is how soon the peers are asked again.
	auditEvery = 200 * time.Millisecond
)

// Counters are the sums of what the peers that ran at the end counted themselves.
type Counters struct {
	Peers     int    `json:"peers"`
	Published uint64 `json:"published"`
	Delivered uint64 `json:"delivered"`
	Lost      uint64 `json:"lost"`    // known to exist, and never received: what expired unheard of is not among them
	Dropped   uint64 `json:"dropped"` // received too late to be delivered
	Agree     bool   `json:"agree"`   // with the figures, peer by peer
}

// audit is the comparison of a run's figures with the peers' own counters.
type audit struct {
	statuses      []*node.Status
	counters      *Counters // nil if nothing was compared
	disagreements []string
	lacking       int // messages that the compared peers lack, in all
}

// checkTotal sees that the figures leave out nothing that the peers lack. They may count more: paused peers are not asked.
func (a *audit) checkTotal(d quantity.Deliveries) {
	if a.counters == nil || d.Undelivered() >= a.lacking {
		return
	}
	a.counters.Agree = false
	a.disagreements = append(a.disagreements, fmt.Sprintf("the peers lack %d messages, and the figures count %d", a.lacking, d.Undelivered()))
}

// audit compares the lab's count for each running peer with that peer's counters, until they agree or have had their time.
// It calls read with the model that it compared, so that the figures of the verdict are the ones that were checked.
func (r *run) audit(ctx context.Context, read func(*watch.Model)) audit {
	deadline := r.fleet.Now().Add(auditFor)
	for {
		var a audit
		byPeer := map[int]*node.Status{}
		for _, p := range r.fleet.Peers() {
			s, err := r.fleet.Status(context.WithoutCancel(ctx), p.Number)
			if err == nil { // compare reports a running peer that did not answer
				byPeer[p.Number] = s
				a.statuses = append(a.statuses, s)
			}
		}
		var balances []watch.Balance
		unknown := 0
		r.watch.Read(func(m *watch.Model) {
			read(m)
			balances = m.Balances()
			f := m.Figures()
			unknown = max(0, r.said-r.skipped-f.Published-f.Transient)
		})
		if r.foreign || ctx.Err() != nil || len(balances) == 0 {
			return a
		}
		a.counters, a.disagreements = compare(balances, byPeer, unknown)
		for _, b := range balances {
			a.lacking += b.Lacking
		}
		if a.counters.Agree || r.virtual || r.fleet.Now().After(deadline) {
			return a
		}
		_ = r.fleet.Sleep(ctx, auditEvery) // an interruption ends the next round
	}
}

// compare returns the sums of the peers' counters, and where they contradict the lab. Unknown is how many messages were
// handed to peers that never told of them: a peer that is killed may have published one.
//
// What a peer published and delivered must be equal on both sides, which also proves how many messages it lacks. It cannot
// have lost more than that. It may count fewer, since it cannot know of every message, but it must count those that it skipped.
func compare(balances []watch.Balance, statuses map[int]*node.Status, unknown int) (*Counters, []string) {
	sum := &Counters{}
	var disagreements []string
	for _, b := range balances {
		s := statuses[b.Peer]
		if s == nil {
			disagreements = append(disagreements, fmt.Sprintf("peer-%d runs and does not report its counters", b.Peer))
			continue
		}
		own := &s.Messages
		disagree := func(what string, peer uint64, lab int) {
			disagreements = append(disagreements, fmt.Sprintf("peer-%d counts %d %s, the lab %d", b.Peer, peer, what, lab))
		}
		if own.Published != uint64(b.Published) {
			disagree("published", own.Published, b.Published)
		}
		// An unexpected delivery has its own figure. The peer may have counted it, if it took an old message for a new one.
		if own.Delivered < uint64(b.Delivered) || own.Delivered > uint64(b.Delivered+b.Unexpected+b.Unseen) {
			disagree("delivered", own.Delivered, b.Delivered)
		}
		if own.Lost > uint64(b.Lacking+b.Excused+unknown) {
			disagree("lost or expired", own.Lost, b.Lacking)
		}
		// Other drops are of copies that come again.
		dropped := own.Dropped["expired"] + own.Dropped["late"]
		// A message from the moment of the peer's start can count as history.
		if own.Lost+dropped+own.History < uint64(b.Skipped) {
			disagree("lost or expired", own.Lost+dropped, b.Lacking)
		}
		sum.Peers++
		sum.Dropped += dropped
		sum.Published += own.Published
		sum.Delivered += own.Delivered
		sum.Lost += own.Lost
	}
	sum.Agree = len(disagreements) == 0
	return sum, disagreements
}
