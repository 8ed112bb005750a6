package presence

import (
	"bytes"
	"cmp"
	"slices"
	"time"

	"hearsay/peer/wire"
)

const (
	// The period of beats is minPeriod, or periodPerHolder for each holder if that is longer. So a peer gets at most 20 beats a
	// second, up to 180 holders. Three of maxPeriod stay within the 30 seconds for which transient messages are kept.
	minPeriod       = 3 * time.Second
	periodPerHolder = 50 * time.Millisecond
	maxPeriod       = 9 * time.Second
	// beatsToLive is for how many periods a message proves that its holder is alive. Two cover the repair of a dead link.
	beatsToLive = 3

	// callGap is the least time before a beat that a call asks for.
	callGap = 200 * time.Millisecond
	// repeatGap is the least time from the end of one list to the start of one that is asked for. Changes go out in between.
	repeatGap = time.Second
	// partBytes is the size at which a message takes no further entry, and partGap the pause after such a one. So a long list
	// takes 3 MB/s of the network.
	partBytes = 32 << 10
	partGap   = 10 * time.Millisecond
)

func periodFor(holders int) time.Duration {
	return min(max(minPeriod, time.Duration(holders)*periodPerHolder), maxPeriod)
}

// holding is this peer's tokens, and what the mesh has been told of them.
type holding struct {
	origin wire.Origin
	name   string
	tokens []Token // by serial
	serial uint64  // of the last token

	number     uint64   // of the list as it was last sent
	sentCount  int      // how many tokens that list has
	sentSerial uint64   // tokens above it are not in that list
	released   []uint64 // tokens of that list that are no longer held

	parts    [][]Token // of the list that is being sent; no change goes out meanwhile
	nextPart int

	asked  bool // a peer lacks the list
	called bool // a peer wants a beat

	sentAt   time.Time // of the last message
	beatAt   time.Time // when the next one is due at the latest
	resumeAt time.Time // after a large message, no entries go out before
	repeatAt time.Time // the list is not repeated before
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

// unsent returns the tokens that the mesh has not been told of.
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
	case len(h.tokens) == 0: // the last message waits for nothing, since the peer may be stopping
		return h.beginList(now)
	case now.Before(h.resumeAt):
		return nil
	case len(h.parts) > 0:
		return h.part(now)
	case h.sentCount == 0: // no peer remembers an empty list, so none could apply a change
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
		due = earliest(due, h.repeatAt)
	}
	if due.Before(h.resumeAt) {
		return h.resumeAt
	}
	return due
}

// beginList returns the first part of the present list.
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

// fitting is how many of the tokens go into a message that has used so many bytes.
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

// change returns all releases, which MaxTokens keeps within a message, and as many new tokens as fit.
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
