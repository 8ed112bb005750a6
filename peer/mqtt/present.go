package mqtt

import (
	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/internal/core/read/readers"
	"hearsay/peer/node"
)

// presentValues ensures that a client that resumes a session ends up with the current retained message of each subscribed topic.
// The session record says which retained messages the client has.
// If several records were merged, only the messages that all of them list count.
// The missing ones are sent after the client's queued messages. Only the node's event loop accesses this state.
type presentValues struct {
	had *sessions.Watermarks // the values that the client is known to have; nil if its record does not say
	due bool                 // The values that the client lacks have not been added to the feed yet.

	// unconfirmed is true while the client may not have received retained messages that the feed took from the table.
	// The feed's log position does not track those.
	unconfirmed bool
}

// resume sets had, the retained messages that the client has according to its session record.
// If had is nil, nothing is known, and no retained messages are added.
func (p *presentValues) resume(had *sessions.Watermarks) {
	p.had = had
	p.due = had != nil
}

// amend appends the retained messages that the client lacks to queue, and returns queue.
// It does so once, when cursor has reached the end of the log. queue[first:] are the messages that are new since the last call.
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

// save returns the set of retained messages that the client is known to have, for the session record.
// ofPeer is the set that this peer has. Once the client has caught up, the two are equal.
func (p *presentValues) save(feed *readers.Reader, ofPeer *sessions.Watermarks) *sessions.Watermarks {
	if feed.Settle() {
		p.unconfirmed = false
	}
	switch {
	case feed.AtEnd() && !p.due && !p.unconfirmed:
		p.had = ofPeer.Clone()
	case p.had != nil:
		// The client has not caught up, so keep only what this peer has too.
		// If this peer lags, a SUBSCRIBE may have sent the client older values than it had before.
		p.had = sessions.Intersect(p.had, ofPeer)
	}
	return p.had
}
