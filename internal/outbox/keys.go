package outbox

import (
	"hash/maphash"
	"slices"
	"sort"
	"strings"
	"time"

	"hearsay/internal/segment"
	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

const (
	// maxKeys is how many keys are remembered. At the limit the oldest is forgotten.
	maxKeys = 4096
	// MaxBulkKeys is how many keys of imports are remembered besides. So an import does not push out the keys of other senders,
	// and a peer that gets no import needs no memory for one.
	MaxBulkKeys = 1 << 17
	// bulkPrefix marks such a key where it is stored.
	bulkPrefix = "\x00bulk:"
)

// KeyLimits are how many keys of senders, and how many of imports, are remembered.
func KeyLimits() [2]int { return [2]int{maxKeys, MaxBulkKeys} }

// Keys remembers which message was accepted under each idempotency key, so that a retry makes no second message.
type Keys struct {
	messages map[string]*keyed
	order    []string             // the keys, the oldest first
	bulk     []string             // likewise, those of imports
	bridges  map[string]*[]string // likewise, those of each bridge
	seed     maphash.Seed

	forgotten uint64 // keys of imports, in this run
}

// Fingerprint is the same for two messages if they have the same topic, headers and text, and both or neither set a value.
type Fingerprint uint64

// keyed is a message that was accepted under a key.
type keyed struct {
	id          ID
	parent      wire.Context
	fingerprint Fingerprint
	restored    *restored // nil unless it is an earlier run's, and this run has not saved it
}

// restored is what a retry does not bring of a record.
type restored struct {
	name, key, head   string
	published, before int64 // in Unix nanoseconds
	held              time.Duration
	local             bool
}

// Retry is the answer to a key that is known.
type Retry struct {
	ID     ID           // of the message that has the key
	Parent wire.Context // that message's publisher's span

	// Conflict says that the key was given to another message.
	Conflict bool
	// Resave, if it is not nil, must go to [Acks.Add], and then its ID to [Queue.Adopt]. That an earlier run's record could be read
	// does not prove that it is on the disk: after a failed sync the page cache may be alone in having it.
	Resave *segment.Record
}

// NewKeys returns an empty table, whose fingerprints depend on seed.
func NewKeys(seed maphash.Seed) Keys {
	return Keys{messages: map[string]*keyed{}, bridges: map[string]*[]string{}, seed: seed}
}

// Fingerprint hashes a message. Of the head's version it matters only whether there is one, since a retry would get another.
// A retry may also come from another trace, so the headers of the trace context do not matter.
func (k *Keys) Fingerprint(head *wire.Head, text []byte) Fingerprint {
	same := wire.Head{Topic: head.Topic, Headers: head.Headers, Version: min(head.Version, 1)}
	if slices.ContainsFunc(head.Headers, isTraceState) {
		same.Headers = slices.DeleteFunc(slices.Clone(head.Headers), isTraceState)
	}
	return Fingerprint(maphash.Bytes(k.seed, append(wire.AppendHead(nil, &same), text...)))
}

func isTraceState(h wire.Header) bool { return h.Key == "tracestate" || h.Key == "baggage" }

// Retry looks a key up, for a message with that fingerprint and text.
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

// Remember notes that a message was accepted under a new key, which is given as it is stored.
func (k *Keys) Remember(stored string, fingerprint Fingerprint, id ID, parent wire.Context) {
	key, order, limit := k.place(stored)
	k.messages[key] = &keyed{id: id, parent: parent, fingerprint: fingerprint}
	*order = append(*order, key)
	if len(k.bulk) > MaxBulkKeys {
		k.forgotten++
	}
	k.trim(order, limit)
}

// place returns the key that a stored one stands for, and the order that it belongs in.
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

// Restore remembers the key of a record that an earlier run has saved. All such calls come before any other. Their order says
// nothing about age, since a crowded folder copies old records behind newer ones.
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
	if at == 0 && len(*order) == limit { // it would be forgotten at once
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

// trim forgets the oldest keys of an order that is beyond its limit.
func (k *Keys) trim(order *[]string, limit int) {
	for len(*order) > limit {
		delete(k.messages, (*order)[0])
		*order = (*order)[1:]
	}
}
