package mqtt

import (
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/internal/core/read/readers"
	"hearsay/peer/node"
)

// presentValues has a session end on the present value of each retained topic. A client has the values that its peer had, and
// after a merge those that all of its peers had. It gets the others at the end of its queue. All of it runs on the node's loop.
type presentValues struct {
	had         *sessions.Watermarks // the values that the client is known to have; nil if its record does not say
	due         bool                 // the feed has yet to get the others
	unconfirmed bool                 // the feed has got values that its position does not cover, and the client may lack them
}

// resume takes the watermarks of a record, which may be nil.
func (p *presentValues) resume(had *sessions.Watermarks) {
	p.had = had
	p.due = had != nil
}

// amend appends the values that are due to a feed's queue, whose messages are new from the index first on.
func (p *presentValues) amend(log *journal.Log, cursor *journal.Reader, queue []node.Message, first int) []node.Message {
	if p.due && cursor.AtEnd() {
		p.due = false
		queue = log.AppendValues(cursor, queue, p.had.Covers)
	}
	for i := first; i < len(queue); i++ {
		p.unconfirmed = p.unconfirmed || queue[i].Current
	}
	return queue
}

// save returns the watermarks for a record. They become the peer's once the feed has had all of its values.
func (p *presentValues) save(feed *readers.Reader, ofPeer *sessions.Watermarks) *sessions.Watermarks {
	if feed.Settle() {
		p.unconfirmed = false
	}
	switch {
	case feed.AtEnd() && !p.due && !p.unconfirmed:
		p.had = ofPeer.Clone()
	case p.had != nil: // meanwhile SUBSCRIBE may have given it the values of a peer that lags
		p.had = sessions.Intersect(p.had, ofPeer)
	}
	return p.had
}
