package outbox

import (
	"hash/maphash"
	"slices"
	"sort"
	"strings"
	"time"

	"hearsay/internal/core/planted"
	"hearsay/internal/core/segment"
	"hearsay/internal/core/wire"
)

const (
	// maxKeys is how many idempotency keys are remembered. At the limit the oldest is forgotten.
	maxKeys = 4096
	// MaxBulkKeys is how many keys from imports are remembered, in addition to maxKeys. With a separate limit, an import cannot
	// evict other senders' keys, and a peer that gets no imports needs no memory for them.
	MaxBulkKeys = 1 << 17
	// bulkPrefix is the prefix with which a key from an import is stored.
	bulkPrefix = "\x00bulk:"
)

// KeyLimits returns how many keys of ordinary senders, and how many keys from imports, are remembered.
func KeyLimits() [2]int { return [2]int{maxKeys, MaxBulkKeys} }

// Keys remembers which message was accepted under each idempotency key, so that a retry does not create a duplicate.
type Keys struct {
	messages map[string]*keyed
	order    []string             // the keys of ordinary senders, oldest first
	bulk     []string             // the keys from imports, oldest first
	bridges  map[string]*[]string // the keys of each bridge, oldest first
	seed     maphash.Seed

	forgotten uint64 // how many keys from imports were evicted in this run
}

// Fingerprint is the same for two messages if they have the same topic, headers and text, and both or neither set a value.
type Fingerprint uint64

// keyed is a message that was accepted under a key.
type keyed struct {
	id          ID
	parent      wire.Context
	fingerprint Fingerprint
	restored    *restored // nil unless the message is from an earlier run and this run has not saved it again
}

// restored holds the parts of a saved record that a retry does not supply.
type restored struct {
	name, key, head   string
	published, before int64 // in Unix nanoseconds
	held              time.Duration
	local             bool
}

// Retry is the result of looking up a known key.
type Retry struct {
	ID     ID           // the ID of the message that was first accepted under the key
	Parent wire.Context // the publisher's span of the message ID

	// Conflict is true if the key was used for a different message.
	Conflict bool
	// Resave is a record from an earlier run that must be saved again, or nil. The caller must pass it to [Acks.Add], and then
	// its ID to [Queue.Adopt]. That the record was readable at startup does not prove that it is on disk: after a failed sync,
	// it may exist only in the page cache.
	Resave *segment.Record
}

// NewKeys returns an empty table, whose fingerprints depend on seed.
func NewKeys(seed maphash.Seed) Keys {
	return Keys{messages: map[string]*keyed{}, bridges: map[string]*[]string{}, seed: seed}
}

// Fingerprint hashes a message. For a retained value it ignores the version number, because a retry would get a different
// one. It ignores the trace context headers, because a retry may belong to another trace.
func (k *Keys) Fingerprint(head *wire.Head, text []byte) Fingerprint {
	same := wire.Head{Topic: head.Topic, Headers: head.Headers, Version: min(head.Version, 1)}
	if slices.ContainsFunc(head.Headers, isTraceState) {
		same.Headers = slices.DeleteFunc(slices.Clone(head.Headers), isTraceState)
	}
	return Fingerprint(maphash.Bytes(k.seed, append(wire.AppendHead(nil, &same), text...)))
}

func isTraceState(h wire.Header) bool { return h.Key == "tracestate" || h.Key == "baggage" }

// Retry looks up a key. fingerprint and text describe the message that is now being sent with that key.
func (k *Keys) Retry(key string, fingerprint Fingerprint, text []byte) (retry Retry, known bool) {
	m, known := k.messages[key]
	if !known {
		return Retry{}, false
	}
	retry = Retry{ID: m.id, Parent: m.parent, Conflict: m.fingerprint != fingerprint && !isBridgeKey(key)}
	if m.restored != nil && !retry.Conflict {
		r := m.restored
		retry.Resave = &segment.Record{
			Origin: m.id.Origin, Name: r.name, Seq: m.id.Seq, Published: time.Unix(0, r.published), Before: time.Unix(0, r.before),
			Context: m.parent, Key: r.key, Body: append([]byte(r.head), text...), Local: r.local, Late: r.held > 0, Held: r.held,
		}
		m.restored = nil
	}
	return retry, true
}

// Remember records that a message was accepted under a new key. stored is the key in its stored form, including any prefix.
func (k *Keys) Remember(stored string, fingerprint Fingerprint, id ID, parent wire.Context) {
	key, order, limit := k.place(stored)
	k.messages[key] = &keyed{id: id, parent: parent, fingerprint: fingerprint}
	*order = append(*order, key)
	if len(k.bulk) > MaxBulkKeys {
		k.forgotten++
	}
	k.trim(order, limit)
}

// place converts a stored key to the sender's key. It also returns the list that the key belongs in, and that list's limit.
func (k *Keys) place(stored string) (key string, order *[]string, limit int) {
	key, bulk := strings.CutPrefix(stored, bulkPrefix)
	switch {
	case !bulk:
		return key, &k.order, maxKeys
	case !isBridgeKey(key):
		return key, &k.bulk, MaxBulkKeys
	}
	order, limit = k.bridgeOrder(key)
	return key, order, limit
}

// Restore remembers the key of a record that an earlier run has saved. Call it before any other method. The records need not be
// in order of age, because a nearly full data folder copies old records after newer ones.
func (k *Keys) Restore(r *segment.Record) {
	if planted.On(planted.ForgetKeys) {
		return
	}
	key, order, limit := k.place(r.Key)
	published := r.Published.UnixNano()
	isNewer := func(key string) bool { return k.messages[key].restored.published > published }
	if m, known := k.messages[key]; known {
		if isNewer(key) || m.id == (ID{r.Origin, r.Seq}) {
			return
		}
		_, former, _ := k.place(m.restored.key)
		*former = slices.DeleteFunc(*former, func(other string) bool { return other == key })
	}
	at := len(*order)
	if at > 0 && isNewer((*order)[at-1]) {
		at = sort.Search(at, func(i int) bool { return isNewer((*order)[i]) })
	}
	if at == 0 && len(*order) == limit { // the key would be evicted immediately
		delete(k.messages, key)
		return
	}
	headLen := wire.NewSealer(r.Origin).HeadLen(r.Body, r.Seq)
	head, _ := wire.ParseHead(r.Body[:headLen])
	rest := &restored{r.Name, r.Key, string(r.Body[:headLen]), published, r.Before.UnixNano(), r.Held, r.Local}
	k.messages[key] = &keyed{ID{r.Origin, r.Seq}, r.Context, k.Fingerprint(&head, r.Body[headLen:]), rest}
	*order = slices.Insert(*order, at, key)
	k.trim(order, limit)
}

// trim forgets the oldest keys of a list that exceeds its limit.
func (k *Keys) trim(order *[]string, limit int) {
	for len(*order) > limit {
		delete(k.messages, (*order)[0])
		*order = (*order)[1:]
	}
}
