package bridging

import (
	"time"

	"hearsay/internal/core/mqtt/packet"
)

const (
	// MaxWindow is how many messages may be in flight across a bridge in one direction.
	// With a round trip of 80 ms, that allows 12,800 messages a second.
	MaxWindow = 1024
	// MaxHeld is how many unacknowledged messages a bridge reads from the log. Further messages wait in the log.
	// Normally only the first MaxWindow of them are sent.
	// The others are a reserve: if the oldest message keeps failing, the bridge needs unsent messages to test whether the connection works.
	MaxHeld = 2 * MaxWindow
	// LastID is the highest packet ID that the bridge uses for PUBLISH. Higher IDs are for SUBSCRIBE and UNSUBSCRIBE.
	LastID = 1 << 15
)

// FarEnd describes the remote broker, as reported in its CONNACK.
type FarEnd struct {
	Hearsay        bool // The broker is a hearsay peer that supports bridges.
	Retains        bool // The broker supports retained messages.
	ReceiveMaximum int  // ReceiveMaximum is how many unacknowledged messages the broker accepts.
}

// Fate is the outcome of forwarding a message.
type Fate uint8

// These are the outcomes. A message can leave the window once its Fate is not Pending.
const (
	Pending    Fate = iota
	Passed          // the remote broker has acknowledged the message, or it was sent at QoS 0
	Skipped         // the message need not be forwarded, for example because it has expired
	Superseded      // the message is retained, and a later retained message of its topic was delivered
	Refused         // the message was refused permanently, or cannot be encoded as a packet
	Convicted       // the message has failed repeatedly while the broker accepted other messages
)

// Flight is an outgoing message in a Window, with the state of its delivery.
type Flight[M any] struct {
	Message  M
	Fate     Fate
	Attempts int // how often it was sent

	valueTopic string // the message's topic if the message is retained, and otherwise empty
	id         uint16 // the packet ID; 0 unless the message awaits a PUBACK on this connection
	outdated   bool   // a later retained message of the topic was delivered, so this one must not be resent
	failedIn   int    // the last round of retries in which the message failed; 0 if there was none
	strikes    int    // how often the message failed while a later one was acknowledged
}

// Window holds the outgoing messages in order, from when the bridge reads them until each has a final outcome. It decides
// when each message is sent, and how to handle failures. A Window survives reconnections. The zero value is empty, and sends
// nothing before Connect.
type Window[M any] struct {
	flights []Flight[M]
	far     FarEnd
	next    int // the index at which Next looks for a message to send
	awaited int // how many messages await an answer
	lastID  uint16
	timer   answerTimer // the timeout of the oldest message that awaits a PUBACK

	// withheld is how many of the MaxWindow slots are blocked. After a failure only one slot is usable. Each acknowledged
	// message frees another, as in TCP's slow start. So a broker's rate limit refuses only a few messages.
	withheld int

	trial        trial
	probing      bool // the message in flight is a retry that was sent alone (a probe)
	probeRefused bool // the last PUBACK on this connection refused such a retry
}

// Add appends a message to the window. valueTopic is the message's topic if the message is retained, and otherwise empty.
func (w *Window[M]) Add(m M, valueTopic string) {
	w.flights = append(w.flights, Flight[M]{Message: m, valueTopic: valueTopic})
}

// Len is how many messages the window holds.
func (w *Window[M]) Len() int { return len(w.flights) }

// Busy reports whether a message awaits its PUBACK.
func (w *Window[M]) Busy() bool { return w.awaited > 0 }

// At returns the message at index i. Index 0 is the oldest message.
func (w *Window[M]) At(i int) *M { return &w.flights[i].Message }

// Connect begins a connection. All pending messages are sent again.
func (w *Window[M]) Connect(far FarEnd) { w.far = far }

// Next returns the message to send now and its packet ID, or nil.
// The caller must then call Sent if it expects a PUBACK, and otherwise Settle.
func (w *Window[M]) Next(now time.Time) (m *M, id uint16) {
	if w.trial.active && (w.awaited > 0 || now.Before(w.trial.resumeAt)) {
		return nil, 0
	}
	for w.next < len(w.flights) && !w.isCandidate(&w.flights[w.next]) {
		w.next++
	}
	if w.trial.active && w.trial.roundIsOver(w.next < len(w.flights)) {
		w.trial.endRoundWithoutPass(now)
		w.next = 0
		return nil, 0
	}
	full := w.awaited >= min(w.far.ReceiveMaximum, MaxWindow-w.withheld)
	reserved := w.next >= MaxWindow && !w.trial.active
	if w.next == len(w.flights) || full || reserved {
		return nil, 0
	}
	w.lastID = w.lastID%LastID + 1
	return w.At(w.next), w.lastID
}

func (w *Window[M]) isCandidate(f *Flight[M]) bool {
	probed := w.trial.active && f.failedIn == w.trial.round
	return f.Fate == Pending && !probed
}

