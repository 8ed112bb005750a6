package telemetry

import (
	"context"
	"math"
	"net/http"
	"strconv"
	"sync"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"
)

// maxThrottle bounds the pause that a collector can ask for, so that one wrong answer does not end all exports.
const maxThrottle = time.Hour

// throttle holds back one signal's exports for as long as the collector has asked (OTLP, section "Throttling"). The exporters
// heed such a wish within one export, and forget it at the next.
type throttle struct {
	now func() time.Time

	mu     sync.Mutex
	until  time.Time
	reason string // of the answer that asked for the pause
}

// intercept is a gRPC interceptor. During a pause it fails at once, and says how much of the pause is left.
func (t *throttle) intercept(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	t.mu.Lock()
	left := t.until.Sub(t.now())
	reason := t.reason
	t.mu.Unlock()
	if left > 0 {
		return unavailable(reason, left)
	}
	err := invoke(ctx, method, request, reply, conn, options...)
	if delay := retryDelay(err); delay > 0 {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.until = t.now().Add(delay)
		t.reason = "the collector has asked for a pause of " + delay.String() + ": " + status.Convert(err).Message()
	}
	return err
}

// unavailable is the error of an export that may be tried again, after the delay if that is positive.
func unavailable(reason string, delay time.Duration) error {
	s := status.New(codes.Unavailable, valid(reason))
	if detailed, err := s.WithDetails(&errdetails.RetryInfo{RetryDelay: durationpb.New(delay)}); err == nil && delay > 0 {
		s = detailed
	}
	return s.Err()
}

// retryDelay is the pause that an error asks for, or zero.
func retryDelay(err error) time.Duration {
	for _, detail := range status.Convert(err).Details() {
		if info, ok := detail.(*errdetails.RetryInfo); ok {
			return min(max(info.GetRetryDelay().AsDuration(), 0), maxThrottle)
		}
	}
	return 0
}

// retryAfter reads the header Retry-After, which has seconds or a date. A date counts from the answer's own, since the
// two clocks may differ.
func retryAfter(header http.Header, now time.Time) time.Duration {
	value := header.Get("Retry-After")
	if seconds, err := strconv.ParseUint(value, 10, 64); err == nil {
		return time.Duration(min(seconds, math.MaxInt32)) * time.Second
	}
	until, err := http.ParseTime(value)
	if err != nil {
		return 0
	}
	if sent, err := http.ParseTime(header.Get("Date")); err == nil {
		now = sent
	}
	return max(until.Sub(now), 0)
}
