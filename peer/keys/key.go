// Package keys lets only those who hold a key take part in a mesh.
//
// A key file names up to MaxKeys keys. A Ring holds them for one process, together with an Ed25519 identity that the
// process makes at its start. From them come the three things that a keyed mesh needs:
//
//   - Client and Server put TLS 1.3 on a connection. The far side must show a certificate that one of our keys vouches
//     for, and its peer ID is the hash of its public key.
//   - Sign and Verify protect announcements, which travel by UDP.
//   - TLS is the configuration by which the HTTP API admits members alone.
//
// A nil *Ring is an open mesh: all methods that a peer calls work on it and change nothing.
package keys

import (
	"bytes"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base32"
	"errors"
	"fmt"
	"strings"
)

const (
	prefix      = "hearsay-key-1:"
	secretLen   = 32
	checksumLen = 3 // 35 bytes are 56 characters of base32, without padding
	textLen     = len(prefix) + (secretLen+checksumLen)*8/5
)

var encoding = base32.NewEncoding("abcdefghijklmnopqrstuvwxyz234567")

// Key is what one key is used as. The key itself is not kept.
type Key struct {
	vouch [sha256.Size]byte // signs the public keys of members
	word  [sha256.Size]byte // signs announcements
	mark  [4]byte           // names the key and tells nothing of it
}

// Generate returns the text of a new key, as it stands in a key file.
func Generate() string {
	secret := make([]byte, secretLen, secretLen+checksumLen)
	rand.Read(secret)
	return prefix + encoding.EncodeToString(append(secret, checksum(secret)...))
}

// Parse reads the text of a key. Its errors do not quote the text.
func Parse(text string) (Key, error) {
	digits, ok := strings.CutPrefix(text, prefix)
	if !ok {
		return Key{}, fmt.Errorf("a key begins with %s and this text does not; `hearsay keygen` makes a key", prefix)
	}
	if len(text) != textLen {
		return Key{}, fmt.Errorf("a key has %d characters, and this one has %d; copy the line again", textLen, len(text))
	}
	data, err := encoding.DecodeString(digits)
	if err != nil || len(data) != secretLen+checksumLen || // as with a carriage return in it, which base32 skips
		!bytes.Equal(checksum(data[:secretLen]), data[secretLen:]) {
		return Key{}, errors.New("the key is mistyped: its checksum is wrong; copy the line again")
	}
	return derive(data[:secretLen]), nil
}

// checksum finds typing errors.
func checksum(secret []byte) []byte {
	sum := sha256.Sum256(append([]byte(prefix), secret...))
	return sum[:checksumLen]
}

func derive(secret []byte) (k Key) {
	for info, out := range map[string][]byte{"vouch": k.vouch[:], "word": k.word[:], "mark": k.mark[:]} {
		derived, err := hkdf.Key(sha256.New, secret, nil, prefix+info, len(out))
		if err != nil {
			panic("keys: " + err.Error()) // the length is fixed
		}
		copy(out, derived)
	}
	return k
}

func mac(key, data []byte) []byte {
	h := hmac.New(sha256.New, key)
	h.Write(data)
	return h.Sum(nil)
}
