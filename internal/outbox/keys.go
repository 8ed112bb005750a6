package outbox

import (
	"bytes"
	"hash/maphash"
	"slices"
	"sort"

	"hearsay/internal/segment"
	"hearsay/peer/planted"
	"hearsay/peer/wire"
)

// maxKeys is how many keys are remembered. At the limit the oldest is forgotten.
const maxKeys = 4096

// Keys remembers which message was accepted under each idempotency key, so that a retry makes no second message.
type Keys struct {
	messages map[string]keyed
	order    []string // the keys, the oldest first
	seed     maphash.Seed
}

// Fingerprint is the same for two messages if they have the same topic, headers and text, and both or neither set a value.
type Fingerprint uint64

// keyed is a message that was accepted under a key.
type keyed struct {
	id          ID
	parent      wire.Context
	fingerprint Fingerprint
	restored    *segment.Record // an earlier run's, with no more of its body than the head; nil once this run has saved it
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
func NewKeys(seed maphash.Seed) Keys { return Keys{messages: map[string]keyed{}, seed: seed} }

// Fingerprint hashes a message. Of the head's version it matters only whether there is one, since a retry would get another.
func (k *Keys) Fingerprint(head *wire.Head, text []byte) Fingerprint {
	same := wire.Head{Topic: head.Topic, Headers: head.Headers, Version: min(head.Version, 1)}
	return Fingerprint(maphash.Bytes(k.seed, append(wire.AppendHead(nil, &same), text...)))
}

// Retry looks a key up, for a message with that fingerprint and text.
func (k *Keys) Retry(key string, fingerprint Fingerprint, text []byte) (retry Retry, known bool) {
	m, known := k.messages[key]
	if !known {
		return Retry{}, false
	}
	retry = Retry{ID: m.id, Parent: m.parent, Conflict: m.fingerprint != fingerprint}
	if m.restored != nil && !retry.Conflict {
		retry.Resave = m.restored
		retry.Resave.Body = append(retry.Resave.Body, text...)
		m.restored = nil
		k.messages[key] = m
	}
	return retry, true
}

// Remember notes that a message was accepted under a key.
func (k *Keys) Remember(key string, fingerprint Fingerprint, id ID, parent wire.Context) {
	k.put(key, keyed{id: id, parent: parent, fingerprint: fingerprint}, len(k.order))
}

// Restore remembers the key of a record that an earlier run has saved. All such calls come before any other. Their order says
// nothing about age, since a crowded folder copies old records behind newer ones.
func (k *Keys) Restore(r *segment.Record) {
	if planted.On(planted.ForgetKeys) {
		return
	}
	isNewer := func(key string) bool { return k.messages[key].restored.Published.After(r.Published) }
	if _, known := k.messages[r.Key]; known {
		if isNewer(r.Key) {
			return
		}
		delete(k.messages, r.Key)
		k.order = slices.DeleteFunc(k.order, func(key string) bool { return key == r.Key })
	}
	at := len(k.order)
	if at > 0 && isNewer(k.order[at-1]) {
		at = sort.Search(at, func(i int) bool { return isNewer(k.order[i]) })
	}
	headLen := wire.NewSealer(r.Origin).HeadLen(r.Body, r.Seq)
	head, _ := wire.ParseHead(r.Body[:headLen])
	restored := *r
	restored.Body = bytes.Clone(r.Body[:headLen])
	k.put(r.Key, keyed{ID{r.Origin, r.Seq}, r.Context, k.Fingerprint(&head, r.Body[headLen:]), &restored}, at)
}

// put remembers a key. A new one gets a place in the order.
func (k *Keys) put(key string, m keyed, at int) {
	if _, known := k.messages[key]; !known {
		k.order = slices.Insert(k.order, at, key)
	}
	k.messages[key] = m
	if len(k.order) > maxKeys {
		delete(k.messages, k.order[0])
		k.order = k.order[1:]
	}
}
