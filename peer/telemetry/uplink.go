package telemetry

import (
	"time"

	"google.golang.org/protobuf/encoding/protowire"
)

// leastRequestBytes is the smallest limit for a request. It has room for a few spans, and takes two
// seconds at 16 kbit/s.
const leastRequestBytes = 4 << 10

// uplinkFit adapts the size of requests to the uplink. A request that takes longer than the timeout
// would otherwise be repeated for ever, and fill the line.
type uplinkFit struct {
	bytes   int           // bytes is the present limit for a request.
	timeout time.Duration // timeout is that of one attempt.
}

// observe adjusts the limit after an attempt with a request of the given size.
func (f *uplinkFit) observe(bytes int, took time.Duration, accepted bool) {
	switch {
	case !accepted && took > f.timeout*3/4:
		f.bytes = max(bytes/4, leastRequestBytes)
	case accepted && took < f.timeout/4 && bytes > f.bytes/2:
		f.bytes = min(2*f.bytes, requestBytes)
	}
}

// cut returns the first spans that fit into the given size, but at least one, and the rest.
func (s encodedSpans) cut(bytes int) (head, rest encodedSpans) {
	if len(s.data) <= bytes {
		return s, encodedSpans{}
	}
	end, count := 0, 0
	for {
		_, _, size := protowire.ConsumeField(s.data[end:])
		if count > 0 && (count == s.n || end+size > bytes) {
			return encodedSpans{s.data[:end], count}, encodedSpans{s.data[end:], s.n - count}
		}
		end += size
		count++
	}
}
