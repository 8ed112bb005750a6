package base

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"hearsay/lab/internal/fleet"
)

// Host is an Engine that can include visitors in a network partition. A visitor is a peer that has joined the mesh but
// that the lab did not start.
type Host interface {
	// Sides decides on which side of the partition n each visitor is. In the result, beside[v] = p means that visitor v
	// must be on the same side as peer p. Sides returns an error if it cannot partition some visitor as n requires. It
	// changes no traffic: the fleet applies the result afterward by calling Obey.
	Sides(ctx context.Context, n fleet.Network, visitors []Visitor) (beside map[int]int, err error)
}

// surveyWithin is how long peers may take to report their links during a partition. For a slower peer, its previous report is
// used.
const surveyWithin = time.Second

// sides asks the peers for their links, and then lets the engine assign the visitors to sides of the partitioned network n.
func (b *Fleet[R]) sides(ctx context.Context, n fleet.Network, within time.Duration) (beside map[int]int, err error) {
	host, ok := b.engine.(Host)
	if !ok {
		return nil, nil
	}
	b.survey(ctx, within)
	visitors, unseated := b.visitors(true)
	if len(unseated) > 0 {
		return nil, fleet.Cannot("%s would connect the sides of the partition: the lab can partition at most %d nodes that it did not start, so stop some of them", unseated[0], fleet.MaxVisitors)
	}
	n.Beside = nil
	return host.Sides(ctx, n, slices.DeleteFunc(visitors, func(v Visitor) bool { return !v.Alive }))
}

func (b *Fleet[R]) survey(ctx context.Context, within time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, within)
	defer cancel()
	peers := b.Peers()
	_ = Each(peers, len(peers), func(p fleet.Peer) error { // the check of the partition reports unresponsive peers
		_, err := b.Status(ctx, p.Number)
		return err
	})
}

// Recut extends the current partition to visitors (peers that the lab did not start) that have joined since it began.
// The caller must hold the mutex b.Doing, and must then call b.Obey to apply the result.
func (b *Fleet[R]) Recut(ctx context.Context) error {
	beside, err := b.sides(ctx, b.Network, surveyWithin)
	if err != nil {
		return fmt.Errorf("the partition is not effective: %w", err)
	}
	if !maps.Equal(beside, b.Network.Beside) {
		n := b.Network
		n.Beside = beside
		b.setNetwork(n)
	}
	return nil
}

// setNetwork sets b.Network and the roster's copy of it. The caller must hold the mutex b.Doing.
func (b *Fleet[R]) setNetwork(n fleet.Network) {
	b.Network = n
	b.Mu.Lock()
	defer b.Mu.Unlock()
	b.roster.network = n
}
