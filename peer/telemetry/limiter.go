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

// traceLimitName is the environment variable that limits the traced messages per second in the whole mesh.
const traceLimitName = "PEER_TRACE_LIMIT"

// traceRecordsName is the environment variable that enables tracing for the internal records that a peer publishes.
const traceRecordsName = "PEER_TRACE_RECORDS"

const (
	// defaultTraceLimit is high enough to trace every message at 1,000 a second, even if the rate is uneven.
	defaultTraceLimit = 1500
	// noTraceLimit represents the setting "none".
	noTraceLimit = 0
	// traceBurst is the minimum burst size. After an idle period, this many messages are all traced, for example the lines of a
	// pasted file.
	traceBurst = 1000
	// traceDebt limits how far the mesh-wide token bucket can go below zero. Several publishers may
	// each take the last token at the same time, and the negative balance makes up for that.
	// Without a limit, a peer that ignores PEER_TRACE_LIMIT could run up a debt that stops tracing
	// long after it has left.
	traceDebt = 100
	// reserveBurst and reserveRate configure each publisher's own token bucket, which it uses when the shared bucket is empty.
	// So a quiet peer still gets traces, however busy the other publishers are.
	reserveBurst = 5
	reserveRate  = 0.1
	// singleBurst and singleRate configure a token bucket for messages that a person sends by hand
	// (node.Post.Single). It is used when the mesh-wide bucket is empty, and allows about as many
	// messages as a person can type. A script that sends faster is told that its message was not
	// sampled.
	singleBurst = 10
	singleRate  = 1
)

// limiter limits the rate of traced messages in the whole mesh. Every peer receives every traced message and takes a token for
// it. So the token buckets of all peers stay roughly equal without any coordination. It is safe for concurrent use.
//
// The zero value has no limit.
type limiter struct {
	mu      sync.Mutex // guards the buckets, because admitSingle runs on the publishing goroutine
	shared  bucket
	reserve bucket
	single  bucket
	history bucket        // for backfilled messages, which were published before this peer started
	refused atomic.Uint64 // messages that were not traced
}

func (l *limiter) setLimit(perSecond float64) {
	burst := max(traceBurst, perSecond)
	l.shared = bucket{rate: perSecond, burst: burst, tokens: burst}
	l.reserve = bucket{rate: reserveRate, burst: reserveBurst, tokens: reserveBurst}
	l.single = bucket{rate: singleRate, burst: singleBurst, tokens: singleBurst}
	l.history = l.shared
}

// admit reports whether to trace a message that this peer publishes. congested means that spans are queueing up at this peer.
// Every peer creates about one span for each message, so the other peers are probably congested too.
func (l *limiter) admit(now time.Time, congested bool) bool {
	return l.admitWith(&l.reserve, now, congested)
}

// admitSingle is like admit, for a message that a person sends by hand (node.Post.Single). Such
// messages have their own token bucket to fall back on.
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

// admitHistory reports whether a backfilled message gets its own span. Backfill has a separate token bucket, so that a long
// backfill does not use up the tokens of live messages.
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

// observe takes a token for a traced message from another publisher.
func (l *limiter) observe(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.shared.refill(now)
	l.shared.take()
}

// bucket is a token bucket whose balance can be negative.
type bucket struct {
	rate   float64 // tokens a second
	burst  float64 // the maximum number of tokens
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

// readTraceRecords reads PEER_TRACE_RECORDS. For an invalid value it returns false and a warning.
func readTraceRecords(env func(string) string) (on bool, warning string) {
	value := env(traceRecordsName)
	on, err := strconv.ParseBool(cmp.Or(value, "false"))
	if err != nil {
		return false, fmt.Sprintf("%s=%s is ignored; set it to true or false", traceRecordsName, value)
	}
	return on, ""
}

// readTraceLimit reads PEER_TRACE_LIMIT. For an invalid value it returns the default and a warning.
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
