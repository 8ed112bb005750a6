package dating

import (
	"hearsay/internal/core/kv/values"
	"hearsay/internal/core/log/crossing"
)

// MaxOffers is the number of topics that Offers is sure to remember.
// It equals the capacity of the table of retained messages, including deletions. At twice that number, Offers forgets the older half.
// An outdated value on a forgotten topic goes unnoticed until the bridge connects again.
const MaxOffers = values.MaxValues + values.MaxDeletions

// These constants say how many calls of Outdated must find a value outdated before it is reported.
// A report makes the bridge resend all retained messages, so cheaper repairs get time to work first.
const (
	// restoreTicks applies if another peer set the outdated value.
	// It leaves time to publish the overwritten newer value again; see [Displaced].
	restoreTicks = 4
	// backlogTicks applies if this peer set the outdated value itself.
	// That happens when a bridge sends current values before it has sent all its queued older changes.
	// The rest of that queue usually delivers the newer value again.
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

	suspects  []suspect // the values that were outdated when they entered the table, and are not reported yet
	revision  uint64    // Outdated has examined the table up to this revision.
	forgotten int       // the number of topics dropped at MaxOffers since the last call of TakeForgotten
}

type offer[Connection any] struct {
	site     uint64 // The hash of the writing site's name.
	id       uint64 // The hash of the message's ID at that site.
	version  uint64 // The version at that site.
	revision uint64 // the revision of the local table when the bridge delivered the value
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

// Note records the version of a retained message or a deletion that has arrived over a bridge.
// Call it before storing the message in the table, and even if the table will reject the message.
func (o *Offers[Connection]) Note(table *values.Table, topic string, trail *crossing.Trail, from Connection) {
	if o.recent == nil {
		o.recent = map[uint64]offer[Connection]{}
		o.revision = table.Revision()
	}
	key := Hash(topic)
	next := offer[Connection]{site: Hash(trail.Sites[0]), id: Hash(trail.ID), version: trail.Version, revision: table.Revision(), from: from}
	previous, known := o.find(key)
	if known && previous.site == next.site && previous.version > next.version {
		// Keep the newer version. After a failover, a bridge resends older changes.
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

// Outdated returns the values in the table that are older than a version which a bridge has delivered.
// It returns each such value only once. Call it about once a second.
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

// laterOffer returns the latest version that a bridge has delivered for the topic of v, and whether that makes v outdated.
// It returns false if v has already been replaced in the table, because a replaced value has no headers.
func (o *Offers[Connection]) laterOffer(v *values.Value) (offer[Connection], bool) {
	trail, crossed := crossing.In(v.Headers)
	if !crossed {
		return offer[Connection]{}, false
	}
	latest, known := o.find(Hash(v.Topic))
	// If v was in the table before the bridge delivered its version, the table has rejected that version in favor of v.
	// Sending it again would change nothing, so v does not count as outdated.
	return latest, known && v.Revision > latest.revision && latest.follows(&trail)
}

// follows reports whether o may be a later write than the message that carries trail.
// Writes of different sites have no order, so it returns false for those.
// For two different writes with the same version it returns true, so that the bridge resends the right one.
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
