package nemesis_test

import (
	"slices"
	"time"
)

const (
	// memoryBytes is how much of its log a peer with a folder holds in memory at most: see docs/reference/storage.md.
	memoryBytes = 64 << 20
	// toleratedOutage is how long a disk may take nothing, with memory full, before the peer's readers go on without the messages.
	toleratedOutage = 30 * time.Second
	// outageNoticedWithin is how long a peer may need to find its disk mended. It retries every two seconds, and the rest is for
	// a busy machine.
	outageNoticedWithin = 10 * time.Second
)

// An outage is a time in which a peer's disk was frozen or full. It is measured, since a busy machine prolongs a step.
type outage struct {
	Machine  string
	From, To time.Duration
}

// withoutExcused returns those of a reader's lacking writes that no outage excuses. An outage excuses the writes up to its end,
// and only as many as the reader was told of.
func (h history) withoutExcused(r reading, lacking []write) []write {
	var excusedUntil time.Duration
	for _, o := range h.Outages {
		end := o.To + outageNoticedWithin
		if o.To-o.From > toleratedOutage && h.floodedBytes(o.To) > memoryBytes && r.wasAt(o.Machine, o.From, end) {
			excusedUntil = max(excusedUntil, end)
		}
	}
	told := 0
	for _, d := range r.Got {
		told += d.Missed
	}
	var rest []write
	for _, w := range lacking {
		if w.Begun < excusedUntil && told > 0 {
			told--
		} else {
			rest = append(rest, w)
		}
	}
	return rest
}

// floodedBytes is the size of the floods' messages that were begun before a time.
func (h history) floodedBytes(before time.Duration) (bytes int) {
	for _, w := range h.Writes {
		if w.Padded && w.Begun < before {
			bytes += paddingBytes
		}
	}
	return bytes
}

// wasAt reports whether the reader used a peer at some moment between two times.
func (r reading) wasAt(machine string, from, to time.Duration) bool {
	for _, v := range slices.Backward(r.Visits) {
		if v.Machine == machine && v.At <= to {
			return true
		}
		if v.At <= from {
			break
		}
	}
	return false
}
