package api

import (
	"regexp"
	"strings"
)

// quotedKey is a string of RFC 8941, section 3.3.3, that is not empty. The draft for Idempotency-Key asks for that form.
var quotedKey = regexp.MustCompile(`^"((?:[^"\\]|\\["\\])+)"$`)

var keyEscapes = strings.NewReplacer(`\"`, `"`, `\\`, `\`)

// unquoteKey returns the key that a header names, so that "k1" and k1 are one key.
func unquoteKey(header string) string {
	match := quotedKey.FindStringSubmatch(header)
	if match == nil {
		return header
	}
	return keyEscapes.Replace(match[1])
}
