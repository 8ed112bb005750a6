package wire

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
)

// The frames of a round, in which neighbors compare their kept values. Only a peer that has noted [CanRounds] gets them.

// Buckets is into how many parts a table of values is divided: by the first byte of the SHA-256 of the topic.
const Buckets = 256

// Sums has a digest of each bucket.
type Sums [Buckets]uint64

const (
	sumsLen = 2 * 8 * Buckets
	// maxValue is the longest body of a VALUE. It names the message that set the value, for which that may have left no room.
	maxValue = MaxBody + KeptRoom
)

// Synced says how a slice of a round ends.
type Synced uint8

// The ends of a slice.
const (
	SyncedSome     Synced = iota // more is to come: ask for the next slice
	SyncedAll                    // that was all
	SyncedComplete               // that was all, and the sender's table was complete when it was asked
)

// Round is what the frames of a round carry. Its slices alias the decoder's buffer.
type Round struct {
	Sums    *Sums   // SUMS; nil asks for the next slice
	Head    Head    // VALUE; its Of names the message that set the value
	Text    []byte  // VALUE
	Body    []byte  // VALUE: head and text as they came
	Context Context // VALUE: that message's, if it is known
	Synced  Synced  // SYNCED
}

// AppendSums appends a SUMS frame. Nil asks for the next slice.
func AppendSums(b []byte, sums *Sums) []byte {
	if sums == nil {
		return append(b, "SUMS 0\n\n"...)
	}
	b = appendNumber(append(b, "SUMS "...), sumsLen)
	b = append(b, '\n')
	for _, sum := range sums {
		b = appendHex64(b, sum)
	}
	return append(b, '\n')
}

// AppendValue appends a VALUE frame. The body is an unsealed head with a Source, and the text.
func AppendValue(b []byte, c Context, body []byte) []byte {
	b = c.AppendTo(append(b, "VALUE "...))
	b = appendNumber(append(b, ' '), uint64(len(body)))
	b = append(append(b, '\n'), body...)
	return append(b, '\n')
}

// AppendSynced appends a SYNCED frame.
func AppendSynced(b []byte, how Synced) []byte {
	return append(appendNumber(append(b, "SYNCED "...), uint64(how)), '\n')
}

// hasRoundBody reports whether a line is that of a SUMS or VALUE.
func hasRoundBody(line []byte) bool {
	return bytes.HasPrefix(line, []byte("VALUE ")) || bytes.HasPrefix(line, []byte("SUMS "))
}

// decodeRound decodes a SUMS or VALUE whose line is buf[:head].
func (f *Frame) decodeRound(buf []byte, head int) (int, *Error) {
	c := cursor{line: buf[:head]}
	verb := VerbSums
	var context Context
	if string(c.word()) == "VALUE" {
		verb = VerbValue
		c.context("the publisher's context", &context)
	}
	size := int(c.number("the length", 0, maxValue))
	if err := c.end(); err != nil {
		return 0, err
	}
	end := head + 1 + size
	if len(buf) <= end {
		return 0, nil
	}
	f.reset()
	f.Verb = verb
	f.Round.Context = context
	body := buf[head+1 : end : end]
	take := f.Round.takeSums
	if f.Verb == VerbValue {
		take = f.Round.takeValue
	}
	if buf[end] != '\n' || !take(body) {
		return 0, &Error{ReasonFrame, "the body of a " + f.Verb.String() + " is malformed, got " + excerpt(body)}
	}
	return end + 1, nil
}

func (r *Round) takeSums(body []byte) bool {
	if len(body) == 0 {
		return true
	}
	if len(body) != sumsLen || bytes.ContainsAny(body, "ABCDEF") {
		return false
	}
	var raw [sumsLen / 2]byte
	if _, err := hex.Decode(raw[:], body); err != nil {
		return false
	}
	r.Sums = new(Sums)
	for i := range r.Sums {
		r.Sums[i] = binary.BigEndian.Uint64(raw[8*i:])
	}
	return true
}

func (r *Round) takeValue(body []byte) (ok bool) {
	size := bytes.Index(body, []byte(unsealed)) + len(unsealed)
	if size < len(unsealed) || size > maxWireHead {
		return false
	}
	r.Head, ok = ParseHead(body[:size])
	r.Text = body[size:]
	r.Body = body
	return ok && r.Head.Of.Seq > 0 && len(r.Text) <= MaxBody && r.fits()
}

// fits reports whether a message could have carried the value.
func (r *Round) fits() bool {
	size, _ := r.Head.Check() // ParseHead has checked it
	return size+len(r.Text) <= MaxBody
}
