package presence

import (
	"bytes"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"hearsay/internal/core/wire"
)

// These are the first words of messages and entries. The package documentation describes the format.
const (
	verbBeat     = "beat"
	verbChange   = "change"
	verbList     = "list"
	verbAsk      = "ask"
	verbCall     = "call"
	entryHold    = "hold"
	entryRelease = "release"
)

// message is a decoded message. It shares no memory with its text.
type message struct {
	verb        string
	number      uint64
	part, parts uint64
	held        []Token // sorted by serial number; Origin and PeerName are not set
	released    []uint64
	origins     []string // the holders that an "ask" message names
}

// names reports whether an "ask" message names the peer with the given ID. It ignores the epoch, because a running peer may
// start a new epoch.
func (m *message) names(id wire.ID) bool {
	return slices.ContainsFunc(m.origins, func(origin string) bool { return wire.Origin(origin).ID() == id })
}

func appendHead(b []byte, word string, numbers ...uint64) []byte {
	b = append(b, word...)
	for _, n := range numbers {
		b = strconv.AppendUint(append(b, ' '), n, 10)
	}
	return append(b, '\n')
}

func appendHoldLine(b []byte, t *Token) []byte {
	return fmt.Appendf(b, "%s %d %d %s\n", entryHold, t.Serial, len(t.Data), t.Name)
}

func appendHolds(b []byte, tokens []Token) []byte {
	for i := range tokens {
		b = append(appendHoldLine(b, &tokens[i]), tokens[i].Data...)
	}
	return b
}

func decode(text []byte) (m message, ok bool) {
	line, rest, _ := bytes.Cut(text, []byte("\n"))
	verb, words, _ := strings.Cut(string(line), " ")
	m.verb = verb
	switch verb {
	case verbCall:
		return m, true
	case verbAsk:
		m.origins = strings.Fields(string(rest))
		return m, true
	case verbBeat:
		_, ok = takeNumbers(words, &m.number)
	case verbChange:
		_, ok = takeNumbers(words, &m.number)
		ok = ok && m.takeEntries(rest)
	case verbList:
		_, ok = takeNumbers(words, &m.number, &m.part, &m.parts)
		ok = ok && m.part >= 1 && m.part <= m.parts && m.takeEntries(rest)
	}
	return m, ok && m.number > 0
}

// takeNumbers parses the first words as numbers, and returns the rest. A later release may add words to a message's first line.
func takeNumbers(words string, numbers ...*uint64) (rest string, ok bool) {
	for _, into := range numbers {
		var word string
		word, words, _ = strings.Cut(words, " ")
		n, err := strconv.ParseUint(word, 10, 64)
		if err != nil {
			return "", false
		}
		*into = n
	}
	return words, true
}

func (m *message) takeEntries(text []byte) bool {
	for len(text) > 0 {
		line, rest, whole := bytes.Cut(text, []byte("\n"))
		word, words, _ := strings.Cut(string(line), " ")
		var serial, length uint64
		switch {
		case !whole:
			return false
		case word == entryRelease:
			if _, ok := takeNumbers(words, &serial); !ok {
				return false
			}
			m.released = append(m.released, serial)
		case word == entryHold:
			name, ok := takeNumbers(words, &serial, &length)
			if !ok || length > uint64(len(rest)) || Check(name, rest[:length]) != nil || serial <= lastSerial(m.held) {
				return false
			}
			m.held = append(m.held, Token{Name: name, Data: bytes.Clone(rest[:length]), Serial: serial})
		default:
			return false
		}
		text = rest[length:]
	}
	return true
}

func lastSerial(tokens []Token) uint64 {
	if len(tokens) == 0 {
		return 0
	}
	return tokens[len(tokens)-1].Serial
}
