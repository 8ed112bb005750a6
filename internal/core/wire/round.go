package wire

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
)

// This file has the frames of a round: the anti-entropy exchange in which two neighbors compare their kept values. A peer sends
// these frames only to a neighbor that has announced its capabilities.

// Buckets is the number of hash buckets in a table of kept values. A topic's bucket is the first byte of its SHA-256.
const Buckets = 256

// Sums has a digest of each bucket.
type Sums [Buckets]uint64

const (
	sumsLen = 2 * 8 * Buckets
	// maxValue is the maximum body size of a VALUE frame. It exceeds MaxBody because the frame adds a Source to the original
	// message, which may already have had the maximum size.
	maxValue = MaxBody + KeptRoom
)

// Synced is the status in a SYNCED frame. In anti-entropy, a peer sends its values in batches called slices, and ends each
// slice with such a frame.
type Synced uint8

// The values of Synced.
const (
	SyncedSome     Synced = iota // more values follow, so the receiver should request the next slice
	SyncedAll                    // this was the last slice
	SyncedComplete               // this was the last slice, and the sender had all of the mesh's values when asked
)

// Round holds the decoded content of a SUMS, VALUE or SYNCED frame. Its byte slices alias the decoder's buffer.
type Round struct {
	Sums    *Sums   // SUMS: the bucket digests; nil requests the next slice
	Head    Head    // VALUE: the value's head; Head.Of identifies the message that set the value
	Text    []byte  // VALUE: the payload
	Body    []byte  // VALUE: the head and the payload, as received
	Context Context // VALUE: the trace context of the message that set the value, if known
	Synced  Synced  // SYNCED: the status of the slice
}

// AppendSums appends a SUMS frame to b. If sums is nil, the frame requests the next slice of values.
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

// AppendValue appends a VALUE frame to b. body is the output of AppendHead, followed by the payload. The head must have Of set,
// and must not have been passed to [Sealer.Seal].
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

// hasRoundBody reports whether line is the first line of a SUMS or VALUE frame. A body follows such a line.
func hasRoundBody(line []byte) bool {
	return bytes.HasPrefix(line, []byte("VALUE ")) || bytes.HasPrefix(line, []byte("SUMS "))
}

// decodeRound decodes a SUMS or VALUE frame whose first line is buf[:head]. It returns the frame's length, or 0 if buf does not
// hold the whole frame yet.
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

// fits reports whether the value's topic, headers and payload fit into one message.
func (r *Round) fits() bool {
	size, _ := r.Head.Check() // ParseHead has checked it
	return size+len(r.Text) <= MaxBody
}
