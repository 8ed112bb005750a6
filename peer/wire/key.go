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
	// expiryRoom is the most that $ttl and $hide take.
	expiryRoom = len(" $ttl=31622400000 $hide=1")
)

// KeyFits reports whether a head that Check has accepted has room for its key, beside a payload of a size. Check does not count the
// key, since earlier releases accept the message without it. A value and its copies get the same answer.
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

// KeyText is a key as JSON, variables and MQTT have it. One that they cannot all hold becomes hex: and its bytes, so that two keys
// stay two.
func KeyText(key string) string {
	unfit := func(r rune) bool { return unicode.IsControl(r) || unicode.Is(unicode.Noncharacter_Code_Point, r) }
	if utf8.ValidString(key) && !strings.ContainsFunc(key, unfit) {
		return key
	}
	return "hex:" + hex.EncodeToString([]byte(key))
}
