// Package correlation lets an MQTT 5 client match a reply from a non-MQTT program to its request.
package correlation

import (
	"slices"

	"hearsay/internal/core/wire"
)

// Header is the header that holds a message's Correlation Data, in base64.
const Header = "mqtt-correlation"

// Answer returns the reply's headers with the request's Correlation Data added, unless the reply already has its own.
func Answer(request, answer []wire.Header) []wire.Header {
	isData := func(h wire.Header) bool { return h.Key == Header }
	i := slices.IndexFunc(request, isData)
	if i < 0 || slices.ContainsFunc(answer, isData) {
		return answer
	}
	return append(slices.Clip(answer), request[i])
}
