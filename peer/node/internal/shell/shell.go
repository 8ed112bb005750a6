package shell

import (
	"context"
	cryptorand "crypto/rand"
	"encoding/binary"
	"log/slog"
	"math/rand/v2"
	"time"

	"go.opentelemetry.io/otel/trace"

	"hearsay/peer/internal/loop"
	"hearsay/peer/mesh"
	"hearsay/peer/wire"
)

// Shell is what all parts of a node share.
type Shell struct {
	*loop.Loop
	// ID and Mesh are set once the data folder has been read and the sockets are open.
	ID   wire.ID
	Mesh *mesh.Mesh
	// Log is the operator's log. It limits no rate: a warning that can repeat goes through Warn. The log of messages is Mesh.Log.
	Log *slog.Logger

	warnings map[string]RateLimit // limits the rate of each warning, by its text
}

// New returns a shell that has no core yet.
func New(l *loop.Loop, log *slog.Logger) *Shell {
	return &Shell{Loop: l, Log: log, warnings: map[string]RateLimit{}}
}

// Warn logs a warning, and the same text again after WarnEvery at the earliest. It runs on the loop.
func (s *Shell) Warn(text string, args ...any) {
	r := s.warnings[text]
	ok, suppressed := r.Take(time.Now(), 1)
	s.warnings[text] = r
	if !ok {
		return
	}
	if suppressed > 0 {
		args = append(args, "unlogged_before", suppressed)
	}
	s.Log.Warn(text, args...)
}

// WarnedAt is when Warn last logged a text, or zero. It runs on the loop.
func (s *Shell) WarnedAt(text string) time.Time { return s.warnings[text].periodBegan }

// NoRoom is how many old messages have come and found the log full of newer ones. It runs on the loop.
func (s *Shell) NoRoom() uint64 { return s.Mesh.Log().Limits()["no-room"] }

// NewRand returns a source of randomness. A seed of zero is drawn.
func NewRand(seed uint64) *rand.Rand {
	if seed != 0 {
		return rand.New(rand.NewPCG(seed, ^seed))
	}
	var buf [16]byte
	_, _ = cryptorand.Read(buf[:]) // it never fails
	return rand.New(rand.NewPCG(binary.LittleEndian.Uint64(buf[:8]), binary.LittleEndian.Uint64(buf[8:])))
}

// InTrace returns a context whose span is c: what is published or logged with it belongs to that trace.
func InTrace(ctx context.Context, c wire.Context) context.Context {
	if !c.Valid() {
		return ctx
	}
	return trace.ContextWithRemoteSpanContext(ctx, trace.NewSpanContext(trace.SpanContextConfig{
		TraceID: trace.TraceID(c.Trace), SpanID: trace.SpanID(c.Span), TraceFlags: trace.TraceFlags(0).WithSampled(c.Sampled), Remote: true,
	}))
}
