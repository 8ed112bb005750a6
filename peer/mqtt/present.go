package mqtt

import (
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/internal/core/read/readers"
	"hearsay/peer/node"
)

// presentValues ensures that a resumed session ends up with the current retained message of each topic. The client is assumed to have
// the values that its previous peer had. After a merge of sessions, it is assumed to have only the values that all of its peers had.
// The other values are sent after its queued messages. Only the node's loop accesses this state.
type presentValues struct {
	had         *sessions.Watermarks // the values that the client is known to have; nil if its record does not say
	due         bool                 // The values that the client lacks have not been added to the feed yet.
	unconfirmed bool                 // The feed has returned values that its position does not cover, and the client may not have received them.
}

// resume starts from the watermarks of a session record. had may be nil.
func (p *presentValues) resume(had *sessions.Watermarks) {
	p.had = had
	p.due = had != nil
}

// amend appends the values that the client lacks to the feed's queue, once the feed has reached the end of the log. queue[first:] are
// the messages that are new since the last call.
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

// save returns the watermarks to store in the session record. Once the client has received all values, they equal this peer's
// watermarks.
func (p *presentValues) save(feed *readers.Reader, ofPeer *sessions.Watermarks) *sessions.Watermarks {
	if feed.Settle() {
		p.unconfirmed = false
	}
	switch {
	case feed.AtEnd() && !p.due && !p.unconfirmed:
		p.had = ofPeer.Clone()
	case p.had != nil: // In the meantime, SUBSCRIBE may have sent the client older values, if this peer lags.
		p.had = sessions.Intersect(p.had, ofPeer)
	}
	return p.had
}
