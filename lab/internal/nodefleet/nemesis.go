package nodefleet

import (
	"context"

	"hearsay/lab/fleet"
	"hearsay/lab/internal/maelstrom"
	"hearsay/lab/internal/oplog"
)

// Nemesis runs one round of a fault that aims at the nodes' leader, and restarts the nodes that the round asks for. It
// returns early if a node has violated Maelstrom's protocol.
func (f *Fleet) Nemesis(ctx context.Context, fault maelstrom.NemesisFault) (err error) {
	f.locked(func() { err = f.cluster.StartNemesis(fault) })
	defer f.locked(f.cluster.StopNemesis)
	for err == nil {
		restart := 0
		err = f.until(ctx, func() bool {
			var active bool
			active, restart = f.cluster.Nemesis()
			return !active || restart != 0 || f.cluster.Broken()
		})
		if restart == 0 {
			break
		}
		if err = f.Do(ctx, fleet.Of(fleet.Kill, restart)); err == nil {
			err = f.Do(ctx, fleet.Of(fleet.Start, restart))
		}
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
