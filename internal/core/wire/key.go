package wire

import (
	"encoding/hex"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	// MaxKey is the longest idempotency key, in bytes.
	MaxKey = 128

	keyWord = " $key="
	// expiryRoom is the maximum encoded size of the $ttl and $hide fields together.
	expiryRoom = len(" $ttl=31622400000 $hide=1")
)

// KeyFits reports whether h.Key fits into a message with this head and a payload of the given size. h must have passed Check.
//
// Check does not count the key's size, so that a message that earlier releases accept without a key stays valid. KeyFits gives
// the same result for a kept value and for its republished copies.
func (h *Head) KeyFits(payload int) bool {
	size, _ := h.Check()
	size += len(keyWord) + escapedLen(h.Key)
	switch {
	case h.Version > 0:
		size += KeptRoom
	case h.TTL > 0 || h.Hidden:
		size += expiryRoom
	}
	return size <= maxWireHead && size+payload <= MaxBody
}

// KeyText formats an idempotency key for JSON, environment variables and MQTT. If the key is not text that all three can carry,
// the result is "hex:" followed by the key in hexadecimal. Replacing the bad bytes instead could make two keys equal.
func KeyText(key string) string {
	unfit := func(r rune) bool { return unicode.IsControl(r) || unicode.Is(unicode.Noncharacter_Code_Point, r) }
	if utf8.ValidString(key) && !strings.ContainsFunc(key, unfit) {
		return key
	}
	return "hex:" + hex.EncodeToString([]byte(key))
}
