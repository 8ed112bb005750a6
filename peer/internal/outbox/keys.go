package outbox

import (
	"bytes"
	"hash/maphash"

	"hearsay/peer/internal/segment"
	"hearsay/peer/wire"
)

// maxKeys is how many keys are remembered. At the limit the oldest is forgotten.
const maxKeys = 4096

// Keys remembers which message was accepted under each idempotency key, so that a retry makes no second message.
type Keys struct {
	messages map[string]keyed
	ring     []string // the keys in the order in which they came
	oldest   int      // the index of the oldest key in ring, once that is full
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
	k.put(key, keyed{id: id, parent: parent, fingerprint: fingerprint})
}

// Restore remembers the key of a record that an earlier run has saved.
func (k *Keys) Restore(r *segment.Record) {
	headLen := wire.NewSealer(r.Origin).HeadLen(r.Body, r.Seq)
	head, _ := wire.ParseHead(r.Body[:headLen])
	restored := *r
	restored.Body = bytes.Clone(r.Body[:headLen])
	k.put(r.Key, keyed{ID{r.Origin, r.Seq}, r.Context, k.Fingerprint(&head, r.Body[headLen:]), &restored})
}

func (k *Keys) put(key string, m keyed) {
	_, known := k.messages[key]
	k.messages[key] = m
	switch {
	case known:
	case len(k.ring) < maxKeys:
		k.ring = append(k.ring, key)
	default:
		delete(k.messages, k.ring[k.oldest])
		k.ring[k.oldest] = key
		k.oldest = (k.oldest + 1) % maxKeys
	}
}
