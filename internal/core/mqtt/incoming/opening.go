package incoming

// opening classifies the messages that a broker sends on a new connection. They are queued ones from before the connection, the
// broker's stored retained messages, and live ones.
//
// Mosquitto assigns a packet ID when it queues a message. So the queued messages form one run of consecutive IDs, and the stored
// ones form a second, fresh run, which follows the ID of SUBSCRIBE. Live messages continue the fresh run. To compare IDs is not
// enough, since they wrap around. Nor is the order of arrival: in MQTT 5 some stored messages overtake the queue, and in every
// version a live message can overtake both runs.
type opening struct {
	lastQueued uint16 // The last ID of the queued run, or 0 if that run has not begun.
	lastFresh  uint16 // The last ID of the fresh run or of the greeting, or 0 if neither has arrived.
	lastLive   uint16 // The last ID that lay beyond both runs, or 0 if none has arrived.
	began      bool   // A message with an ID has arrived.
	inQueue    bool   // The last message of either run was a queued one.
	over       bool   // All further messages are live.

	queued bool // The current message was queued before this connection.
	live   bool // The current message is known to be live.
}

// Greeted records the packet ID of a SUBSCRIBE, an UNSUBSCRIBE or the message with the bridge's state.
func (l *Ledger) Greeted(id uint16) { l.opening.lastFresh = id }

// Pinged records a PINGREQ. A broker sends none while its messages flow.
func (l *Ledger) Pinged() { l.opening.over = true }

// Received records any other message of the broker. Its packet ID is 0 at QoS 0: such a message is never queued, and overtakes others.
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
		// If the ID continues another run too, the live IDs have wrapped around.
		o.over = followsQueued || followsFresh
		o.lastLive = id
		return
	case followsQueued && followsFresh: // The message stays in the run of the previous one.
	case followsQueued || followsFresh:
		o.inQueue = followsQueued
	case o.live || o.began && int16(id-o.lastFresh) > 0:
		// Either a full queue has dropped the messages in between, or this one has overtaken them. Both runs may continue.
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
