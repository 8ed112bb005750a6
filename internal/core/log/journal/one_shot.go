package journal

import "hearsay/internal/core/wire"

// OneShotShare returns how many entries of a table of origins one-shot senders can always use. Beyond
// that, they are evicted before any machine. Without a share, a table that is full of machines would
// evict each sender for the next one, before any reader has its message.
func OneShotShare(room int) int { return room / 8 }

// splitExcess divides saved origins into those that fit into a table with room entries, and the
// others. All three lists are sorted by the time of the last message, oldest first.
func splitExcess[T foundOrigin](all []T, room int) (kept, excess []T) {
	oneShots := 0
	for _, o := range all {
		if o.originID().IsOneShot() {
			oneShots++
		}
	}
	extra := max(len(all)-room, 0)
	extraOneShots := min(extra, max(oneShots-OneShotShare(room), 0))
	extra -= extraOneShots
	for _, o := range all {
		switch {
		case extraOneShots > 0 && o.originID().IsOneShot():
			extraOneShots--
			excess = append(excess, o)
		case extra > 0:
			extra--
			excess = append(excess, o)
		default:
			kept = append(kept, o)
		}
	}
	return kept, excess
}

// foundOrigin is an origin that Restore has found on disk.
type foundOrigin interface{ originID() wire.Origin }

func (o *Origin) originID() wire.Origin     { return o.ID }
func (run *savedRun) originID() wire.Origin { return run.id }
