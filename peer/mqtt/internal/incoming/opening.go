package incoming

// opening tells the messages that a broker has queued before this connection from fresh ones: its stored messages, and then live ones.
//
// Mosquitto numbers a message when it queues that. So these are two runs of packet IDs, and the fresh run follows the ID of SUBSCRIBE.
// To compare the IDs is not enough, since they wrap around. Nor is their order: in MQTT 5 some fresh messages overtake the queue.
type opening struct {
	lastQueued uint16 // 0 if none has come
	lastFresh  uint16 // or that of the greeting; 0 without one
	began      bool   // a message with an ID has come
	inQueue    bool   // the last such message was queued
	over       bool   // all further messages are live

	queued bool // the present message is
}

// Greeted notes the packet ID of a SUBSCRIBE, an UNSUBSCRIBE or the bridge's state.
func (l *Ledger) Greeted(id uint16) { l.opening.lastFresh = id }

// Pinged notes a PINGREQ. A broker sends none while its messages flow.
func (l *Ledger) Pinged() { l.opening.over = true }

// Received notes any other message of the broker. Its packet ID is 0 at QoS 0: such a message is never queued, and overtakes others.
func (l *Ledger) Received(id uint16, retained bool) {
	o := &l.opening
	o.queued = false
	if id == 0 || o.over {
		return
	}
	followsQueued := o.lastQueued != 0 && id == next(o.lastQueued)
	followsFresh := o.lastFresh == 0 || id == next(o.lastFresh)
	switch {
	case followsQueued && followsFresh: // it stays in its run
	case followsQueued || followsFresh:
		o.inQueue = followsQueued
	case o.began && int16(id-o.lastFresh) > 0: // a full queue has dropped the stored messages
		o.inQueue = false
		o.over = true
	default:
		o.inQueue = true
	}
	o.began = true
	o.queued = o.inQueue
	if o.queued {
		o.lastQueued = id
		return
	}
	o.lastFresh = id
	o.over = o.over || !retained
}

func next(id uint16) uint16 { return max(id+1, 1) }
