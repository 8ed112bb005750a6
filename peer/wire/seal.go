package wire

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
)

// A body is any bytes, so no prefix can say that it has a [Head]: a script that repeats what it has read would forge one.
// A head therefore ends with a seal, which follows from the ID of its own message. It is no signature.
const (
	sealLabel = "hearsay head 1 "
	sealMark  = " ~"
	sealLen   = 16
	// unsealed is how a head ends before its message has an ID.
	unsealed = sealMark + "0000000000000000 "
)

// Sealer makes the seals of one origin.
type Sealer uint64

// NewSealer returns the first eight bytes of the SHA-256 of a label and the origin.
func NewSealer(o Origin) Sealer {
	sum := sha256.Sum256([]byte(sealLabel + o))
	return Sealer(binary.BigEndian.Uint64(sum[:]))
}

// seal is output number seq of SplitMix64, seeded with s. A SHA-256 for each message would cost as much as its delivery.
func (s Sealer) seal(seq uint64) uint64 {
	z := uint64(s) + seq*0x9e3779b97f4a7c15
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}

// Seal completes a body that begins with the result of AppendHead, for message seq.
func (s Sealer) Seal(body []byte, seq uint64) {
	at := bytes.IndexByte(body, '~') + 1
	appendHex64(body[:at], s.seal(seq))
}

// HeadLen is how many bytes of the body of message seq are its head. It is 0 if the body has no head with the right seal.
func (s Sealer) HeadLen(body []byte, seq uint64) int {
	if len(body) == 0 || body[0] != '@' {
		return 0
	}
	body = body[:min(len(body), maxWireHead)]
	tilde := bytes.IndexByte(body, '~')
	end := tilde + 1 + sealLen
	if tilde < 0 || end >= len(body) || body[tilde-1] != ' ' || body[end] != ' ' {
		return 0
	}
	var want [sealLen]byte
	if !bytes.Equal(body[tilde+1:end], appendHex64(want[:0], s.seal(seq))) {
		return 0
	}
	return end + 1
}
