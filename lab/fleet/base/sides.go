package base

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"hearsay/lab/fleet"
)

// Host is an Engine that can put visitors on a side of a network partition.
type Host interface {
	// Sides returns the value for Network.Beside: it maps each visitor that must share a side with another peer to that peer.
	// The error names a visitor that cannot be partitioned as n requires. The fleet calls Obey afterward.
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
		return nil, fleet.Cannot("%s would join the sides: the lab cuts at most %d nodes that it did not start; end some", unseated[0], fleet.MaxVisitors)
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

// Recut assigns sides to the visitors that have joined during a partition. The caller must hold Doing, and must then call
// Obey.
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

// setNetwork changes Network. The caller holds Doing.
func (b *Fleet[R]) setNetwork(n fleet.Network) {
	b.Network = n
	b.Mu.Lock()
	defer b.Mu.Unlock()
	b.roster.network = n
}
