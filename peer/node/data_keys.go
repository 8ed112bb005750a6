package node

import (
	"bytes"
	"hash/maphash"

	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// A message with a key is synced before any other peer gets it. Otherwise it could reach a neighbor and miss this disk, and
// after a power cut its repetition would be a second message.

// queuedKey is the key of a message in the outgoing queue.
type queuedKey struct {
	index int // of the message in its batch
	key   string
}

// writeAhead gives the writer all messages that the loop has taken, since one of them has a key. It reports false if earlier
// messages must go first.
func (n *Node) writeAhead() bool {
	s, q := n.store, &n.outgoing
	n.handOver()
	inOrder := s.cursor.Own == n.mesh.Published()
	if !inOrder && s.writer.Err() == nil {
		return false
	}
	r := journal.Record{Origin: n.mesh.Self(), Name: n.cfg.Name, Published: n.clock.now(), Before: s.lastOwn}
	if !inOrder {
		r.Before = r.Published
	}
	batch := s.writer.Begin()
	defer batch.End()
	for i, p := range q.taken {
		r.Seq = n.mesh.Next() + uint64(i)
		r.Body = q.takenTexts[p.from:p.to]
		if p.kind != plainMessage {
			q.sealer.Seal(r.Body, r.Seq)
		}
		r.Context = wire.Context{}
		if p.parent.Valid() {
			r.Context = wire.MessageContext(r.Origin, r.Seq, p.parent)
		}
		r.Key = ""
		if len(q.takenKeys) > 0 && q.takenKeys[0].index == i {
			r.Key = q.takenKeys[0].key
			q.takenKeys = q.takenKeys[1:]
		}
		batch.Add(&r)
		r.Before = r.Published
	}
	if inOrder { // otherwise the cursor brings them again, in their turn
		s.ahead = ahead{r.Origin, r.Seq, n.mesh.Published() + uint64(len(q.taken))}
		batch.Covers(s.ahead.own)
	}
	return true
}

// noteKey gives a key to the message that was added last to the locked queue.
func (n *Node) noteKey(key string) {
	if q := &n.outgoing; key != "" && n.store != nil {
		q.waitingKeys = append(q.waitingKeys, queuedKey{len(q.waiting) - 1, key})
	}
}

// refuseKey says why no message with a new key is accepted now: its key could not be saved.
func (n *Node) refuseKey() error {
	if n.store == nil {
		return nil
	}
	if err := n.store.writer.Err(); err != nil {
		return notSaved(err)
	}
	return nil
}

// restore remembers the key of a saved message.
func (o *once) restore(r *journal.Record) {
	headLen := wire.NewSealer(r.Origin).HeadLen(r.Body, r.Seq)
	head, _ := wire.ParseHead(r.Body[:headLen])
	p := Post{Topic: head.Topic, Headers: head.Headers, Keep: head.Version > 0, Text: r.Body[headLen:]}
	found := *r
	found.Body = bytes.Clone(r.Body[:headLen])
	o.remember(r.Key, publishedOnce{maphash.Bytes(o.seed, p.identity()), Receipt{r.Origin, r.Seq, r.Context}, &found})
}

// saveAgain saves a message of an earlier run that is being repeated. That it could be read does not prove that it is on the
// disk: after a failed sync the page cache may be alone in having it.
func (n *Node) saveAgain(key string, before publishedOnce, text []byte) {
	if before.restored == nil {
		return
	}
	r := *before.restored
	r.Body = append(r.Body, text...)
	batch := n.store.writer.Begin()
	batch.Add(&r)
	batch.End()
	before.restored = nil
	n.once.published[key] = before
}

// valueMayQueue reports whether a value may be queued behind messages that wait for the disk. With steady traffic some always
// do. Its version is right as long as no other value is among them.
func (n *Node) valueMayQueue() bool {
	q := &n.outgoing
	q.mu.Lock()
	defer q.mu.Unlock()
	return n.store != nil && q.room == nil && q.lastValue <= n.mesh.Published()
}
