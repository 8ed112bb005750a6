// Package gauge estimates the incoming bandwidth of a peer's network connection, which it calls the line. The package is
// pure.
//
// Message delay cannot distinguish a slow line from a busy peer, but the timing of socket reads can. A sender writes whole
// frames. So if a read ends in the middle of a frame, the rest of that frame has already been sent. If the receiver is slow,
// the rest is waiting in its socket, and the next read returns immediately. If the line is slow, the next read blocks.
//
// A sample is therefore a read that starts and ends in the middle of a frame. Its rate is its size divided by the time that
// it blocked. Time outside the read, such as a wait for a CPU or a slow disk, does not count. A pause during a read spoils
// only one sample, and a verdict needs several.
//
// A verdict remains valid until the opposite is measured. A peer that has had little traffic has no verdict.
package gauge

import (
	"slices"
	"time"
)

// Verdict classifies a network connection as fast (Wide) or slow (Narrow).
type Verdict uint8

// These are the verdicts. Their numeric values are part of the wire format.
const (
	Unknown Verdict = iota
	Wide
	Narrow
)

func (v Verdict) String() string { return [...]string{"unknown", "wide", "narrow"}[v] }

const (
	// wideRate is the lowest rate that counts as Wide, in bytes per second. At this rate a link's queue drains in a quarter
	// of a second.
	wideRate = 4 << 20
	// batch is the number of samples that are evaluated together. At 2 Mbit/s, collecting that many takes 50 ms.
	batch = 8
	// outliers is the number of fastest samples that are ignored in each batch. Even on a slow connection, a delayed reader
	// finds several packets at once.
	outliers = 2
	// wideBytes is how many bytes must arrive in consecutive fast batches before the verdict is Wide. After a lost packet,
	// TCP delivers all later data at once. At 2 Mbit/s that burst can exceed 128 KiB.
	wideBytes = 512 << 10
	// leastWait is the wait that is assumed for a read that returned immediately.
	leastWait = time.Microsecond
)

// Sample is one socket read that started and ended inside data that the sender wrote in one piece.
type Sample struct {
	Bytes  int
	Waited time.Duration
}

// Reading is a verdict, and the last measurement that supports it.
type Reading struct {
	Verdict Verdict
	Rate    int64     // in bytes a second, on one link
	At      time.Time // zero if the verdict is Unknown
}

// Gauge collects the samples of all links of a peer. The zero value has no samples.
type Gauge struct {
	Reading

	rates     [batch]int64
	count     int // count is the number of samples in rates.
	fastBytes int // fastBytes counts the bytes sampled since the last slow batch, up to wideBytes.
}

// Add records a sample, and reports whether the verdict has changed.
func (g *Gauge) Add(now time.Time, bytes int, waited time.Duration) (changed bool) {
	g.rates[g.count] = int64(bytes) * int64(time.Second) / int64(max(waited, leastWait))
	g.fastBytes = min(g.fastBytes+bytes, wideBytes)
	if g.count++; g.count < batch {
		return false
	}
	g.count = 0
	slices.Sort(g.rates[:])
	before := g.Verdict
	switch rate := g.rates[batch-1-outliers]; {
	case rate < wideRate:
		g.fastBytes = 0
		g.Reading = Reading{Narrow, rate, now}
	case g.fastBytes == wideBytes:
		g.Reading = Reading{Wide, rate, now}
	}
	return g.Verdict != before
}
