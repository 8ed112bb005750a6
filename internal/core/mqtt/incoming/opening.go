package incoming

// opening classifies the messages that a broker sends on a new connection. They are queued ones from before the connection, the
// broker's stored retained messages, and live ones.
//
// Mosquitto assigns a packet ID when it queues a message. So the queued messages form one run of consecutive IDs, and the stored
// ones form a second, fresh run, which follows the ID of SUBSCRIBE. Live messages continue the fresh run. To compare IDs is not
// enough, since they wrap around. Nor is the order of arrival: in MQTT 5 some stored messages overtake the queue, and in every
// version a live message can overtake both runs.
type opening struct {
	lastQueued uint16 // the last packet ID among the messages queued before this connection; 0 if none has arrived
	lastFresh  uint16 // the last packet ID in the sequence that began with this connection; 0 if none has arrived
	lastLive   uint16 // the last packet ID that continued neither sequence and so marks a new message; 0 if none has
	began      bool   // A message with an ID has arrived.
	inQueue    bool   // The last message that continued either sequence was a queued one.
	over       bool   // The broker has resent all its old messages, so all further messages are newly published.

	queued bool // The current message was queued before this connection.
	live   bool // The current message is known to be newly published.
}

// Greeted records the packet ID of a packet that a bridge sends right after it connects.
// That is a SUBSCRIBE, an UNSUBSCRIBE, or the PUBLISH that reports the bridge's state.
// The broker's stored retained messages get the next packet IDs, which is how Received recognizes them.
func (l *Ledger) Greeted(id uint16) { l.opening.lastFresh = id }

// Pinged records a PINGREQ from the broker. A broker pings only when it is idle, so it has finished resending its old messages.
func (l *Ledger) Pinged() { l.opening.over = true }

// Received records a PUBLISH from the broker, and decides from its packet ID whether it is queued, stored or newly published.
// id is 0 at QoS 0. A broker never queues such a message, so the message may overtake others.
func (l *Ledger) Received(id uint16, retained bool) {
	o := &l.opening
	o.queued = false
	o.live = o.over || o.lastLive != 0
	if id == 0 || o.over {
		return
	}
	followsQueued := o.lastQueued != 0 && id == next(o.lastQueued)
	followsFresh := o.lastFresh == 0 || id == next(o.lastFresh)
	followsLive := o.lastLive != 0 && id == next(o.lastLive)
	switch {
	case followsLive:
		// If id also continues the queued or the stored messages, the packet IDs have wrapped around.
		// All old messages have then been sent.
		o.over = followsQueued || followsFresh
		o.lastLive = id
		return
	case followsQueued && followsFresh: // The ID fits both sequences, so assume the same one as for the previous message.
	case followsQueued || followsFresh:
		o.inQueue = followsQueued
	case o.live || o.began && int16(id-o.lastFresh) > 0:
		// The ID skips ahead of the stored messages, so this message is newly published.
		// Either the broker's full queue has dropped the messages in between, or this message has overtaken them.
		// More queued and stored messages may therefore follow.
		o.live = true
		o.lastLive = id
		return
	default:
		o.inQueue = true
	}
	o.began = true
	o.live = false
	o.queued = o.inQueue
	if o.queued {
		o.lastQueued = id
		return
	}
	o.lastFresh = id
	o.over = !retained
}

func next(id uint16) uint16 { return max(id+1, 1) }
