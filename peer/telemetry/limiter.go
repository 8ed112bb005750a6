package telemetry

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

// traceLimitName is the variable that says how many messages a second are traced in the whole mesh.
const traceLimitName = "PEER_TRACE_LIMIT"

const (
	// defaultTraceLimit leaves every message traced at 1,000 a second, with room for an uneven pace.
	defaultTraceLimit = 1500
	// noTraceLimit is what "none" stands for.
	noTraceLimit = 0
	// traceBurst is the least number of messages that are traced after a quiet time: a pasted file, or an experiment.
	traceBurst = 1000
	// traceDebt bounds how far the shared bucket goes below zero. Publishers that take its last token at the same time
	// pay that back, but a peer that ignores the limit does not stop tracing for long after it has gone.
	traceDebt = 100
	// reserveBurst and reserveRate are each publisher's own traces, for when the shared ones are used up. With them a
	// message that a person sends has a trace, however busy the other publishers are.
	reserveBurst = 5
	reserveRate  = 0.1
)

// limiter bounds the rate of traced messages in the whole mesh. Every peer sees every traced message and takes a token
// for it, so all peers have about the same bucket without a word between them. The event loop owns it.
//
// The zero value has no limit.
type limiter struct {
	shared  bucket
	reserve bucket
	refused atomic.Uint64 // messages that were not traced; any goroutine may read it
}

func (l *limiter) setLimit(perSecond float64) {
	burst := max(traceBurst, perSecond)
	l.shared = bucket{rate: perSecond, burst: burst, tokens: burst}
	l.reserve = bucket{rate: reserveRate, burst: reserveBurst, tokens: reserveBurst}
}

// admit decides on a message that is published here. Congested means that spans pile up at this peer. Each peer makes
// about one span for a message, so they probably pile up at the others too.
func (l *limiter) admit(now time.Time, congested bool) bool {
	if l.shared.rate == noTraceLimit {
		return true
	}
	l.shared.refill(now)
	l.reserve.refill(now)
	switch {
	case l.shared.tokens >= 1 && !congested:
	case l.reserve.tokens >= 1:
		l.reserve.take()
	default:
		l.refused.Add(1)
		return false
	}
	l.shared.take()
	return true
}

// observe counts a traced message of another publisher.
func (l *limiter) observe(now time.Time) {
	l.shared.refill(now)
	l.shared.take()
}

// bucket is a token bucket that can be in debt.
type bucket struct {
	rate   float64 // tokens a second
	burst  float64 // the most tokens
	tokens float64
	filled time.Time // when tokens was last brought up to date
}

func (b *bucket) refill(now time.Time) {
	if now.After(b.filled) {
		b.tokens = min(b.burst, b.tokens+b.rate*now.Sub(b.filled).Seconds())
		b.filled = now
	}
}

func (b *bucket) take() { b.tokens = max(-traceDebt, b.tokens-1) }

// readTraceLimit reads the limit. What it cannot read is as if it were not set, and earns a warning.
func readTraceLimit(env func(string) string) (perSecond float64, warning string) {
	value := env(traceLimitName)
	if value == "" {
		return defaultTraceLimit, ""
	}
	if strings.EqualFold(value, "none") {
		return noTraceLimit, ""
	}
	perSecond, err := strconv.ParseFloat(value, 64)
	if err == nil && perSecond > 0 && !math.IsInf(perSecond, 0) {
		return perSecond, ""
	}
	return defaultTraceLimit, fmt.Sprintf("%s=%s is ignored; set it to a number of messages a second above 0, such as %d, or to none",
		traceLimitName, value, defaultTraceLimit)
}
