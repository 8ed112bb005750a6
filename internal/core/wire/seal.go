package wire

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
)

// A message body can hold arbitrary bytes, so no fixed prefix can prove that it starts with a [Head]. For example, a script may
// read a whole body and publish it as the payload of a new message. So a head ends with a seal: a checksum of the ID of its own
// message. The new message has another ID, so the copied seal does not match. The seal is not a cryptographic signature.
const (
	sealLabel = "hearsay head 1 "
	sealMark  = " ~"
	sealLen   = 16
	// unsealed is the placeholder that ends a head until the message has an ID and can be sealed.
	unsealed = sealMark + "0000000000000000 "
)

// Sealer computes the seals for the messages of one origin. A seal is the checksum of the message ID that ends a [Head].
type Sealer uint64

// NewSealer returns the Sealer for o. Its value is the first eight bytes of the SHA-256 of a fixed label and the origin.
func NewSealer(o Origin) Sealer {
	sum := sha256.Sum256([]byte(sealLabel + o))
	return Sealer(binary.BigEndian.Uint64(sum[:]))
}

// seal returns output number seq of the SplitMix64 generator, seeded with s. Computing a SHA-256 for each message would cost as
// much as delivering the message.
func (s Sealer) seal(seq uint64) uint64 {
	z := uint64(s) + seq*0x9e3779b97f4a7c15
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// Seal writes the seal of message seq into body, which must begin with the output of AppendHead.
func (s Sealer) Seal(body []byte, seq uint64) {
	at := bytes.IndexByte(body, '~') + 1
	appendHex64(body[:at], s.seal(seq))
}

// HeadLen returns the length of the head at the start of body, the body of message seq. It returns 0 if body does not start
// with a correctly sealed head.
func (s Sealer) HeadLen(body []byte, seq uint64) int {
	if len(body) == 0 || body[0] != '@' {
		return 0
	}
	return s.sealedLen(body, seq)
}

// sealedLen is the part of HeadLen that is too large to inline.
func (s Sealer) sealedLen(body []byte, seq uint64) int {
	body = body[:min(len(body), maxWireHead)]
	tilde := bytes.IndexByte(body, '~')
	end := tilde + 1 + sealLen
	if tilde < 0 || end >= len(body) || body[tilde-1] != ' ' || body[end] != ' ' {
		return 0
	}
	want, got := s.seal(seq), body[tilde+1:end]
	if binary.BigEndian.Uint64(got) != toHex(uint32(want>>32)) || binary.BigEndian.Uint64(got[8:]) != toHex(uint32(want)) {
		return 0
	}
	return end + 1
}
