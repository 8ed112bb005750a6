package nodefleet

import (
	"context"

	"hearsay/lab/fleet"
	"hearsay/lab/internal/maelstrom"
	"hearsay/lab/internal/oplog"
)

// Nemesis runs one round of a fault that aims at the nodes' leader, and kills and starts nodes as the round asks. It
// returns early if a node has violated Maelstrom's protocol.
func (f *Fleet) Nemesis(ctx context.Context, fault maelstrom.NemesisFault) (err error) {
	f.locked(func() { err = f.cluster.StartNemesis(fault) })
	defer f.locked(f.cluster.StopNemesis)
	for err == nil {
		var order *fleet.Fault
		err = f.until(ctx, func() bool {
			var active bool
			active, order = f.cluster.Nemesis()
			return !active || order != nil || f.cluster.Broken()
		})
		if order == nil {
			break
		}
		err = f.Do(ctx, *order)
	}
	return err
}

// Aim replaces the word maelstrom.Busiest in an order by the name of that node.
func (f *Fleet) Aim(o fleet.Order) fleet.Order {
	f.lock()
	defer f.unlock()
	return f.cluster.Aim(o)
}

// Log returns the operations and the faults so far.
func (f *Fleet) Log() oplog.Log {
	f.lock()
	defer f.unlock()
	return f.cluster.Log()
}
