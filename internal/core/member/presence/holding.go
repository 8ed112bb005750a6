package presence

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"hearsay/internal/core/deadline"
	"hearsay/internal/core/wire"
)

const (
	// The heartbeat period is periodPerHolder times the number of holders, but at least minPeriod and at most maxPeriod. So
	// with up to 180 holders, a peer receives at most 20 heartbeats a second. Three times maxPeriod is within the 30 seconds
	// for which transient messages are retained.
	minPeriod       = 3 * time.Second
	periodPerHolder = 50 * time.Millisecond
	maxPeriod       = 9 * time.Second
	// beatsToLive is the number of heartbeat periods for which a message proves that its holder is alive. Two periods cover the
	// repair of a dead link.
	beatsToLive = 3

	// callGap limits how quickly this peer answers a request for a heartbeat (a "call" message). The heartbeat follows this
	// peer's previous message by at least callGap.
	callGap = 200 * time.Millisecond
	// repeatGap is the minimum time between two transmissions of this peer's full list of tokens. Incremental changes are
	// sent in between.
	repeatGap = time.Second
	// partBytes is the size at which no further entry is added to a message. partGap is the pause after such a full message. So
	// a long list uses 3 MB/s of bandwidth.
	partBytes = 32 << 10
	partGap   = 10 * time.Millisecond
)

func periodFor(holders int) time.Duration {
	return min(max(minPeriod, time.Duration(holders)*periodPerHolder), maxPeriod)
}

// holding is this peer's own tokens, and the state of publishing them to the mesh.
type holding struct {
	origin wire.Origin
	name   string
	tokens []Token // sorted by serial number
	serial uint64  // the serial number of the newest token

	number     uint64   // the version number of the list that was last sent
	sentCount  int      // the number of tokens in the sent list
	sentSerial uint64   // tokens with a higher serial number are not in the sent list
	released   []uint64 // the tokens in the sent list that are no longer held

	parts    [][]Token // the parts of the list that is being sent; changes wait until all parts are sent
	nextPart int

	asked  bool // another peer has requested the list
	called bool // another peer has requested a heartbeat

	sentAt   time.Time // when the last message was sent
	beatAt   time.Time // when the next heartbeat is due
	resumeAt time.Time // the end of the pause after a large message
	repeatAt time.Time // the earliest time at which the list may be repeated
}

func bySerial(t Token, serial uint64) int { return cmp.Compare(t.Serial, serial) }

func (h *holding) hold(name string, data []byte) Token {
	h.serial++
	token := Token{Name: name, Data: bytes.Clone(data), Origin: h.origin, PeerName: h.name, Serial: h.serial}
	h.tokens = append(h.tokens, token)
	return token
}

func (h *holding) release(serial uint64) (Token, bool) {
	i, ok := slices.BinarySearchFunc(h.tokens, serial, bySerial)
	if !ok {
		return Token{}, false
	}
	token := h.tokens[i]
	h.tokens = slices.Delete(h.tokens, i, i+1)
	if serial <= h.sentSerial {
		h.released = append(h.released, serial)
	}
	return token, true
}

// unsent returns the tokens that have not been published yet.
func (h *holding) unsent() []Token {
	i, _ := slices.BinarySearchFunc(h.tokens, h.sentSerial+1, bySerial)
	return h.tokens[i:]
}

func (h *holding) changed() bool { return len(h.released) > 0 || len(h.unsent()) > 0 }

// next returns the message that is due, or nil.
func (h *holding) next(now time.Time, period time.Duration) *Message {
	text := h.nextText(now)
	if text == nil {
		return nil
	}
	h.called = false
	h.sentAt = now
	h.beatAt = now.Add(period)
	if len(text) >= partBytes {
		h.resumeAt = now.Add(partGap)
	}
	return &Message{Text: text, TTL: beatsToLive * period}
}

func (h *holding) nextText(now time.Time) []byte {
	switch {
	case len(h.tokens) == 0 && h.sentCount == 0:
		h.asked = false
		return nil
	case len(h.tokens) == 0: // send the final, empty list without delay, because the peer may be stopping
		return h.beginList(now)
	case now.Before(h.resumeAt):
		return nil
	case len(h.parts) > 0:
		return h.part(now)
	case h.sentCount == 0: // other peers have dropped our empty list, so send a full list instead of a change
		return h.beginList(now)
	case h.asked && !now.Before(h.repeatAt):
		return h.beginList(now)
	case h.changed():
		return h.change()
	case !now.Before(h.beatDue()):
		return appendHead(nil, verbBeat, h.number)
	}
	return nil
}

func (h *holding) beatDue() time.Time {
	if h.called {
		return h.sentAt.Add(callGap)
	}
	return h.beatAt
}

func (h *holding) deadline() time.Time {
	switch {
	case len(h.tokens) == 0:
		return time.Time{}
	case len(h.parts) > 0 || h.changed():
		return h.resumeAt
	}
	due := h.beatDue()
	if h.asked {
		due = deadline.Earlier(due, h.repeatAt)
	}
	if due.Before(h.resumeAt) {
		return h.resumeAt
	}
	return due
}

// beginList starts to send the current list, and returns its first part.
func (h *holding) beginList(now time.Time) []byte {
	if h.changed() {
		h.number++
	}
	h.sentCount = len(h.tokens)
	h.sentSerial = h.serial
	h.released = nil
	h.asked = false
	h.parts = nil
	h.nextPart = 0
	for rest := slices.Clone(h.tokens); len(rest) > 0 || len(h.parts) == 0; {
		count := fitting(rest, 0)
		h.parts = append(h.parts, rest[:count])
		rest = rest[count:]
	}
	return h.part(now)
}

// fitting returns how many of the tokens fit into a message that already has the given number of bytes.
func fitting(tokens []Token, used int) (count int) {
	for count < len(tokens) && used < partBytes {
		used += len(appendHoldLine(nil, &tokens[count])) + len(tokens[count].Data)
		count++
	}
	return count
}

func (h *holding) part(now time.Time) []byte {
	text := appendHead(nil, verbList, h.number, uint64(h.nextPart+1), uint64(len(h.parts)))
	text = appendHolds(text, h.parts[h.nextPart])
	h.nextPart++
	if h.nextPart == len(h.parts) {
		h.parts = nil
		h.repeatAt = now.Add(repeatGap)
	}
	return text
}

// change returns a "change" message with all releases and as many new tokens as fit. MaxTokens ensures that the releases always
// fit.
func (h *holding) change() []byte {
	h.number++
	text := appendHead(nil, verbChange, h.number)
	for _, serial := range h.released {
		text = appendHead(text, entryRelease, serial)
	}
	added := h.unsent()
	added = added[:fitting(added, len(text))]
	if len(added) > 0 {
		h.sentSerial = added[len(added)-1].Serial
	}
	h.sentCount += len(added) - len(h.released)
	h.released = nil
	return appendHolds(text, added)
}
