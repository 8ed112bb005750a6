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

// maxThrottle limits the pause that a collector can request, so that one bad response cannot stop exports permanently.
const maxThrottle = time.Hour

// throttle pauses the exports of one signal for as long as the collector has requested (OTLP, section "Throttling"). The SDK's
// exporters honor such a request only within one export, and forget it at the next.
type throttle struct {
	now func() time.Time

	mu     sync.Mutex
	until  time.Time
	reason string // the error message for exports that fail during the pause
}

// intercept is a gRPC interceptor. During a pause it fails immediately, with the remaining time as the retry delay.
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

// unavailable returns a retryable export error. If delay is positive, the error includes it as the retry delay.
func unavailable(reason string, delay time.Duration) error {
	s := status.New(codes.Unavailable, valid(reason))
	if detailed, err := s.WithDetails(&errdetails.RetryInfo{RetryDelay: durationpb.New(delay)}); err == nil && delay > 0 {
		s = detailed
	}
	return s.Err()
}

// retryDelay returns the retry delay that err requests, up to maxThrottle. It returns zero if err requests none.
func retryDelay(err error) time.Duration {
	for _, detail := range status.Convert(err).Details() {
		if info, ok := detail.(*errdetails.RetryInfo); ok {
			return min(max(info.GetRetryDelay().AsDuration(), 0), maxThrottle)
		}
	}
	return 0
}

// retryAfter returns the delay in the Retry-After header, which holds seconds or a date. A date is compared with the response's
// Date header if there is one, because the collector's clock may differ from ours.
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
