package telemetry

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// traceLimitName is the variable that says how many messages a second are traced in the whole mesh.
const traceLimitName = "PEER_TRACE_LIMIT"

// traceRecordsName is the variable that has the peer's own records traced like other messages.
const traceRecordsName = "PEER_TRACE_RECORDS"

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
	// quiet peer has traces, however busy the other publishers are.
	reserveBurst = 5
	reserveRate  = 0.1
	// singleBurst and singleRate are the reserve that only single sends use. It covers what a person can type. A script that exceeds
	// it is told that its message is not sampled.
	singleBurst = 10
	singleRate  = 1
)

// limiter bounds the rate of traced messages in the whole mesh. Every peer sees every traced message and takes a token
// for it, so all peers have about the same bucket without a word between them. Any goroutine may use it.
//
// The zero value has no limit.
type limiter struct {
	mu      sync.Mutex // guards the buckets: a single send is decided on its caller's goroutine
	shared  bucket
	reserve bucket
	single  bucket
	history bucket        // for the hops of messages from before this peer's start
	refused atomic.Uint64 // messages that were not traced
}

func (l *limiter) setLimit(perSecond float64) {
	burst := max(traceBurst, perSecond)
	l.shared = bucket{rate: perSecond, burst: burst, tokens: burst}
	l.reserve = bucket{rate: reserveRate, burst: reserveBurst, tokens: reserveBurst}
	l.single = bucket{rate: singleRate, burst: singleBurst, tokens: singleBurst}
	l.history = l.shared
}

// admit decides on a message that is published here. Congested means that spans pile up at this peer. Each peer makes
// about one span for a message, so they probably pile up at the others too.
func (l *limiter) admit(now time.Time, congested bool) bool {
	return l.admitWith(&l.reserve, now, congested)
}

// admitSingle is admit for a single send.
func (l *limiter) admitSingle(now time.Time, congested bool) bool {
	return l.admitWith(&l.single, now, congested)
}

func (l *limiter) admitWith(reserve *bucket, now time.Time, congested bool) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.shared.rate == noTraceLimit {
		return true
	}
	l.shared.refill(now)
	reserve.refill(now)
	switch {
	case l.shared.tokens >= 1 && !congested:
	case reserve.tokens >= 1:
		reserve.take()
	default:
		l.refused.Add(1)
		return false
	}
	l.shared.take()
	return true
}

// admitHistory decides whether the hop of a message from before this peer's start gets a span. Such hops have a bucket of their own, so
// that a long copy costs no live message its trace.
func (l *limiter) admitHistory(now time.Time, congested bool) bool {
	if congested {
		return false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.shared.rate == noTraceLimit {
		return true
	}
	l.history.refill(now)
	if l.history.tokens < 1 {
		return false
	}
	l.history.take()
	return true
}

// observe counts a traced message of another publisher.
func (l *limiter) observe(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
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

// readTraceRecords reads whether the peers' own records are traced. What it cannot read is as if it were not set, and earns a warning.
func readTraceRecords(env func(string) string) (on bool, warning string) {
	value := env(traceRecordsName)
	on, err := strconv.ParseBool(cmp.Or(value, "false"))
	if err != nil {
		return false, fmt.Sprintf("%s=%s is ignored; set it to true or false", traceRecordsName, value)
	}
	return on, ""
}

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
