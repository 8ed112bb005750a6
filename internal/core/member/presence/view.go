package presence

import (
	"maps"
	"slices"
	"time"

	"hearsay/internal/core/deadline"
	"hearsay/internal/core/planted"
	"hearsay/internal/core/wire"
)

const (
	// maxHolders is the maximum number of other holders in a view. Further holders are ignored and counted.
	maxHolders = 4096
	// MaxViewBytes limits the size of the tokens in a view that a reader uses. It is enough for 75 peers with 1,000 tokens of
	// the maximum size each. A list that does not fit is omitted and counted, and is requested again after crowdedFor.
	MaxViewBytes = 384 << 20
	crowdedFor   = 30 * time.Second
	// idleViewBytes limits the size of a view that no reader uses. The omitted lists are requested when a reader needs the
	// view.
	idleViewBytes = 2 << 20
	// tokenBytes is the memory that a token takes beside its name and data.
	tokenBytes = 128
)

// view holds the tokens of the other peers.
type view struct {
	holders map[wire.Origin]*holder
	bytes   int // the total size of all holders' tokens, including partly received lists
	wanted  bool
	changes []Change
	limits  map[string]uint64

	started  time.Time
	searched bool      // State.EndSearch was called
	linkedAt time.Time // when the peer got its first link; zero while it has none
	callDue  bool      // the peer may not know every holder yet, and must send a "call" message
	calledAt time.Time
	askedAt  time.Time
}

// holder is another peer that has tokens.
type holder struct {
	name    string
	until   time.Time // when the holder's last message expires
	latest  uint64    // the version number of the holder's newest list
	number  uint64    // the version number of the list in tokens; 0 if there is none
	tokens  []Token   // sorted by serial number
	partial []Token   // the tokens received so far of the list with the version latest
	parts   uint64    // how many parts of that list have arrived
	askAt   time.Time // when to request the list, if it is missing or out of date
}

func (h *holder) lacking() bool { return h.number != h.latest }

func sizeOf(tokens ...Token) (size int) {
	for i := range tokens {
		size += tokenBytes + len(tokens[i].Name) + len(tokens[i].Data)
	}
	return size
}

func (v *view) report(kind Kind, tokens ...Token) {
	if !v.wanted {
		return
	}
	for _, t := range tokens {
		v.changes = append(v.changes, Change{kind, t})
	}
}

func (v *view) receive(now time.Time, from wire.Origin, name string, m *message, left time.Duration) {
	h := v.holders[from]
	if h == nil {
		if len(v.holders) == maxHolders {
			v.limits["presence-holders"]++
			return
		}
		h = &holder{name: name}
		v.holders[from] = h
	}
	if until := now.Add(left); until.After(h.until) {
		h.until = until
	}
	if planted.On(planted.KeepSilentHolders) {
		h.until = now.Add(time.Hour)
	}
	if !h.lacking() {
		h.askAt = now.Add(gatherFor)
	}
	if m.number != h.latest {
		v.dropPartial(h)
		h.latest = m.number
	}
	for i := range m.held {
		m.held[i].Origin = from
		m.held[i].PeerName = name
	}
	switch {
	case !h.lacking():
	case m.verb == verbList:
		v.takePart(now, h, m)
	case m.verb == verbChange && h.number > 0 && h.number == m.number-1:
		v.takeChange(now, h, m)
	}
	if !h.lacking() && len(h.tokens) == 0 {
		delete(v.holders, from)
	}
}

func (v *view) takePart(now time.Time, h *holder, m *message) {
	if m.part == 1 {
		v.dropPartial(h)
	}
	if m.part != h.parts+1 || !v.admit(now, h, h.partial, m.held) {
		v.dropPartial(h)
		return
	}
	h.partial = append(h.partial, m.held...)
	h.parts++
	h.askAt = now.Add(askAgainAfter)
	if m.part == m.parts {
		v.replace(h)
	}
}

// replace makes the fully received list the holder's current list. The holder is alive, so tokens that are missing from the new
// list were released.
func (v *view) replace(h *holder) {
	v.report(Released, without(h.tokens, h.partial)...)
	v.report(Arrived, without(h.partial, h.tokens)...)
	v.bytes -= sizeOf(h.tokens...)
	h.tokens = h.partial
	h.number = h.latest
	h.partial = nil
	h.parts = 0
}

// without returns the tokens that are not among the others.
func without(tokens, others []Token) (rest []Token) {
	for _, t := range tokens {
		if _, ok := slices.BinarySearchFunc(others, t.Serial, bySerial); !ok {
			rest = append(rest, t)
		}
	}
	return rest
}

func (v *view) takeChange(now time.Time, h *holder, m *message) {
	for _, serial := range m.released {
		if i, ok := slices.BinarySearchFunc(h.tokens, serial, bySerial); ok {
			v.report(Released, h.tokens[i])
			v.bytes -= sizeOf(h.tokens[i])
			h.tokens = slices.Delete(h.tokens, i, i+1)
		}
	}
	if v.admit(now, h, h.tokens, m.held) {
		v.report(Arrived, m.held...)
		h.tokens = append(h.tokens, m.held...)
		h.number = m.number
	}
}

// admit reports whether the tokens in more may be appended to list. If so, it adds their size to v.bytes.
func (v *view) admit(now time.Time, h *holder, list, more []Token) bool {
	size := sizeOf(more...)
	switch {
	case len(more) == 0:
		return true
	case more[0].Serial <= lastSerial(list) || len(list)+len(more) > MaxTokens:
		v.limits["presence-unreadable"]++
	case !v.wanted && v.bytes+size > idleViewBytes:
	case v.bytes+size > MaxViewBytes:
		v.limits["presence-bytes"]++
	default:
		v.bytes += size
		return true
	}
	h.askAt = now.Add(crowdedFor)
	return false
}

func (v *view) dropPartial(h *holder) {
	v.bytes -= sizeOf(h.partial...)
	h.partial = nil
	h.parts = 0
}

func (v *view) dropList(h *holder) {
	v.dropPartial(h)
	v.bytes -= sizeOf(h.tokens...)
	h.tokens = nil
	h.number = 0
}

// origins returns the sorted origins of the holders for which the function is returns true.
func (v *view) origins(is func(*holder) bool) (list []wire.Origin) {
	for origin, h := range v.holders {
		if is(h) {
			list = append(list, origin)
		}
	}
	slices.Sort(list)
	return list
}

func (v *view) expire(now time.Time) {
	for _, origin := range v.origins(func(h *holder) bool { return !now.Before(h.until) }) {
		v.report(Silent, v.holders[origin].tokens...)
		v.dropList(v.holders[origin])
		delete(v.holders, origin)
	}
}

func (v *view) firstExpiry() (first time.Time) {
	for _, h := range v.holders {
		first = deadline.Earlier(first, h.until)
	}
	return first
}

func (v *view) appendTokens(list []Token) []Token {
	for _, origin := range slices.Sorted(maps.Keys(v.holders)) {
		list = append(list, v.holders[origin].tokens...)
	}
	return list
}