// Deadline returns when the current pause between retries ends, so that the caller can call Next again then.
// It returns the zero time if there is no pause.
func (w *Window[M]) Deadline(now time.Time) time.Time {
	if w.trial.active && now.Before(w.trial.resumeAt) {
		return w.trial.resumeAt
	}
	return time.Time{}
}

// NeedsAnswers reports whether even a QoS 0 message must be sent at QoS 1.
// That is so while the window retries after a failure, because it needs PUBACKs to tell a bad message from a bad connection.
// Otherwise a stream of QoS 0 messages could fill the window before the fault is found.
// A hearsay peer still gets QoS 0, because it would write a QoS 1 message to its log.
func (w *Window[M]) NeedsAnswers() bool { return w.trial.active && !w.far.Hearsay }

// Sent records that the message returned by Next was sent and awaits a PUBACK.
func (w *Window[M]) Sent(now time.Time) {
	f := &w.flights[w.next]
	f.id = w.lastID
	f.Attempts++
	w.next++
	w.probing = w.trial.active
	if w.awaited == 0 {
		w.timer.start(now)
	}
	w.awaited++
}

// Settle sets the outcome of the message returned by Next when no PUBACK will arrive: Passed at QoS 0, Skipped or Refused.
func (w *Window[M]) Settle(fate Fate) {
	w.flights[w.next].Fate = fate
	if fate == Passed {
		w.supersede(w.next)
	}
}

// Answer handles a PUBACK. It returns the message, or nil if no message awaits that packet ID.
func (w *Window[M]) Answer(now time.Time, id uint16, reason packet.Reason) *Flight[M] {
	i, oldest := w.find(id)
	if i < 0 {
		return nil
	}
	if oldest {
		w.timer.start(now)
	}
	f := &w.flights[i]
	w.release(f)
	w.probeRefused = w.probing && reason.Failed()
	switch {
	case !reason.Failed():
		w.pass(now, i)
	case isPermanent(reason, w.far):
		f.Fate = Refused
	default:
		w.fail(now, f)
	}
	return f
}

// find returns the index of the message with the packet ID id, or -1.
// It also reports whether that message is the oldest one that awaits a PUBACK.
func (w *Window[M]) find(id uint16) (index int, oldest bool) {
	oldest = true
	for i := range w.flights {
		switch w.flights[i].id {
		case 0:
		case id:
			return i, oldest
		default:
			oldest = false
		}
	}
	return -1, false
}

// release records that a message no longer awaits an answer.
func (w *Window[M]) release(f *Flight[M]) {
	f.id = 0
	w.awaited--
	if f.outdated {
		f.Fate = Superseded
	}
}

// supersede is called when the message at index passed was delivered.
// If that message is retained, supersede cancels the older retained messages of its topic.
// Resending one of those would be wrong, because a broker retains whichever message arrives last.
// A hearsay peer is the exception: it compares versions, so it gets all the messages.
func (w *Window[M]) supersede(passed int) {
	topic := w.flights[passed].valueTopic
	if topic == "" || w.far.Hearsay || !w.far.Retains {
		return
	}
	for i := range passed {
		f := &w.flights[i]
		if f.Fate != Pending || f.valueTopic != topic {
			continue
		}
		f.outdated = true
		if f.id == 0 {
			f.Fate = Superseded
		}
	}
}

// Overdue handles a PINGRESP whose PINGREQ was sent at pingedAt. It reports whether a message has missed its deadline. MQTT allows
// sending it again only on a new connection, so the caller must end this one.
func (w *Window[M]) Overdue(now, pingedAt time.Time) bool {
	return w.awaited > 0 && w.timer.expired(now, pingedAt, w.far)
}

// Disconnect records that the connection has ended.
// If a message may have caused the disconnect, it returns the oldest message that was in flight. Otherwise it returns nil.
func (w *Window[M]) Disconnect(now time.Time, end Ending) (suspect *M) {
	for i := range w.flights {
		f := &w.flights[i]
		if f.id == 0 {
			continue
		}
		w.release(f)
		// A broker may refuse one retried message with a PUBACK, and then close the connection.
		// The disconnect must not count against the message that was retried next.
		if suspect == nil && end.mayConcernMessage(w.far) && !w.probeRefused {
			suspect = &f.Message
			w.fail(now, f)
		}
	}
	w.probeRefused = false
	w.next = 0
	w.far.ReceiveMaximum = 0
	return suspect
}

// Take removes and returns the oldest message if that is no longer Pending. It reports whether it did.
func (w *Window[M]) Take() (f Flight[M], ok bool) {
	if len(w.flights) == 0 || w.flights[0].Fate == Pending {
		return f, false
	}
	f = w.flights[0]
	w.flights[0] = Flight[M]{}
	w.flights = w.flights[1:]
	w.next = max(w.next-1, 0)
	if len(w.flights) == 0 {
		w.trial.active = false
	}
	return f, true
}
