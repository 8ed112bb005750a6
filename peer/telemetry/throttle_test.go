package telemetry

import (
	"context"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	statuspb "google.golang.org/genproto/googleapis/rpc/status"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
)

func TestExportsGoOnWhenThePauseIsOver(t *testing.T) {
	now := time.Unix(0, 0)
	pauses := throttle{now: func() time.Time { return now }}
	var calls []int64
	busy := func(context.Context, string, any, any, *grpc.ClientConn, ...grpc.CallOption) error {
		calls = append(calls, now.Unix())
		return unavailable("busy", 30*time.Second)
	}
	for ; now.Unix() < 60; now = now.Add(time.Second) {
		err := pauses.intercept(t.Context(), "", nil, nil, nil, busy)
		if want := time.Duration(30-now.Unix()%30) * time.Second; !temporary(err) || retryDelay(err) != want {
			t.Fatalf("at %d s the error is %v with a delay of %v, want %v", now.Unix(), err, retryDelay(err), want)
		}
	}
	if len(calls) != 2 || calls[1] != 30 {
		t.Errorf("the collector was called at %v, want at 0 and 30 s", calls)
	}
}

func TestACollectorThatAsksForAPauseIsLeftAlone(t *testing.T) {
	var posts atomic.Int32
	e := exportersTo(t, func(w http.ResponseWriter, _ *http.Request) {
		posts.Add(1)
		w.Header().Set("Retry-After", "1800")
		w.WriteHeader(http.StatusTooManyRequests)
	})
	for range 3 {
		if err := e.spans.UploadTraces(t.Context(), oneSpan); !temporary(err) || retryDelay(err) < 20*time.Minute {
			t.Errorf("the error is %v, with a delay of %v", err, retryDelay(err))
		}
	}
	if posts.Load() != 1 {
		t.Errorf("the collector got %d requests", posts.Load())
	}
}

func TestRetryAfterHasSecondsOrADate(t *testing.T) {
	for value, want := range map[string]time.Duration{
		"30": 30 * time.Second, "Thu, 01 Jan 2026 00:01:00 GMT": time.Minute, "99999999999999": maxThrottle,
		"": 0, "-1": 0, "soon": 0, "Wed, 31 Dec 2025 00:00:00 GMT": 0,
	} {
		header := http.Header{"Retry-After": {value}, "Date": {"Thu, 01 Jan 2026 00:00:00 GMT"}}
		if got := retryDelay(unavailable("busy", retryAfter(header, time.Unix(0, 0)))); got != want {
			t.Errorf("%q is %v, want %v", value, got, want)
		}
	}
}

func TestARefusalKeepsItsReason(t *testing.T) {
	encoded, err := proto.Marshal(&statuspb.Status{Message: "no such tenant"})
	if err != nil {
		t.Fatal(err)
	}
	for kind, body := range map[string]string{protobufType: string(encoded), "text/plain": "no such tenant\n" + strings.Repeat("x", 5000)} {
		e := exportersTo(t, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", kind)
			w.WriteHeader(http.StatusBadRequest)
			_, _ = w.Write([]byte(body))
		})
		err := e.spans.UploadTraces(t.Context(), oneSpan)
		if err == nil || !strings.Contains(err.Error(), `400 Bad Request: "no such tenant`) || len(err.Error()) > 2*maxReason {
			t.Errorf("%s: %v", kind, err)
		}
	}
}
