package scenario

import (
	"context"
	"fmt"
	"time"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/watch"
	"hearsay/peer/node"
)

const (
	// auditFor is how long the lab waits for its own counts to match the counters of real peers. A peer counts a delivery
	// before the event reaches the lab: a millisecond earlier, or seconds on an overloaded host. A real mismatch persists.
	auditFor = 30 * time.Second
	// auditEvery is the interval between requests for the peers' counters.
	auditEvery = 200 * time.Millisecond
)

// Counters holds the sums of the peers' own counters, over the peers that were running at the end.
type Counters struct {
	Peers     int    `json:"peers"`
	Published uint64 `json:"published"`
	Delivered uint64 `json:"delivered"`
	Lost      uint64 `json:"lost"`    // known to exist but never received; excludes messages that expired unnoticed
	Dropped   uint64 `json:"dropped"` // received too late to be delivered
	Agree     bool   `json:"agree"`   // each peer's counters match the lab's figures
}

// audit is the comparison of a run's figures with the peers' own counters.
type audit struct {
	statuses      []*node.Status
	counters      *Counters // nil if nothing was compared
	disagreements []string
	lacking       int // the total number of messages that the compared peers lack
}

// checkTotal checks that the lab's figures include every message that the peers lack. The figures may be higher, because
// paused peers are not queried.
func (a *audit) checkTotal(d quantity.Deliveries) {
	if a.counters == nil || d.Undelivered() >= a.lacking {
		return
	}
	a.counters.Agree = false
	a.disagreements = append(a.disagreements, fmt.Sprintf("the peers lack %d messages, and the figures count %d", a.lacking, d.Undelivered()))
}

// audit compares the lab's counts for each running peer with that peer's counters, until they match or auditFor passes. It
// calls read with the model that it compared, so that the verdict uses the figures that were checked.
func (r *run) audit(ctx context.Context, read func(*watch.Model)) audit {
	deadline := r.fleet.Now().Add(auditFor)
	for {
		var a audit
		byPeer := map[int]*node.Status{}
		for _, p := range r.fleet.Peers() {
			s, err := r.fleet.Status(context.WithoutCancel(ctx), p.Number)
			if err == nil { // A peer that does not answer is left out here, and compare reports it as a mismatch.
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

// compare returns the sums of the peers' counters, and their mismatches with the lab's counts. The argument unknown is
// the number of messages given to peers that never reported them. A killed peer may have published such a message.
//
// The published and delivered counts must match, which also proves how many messages a peer lacks. The peer's count of
// lost messages cannot be higher than that. It may be lower, because a peer cannot know of every message, but it must
// include the messages that the peer skipped.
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
		// The lab counts deliveries that it did not expect separately, in b.Unexpected. The peer may include them in
		// its own count, for example if it mistook a message from before its start for a new one.
		if own.Delivered < uint64(b.Delivered) || own.Delivered > uint64(b.Delivered+b.Unexpected+b.Unseen) {
			disagree("delivered", own.Delivered, b.Delivered)
		}
		if own.Lost > uint64(b.Lacking+b.Excused+unknown) {
			disagree("lost or expired", own.Lost, b.Lacking)
		}
		// Messages dropped for other reasons are duplicates, not losses.
		dropped := own.Dropped["expired"] + own.Dropped["late"]
		// A peer may count a message published just as it started under History instead of Lost.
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
