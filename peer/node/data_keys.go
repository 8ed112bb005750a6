package node

import (
	"hearsay/internal/outbox"
	"hearsay/internal/segment"
)

// writeAhead gives the writer all messages that the loop has taken, since one of them has a key. It reports false if earlier
// messages must go first.
func (n *Node) writeAhead() bool {
	s := n.store
	self := outbox.Publisher{Name: n.cfg.Name, Next: n.nextID(), Published: n.mesh.Published()}
	acks := s.writer.Lock()
	defer s.writer.Unlock()
	return s.feeder.WriteAhead(acks, &n.outgoing.Queue, self, n.clock.now())
}

// keyToSave is the key that the queue gets: none without a data folder.
func (n *Node) keyToSave(key string) string {
	if n.store == nil {
		return ""
	}
	return key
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

// saveAgain saves the record of an earlier run's message that is being repeated, if there is one.
func (n *Node) saveAgain(r *segment.Record) {
	if r == nil {
		return
	}
	n.store.writer.Lock().Add(r)
	n.store.writer.Unlock()
	q := &n.outgoing
	q.mu.Lock()
	defer q.mu.Unlock()
	q.Adopt(outbox.ID{Origin: r.Origin, Seq: r.Seq})
}

// valueMayQueue reports whether a value may be queued behind messages that wait for the disk. With steady traffic some always
// do. Its version is right as long as no other value is among them.
func (n *Node) valueMayQueue() bool {
	q := &n.outgoing
	q.mu.Lock()
	defer q.mu.Unlock()
	return n.store != nil && q.room == nil && q.LastValue() <= n.mesh.Published()
}
