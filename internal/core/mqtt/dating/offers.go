package dating

import (
	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/crossing"
)

// MaxOffers is how many topics Offers remembers at least: all values and deletions that one table can hold. After twice that number,
// it forgets the older half. An outdated value on a forgotten topic stays until the bridge connects again.
const MaxOffers = values.MaxValues + values.MaxDeletions

// An outdated value is reported only after it has survived several calls of Outdated. Cheaper repairs than a full resync of
// the bridge's values may fix it first.
const (
	// restoreTicks leaves time to set a [Displaced] write again.
	restoreTicks = 4
	// backlogTicks applies if this peer set the outdated value itself. A resync can overtake the end of a backlog, and the
	// rest of that backlog then usually delivers the newer value.
	backlogTicks = 30
)

// Offers remembers the latest version of each value that bridges have brought to this peer from other sites. With that it finds
// outdated values that enter the table later.
//
// A bridge gives a value a new local version when the value arrives. So an outdated value can win, if another peer of this site was
// paused or partitioned while it held that value. Usually the newer value is then [Displaced], and is set again. Offers finds the
// other cases: the older write names no [Writer], the newer one was a deletion that the table did not store, or too many were
// displaced. The writing site still has the right value, and a new comparison brings it.
//
// A Connection identifies the connection of a bridge. The zero value is ready.
type Offers[Connection any] struct {
	// The keys are hashes of topics, and the offers hold no texts, so each topic takes about 100 bytes.
	recent, older map[uint64]offer[Connection]

	suspects  []suspect // The values that were outdated when they entered the table, and are not reported yet.
	revision  uint64    // Outdated has examined the table up to this revision.
	forgotten int       // This many topics were dropped at MaxOffers since the last call of TakeForgotten.
}

type offer[Connection any] struct {
	site     uint64 // The hash of the writing site's name.
	id       uint64 // The hash of the message's ID at that site.
	version  uint64 // The version at that site.
	revision uint64 // The revision of the local table when the value was offered.
	from     Connection
}

type suspect struct {
	value     *values.Value
	ticksLeft int
}

// Outdated identifies a value in the table that is older than a value received from the connection From.
type Outdated[Connection any] struct {
	Topic string
	From  Connection
}

// Note records a value or a deletion before it enters the table. Call it also if the table does not need that value.
func (o *Offers[Connection]) Note(table *values.Table, topic string, trail *crossing.Trail, from Connection) {
	if o.recent == nil {
		o.recent = map[uint64]offer[Connection]{}
		o.revision = table.Revision()
	}
	key := Hash(topic)
	next := offer[Connection]{site: Hash(trail.Sites[0]), id: Hash(trail.ID), version: trail.Version, revision: table.Revision(), from: from}
	previous, known := o.find(key)
	if known && previous.site == next.site && previous.version > next.version {
		// A bridge repeats older changes after a failover.
		next = previous
		next.from = from
	}
	_, isRecent := o.recent[key]
	if !isRecent && len(o.recent) == MaxOffers {
		o.forgotten += len(o.older)
		o.older = o.recent
		o.recent = map[uint64]offer[Connection]{}
	}
	o.recent[key] = next
	delete(o.older, key)
}

func (o *Offers[Connection]) find(key uint64) (offer[Connection], bool) {
	found, ok := o.recent[key]
	if !ok {
		found, ok = o.older[key]
	}
	return found, ok
}

// Outdated returns each outdated value of the table once. Call it about once a second.
func (o *Offers[Connection]) Outdated(table *values.Table) (list []Outdated[Connection]) {
	if o.recent == nil {
		return nil
	}
	for _, v := range table.Since(o.revision) {
		_, outdated := o.laterOffer(v)
		switch {
		case outdated && v.Own:
			o.suspects = append(o.suspects, suspect{v, backlogTicks})
		case outdated:
			o.suspects = append(o.suspects, suspect{v, restoreTicks})
		}
	}
	o.revision = table.Revision()
	var waiting []suspect
	for _, s := range o.suspects {
		later, outdated := o.laterOffer(s.value)
		switch {
		case outdated && s.ticksLeft > 0:
			waiting = append(waiting, suspect{s.value, s.ticksLeft - 1})
		case outdated:
			list = append(list, Outdated[Connection]{s.value.Topic, later.from})
		}
	}
	o.suspects = waiting
	return list
}

// laterOffer returns the offer that makes a value outdated, and whether there is one. A replaced value has no headers, and so has none.
func (o *Offers[Connection]) laterOffer(v *values.Value) (offer[Connection], bool) {
	trail, crossed := crossing.In(v.Headers)
	if !crossed {
		return offer[Connection]{}, false
	}
	latest, known := o.find(Hash(v.Topic))
	// If the value predates the offer, the table has refused the offer. A resync would not change that.
	return latest, known && v.Revision > latest.revision && latest.follows(&trail)
}

// follows reports whether the offer may be a later write than the one with the trail. If two writes of a site have the same version,
// it leaves the decision to the comparison.
func (o *offer[Connection]) follows(trail *crossing.Trail) bool {
	if o.site != Hash(trail.Sites[0]) {
		return false
	}
	return o.version > trail.Version || o.version == trail.Version && o.id != Hash(trail.ID)
}

// TakeForgotten returns how many topics were forgotten since the last call.
func (o *Offers[Connection]) TakeForgotten() int {
	count := o.forgotten
	o.forgotten = 0
	return count
}
