// Package gauge measures how fast a peer's line brings bytes. It is pure.
//
// Lateness cannot tell a narrow line from a busy peer, but the reads can. A sender writes whole frames, so a read that ends within a
// frame has left bytes behind that were already sent. If the receiver is slow, they wait in its socket, and the next read returns at
// once. If the line is slow, the next read waits for them. A sample is therefore a read that begins and ends within frames, and its
// rate is its size by the time that it waited. Time outside of the read does not count, be it lost to a shortage of processors or to
// a slow disk. A pause within one read spoils one sample, and a verdict takes several.
//
// A verdict stands until the opposite is measured. A peer that has had little traffic has none.
package gauge

import (
	"slices"
	"time"
)

// Verdict is what the samples show of a line.
type Verdict uint8

// The verdicts. Their numbers are on the wire.
const (
	Unknown Verdict = iota
	Wide
	Narrow
)

func (v Verdict) String() string { return [...]string{"unknown", "wide", "narrow"}[v] }

const (
	// wideRate is the least that a wide line brings, in bytes a second. It drains the queue of a link in a quarter of a second.
	wideRate = 4 << 20
	// batch is how many samples are judged together. On a line of 2 Mbit/s they take 50 ms.
	batch = 8
	// outliers of a batch may be fast although the line is narrow: a reader that was held up finds several packets at once.
	outliers = 2
	// wideBytes must come in fast batches, with no slow one between them. After a lost packet, TCP hands over all that came
	// behind it at once, and on a line of 2 Mbit/s that can be over 128 KiB.
	wideBytes = 512 << 10
	// leastWait stands for the wait of a read that returned at once.
	leastWait = time.Microsecond
)

// Sample is one read that has begun and ended within what its sender wrote at once.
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

// Gauge takes the samples of all links of a peer. The zero value has none.
type Gauge struct {
	Reading

	rates     [batch]int64
	count     int // of rates
	fastBytes int // what the samples have brought since the last slow batch, up to wideBytes
}

// Add takes a sample, and reports whether the verdict has changed.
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
