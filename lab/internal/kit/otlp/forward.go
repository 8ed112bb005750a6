package otlp

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/exporters/otlp/otlptrace"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/resolver"
	"google.golang.org/grpc/status"

	"hearsay/internal/otlpurl"
	"hearsay/internal/redact"
	"hearsay/internal/tracelabel"
)

const (
	// MaxWaiting is how many requests wait for the collector: 16 MB at most, as peers send them. Beyond it what comes is
	// dropped and counted, since the lab does not wait for a collector.
	MaxWaiting = 64
	// maxOwnWaiting is the further room for the lab's own traces, whose addresses are in its log.
	// Each request has the few kilobytes of a fault.
	maxOwnWaiting = 1024
	// flushFor is how long Close goes on sending.
	flushFor = 2 * time.Second
	// retryFirst and retryLast bound the pause between two attempts, and between two dials.
	retryFirst = 250 * time.Millisecond
	retryLast  = 2 * time.Second
	// reportAfter is how long a collector may be away before the lab says so.
	reportAfter = 5 * time.Second
)

// Forward passes traces on to the collector that OTEL_EXPORTER_OTLP_ENDPOINT names, by OpenTelemetry's own exporter. It keeps
// them while the collector is away. Nil passes nothing on.
type Forward struct {
	client    otlptrace.Client
	collector string      // its host and port
	secrets   redact.OTLP // gRPC and the collector may quote these in their errors
	payloads  bool        // the operator lets this collector have the titles and tags with payloads
	trouble   func(string)
	waiting   chan []*tracepb.ResourceSpans
	dropped   atomic.Uint64
	stopped   atomic.Bool // Close has given up, so errors are not the collector's
	closing   chan struct{}
	done      chan struct{}

	// Only the goroutine of run accesses these fields.
	away     bool   // the lab has said that the collector does not answer
	refused  bool   // the lab has said that the collector refuses traces
	reported uint64 // how many dropped requests the lab has reported
}

// NewForward reads the standard variables. Without OTEL_EXPORTER_OTLP_ENDPOINT it returns nil. An endpoint for traces
// takes precedence over that one. Trouble may be nil; it is told when the collector goes away or returns, and of its first refusal.
func NewForward(trouble func(string)) (*Forward, error) {
	endpoint := os.Getenv("OTEL_EXPORTER_OTLP_ENDPOINT")
	if endpoint == "" || strings.EqualFold(os.Getenv("OTEL_SDK_DISABLED"), "true") {
		return nil, nil
	}
	payloads, warning := tracelabel.Allowed(os.Getenv)
	if warning != "" && trouble != nil {
		trouble("forwarded " + warning)
	}
	const ofTraces = "OTEL_EXPORTER_OTLP_TRACES_ENDPOINT"
	if specific := strings.TrimSpace(os.Getenv(ofTraces)); specific != "" {
		return newForward(ofTraces, specific, payloads, trouble)
	}
	return newForward("OTEL_EXPORTER_OTLP_ENDPOINT", endpoint, payloads, trouble)
}

// NewForwardTo is NewForward to the collector at endpoint, whatever the variables say.
func NewForwardTo(endpoint string, trouble func(string)) (*Forward, error) {
	return newForward("--faults-to", endpoint, false, trouble)
}

// NewForwardAs is NewForwardTo for an endpoint that the user has named by another setting.
func NewForwardAs(setting, endpoint string, trouble func(string)) (*Forward, error) {
	return newForward(setting, endpoint, false, trouble)
}

// eachDial replaces gRPC's DNS resolver by one that leaves the look-up to each dial. The name of a
// stopped container does not resolve, and gRPC would then wait for up to two minutes to ask again.
// It would also wait for a TXT record, which a name server behind a VPN may never send.
type eachDial struct{ resolver.Builder }

func (eachDial) Scheme() string { return "dns" }

// newForward names the setting in its errors.
func newForward(setting, endpoint string, payloads bool, trouble func(string)) (*Forward, error) {
	u, err := url.Parse(endpoint)
	if err != nil || u.Host == "" {
		return nil, fmt.Errorf("%s=%s is not an address: write it as http://host:4317", setting, redact.URL(endpoint))
	}
	pauses := backoff.Config{BaseDelay: retryFirst, Multiplier: 1.6, Jitter: 0.2, MaxDelay: retryLast}
	options := []otlptracegrpc.Option{
		otlptracegrpc.WithEndpointURL(otlpurl.ForGRPC(u)),
		otlptracegrpc.WithDialOption(
			grpc.WithResolvers(eachDial{resolver.Get("passthrough")}),
			grpc.WithConnectParams(grpc.ConnectParams{Backoff: pauses, MinConnectTimeout: reportAfter}),
		),
		otlptracegrpc.WithRetry(otlptracegrpc.RetryConfig{
			Enabled: true, InitialInterval: retryFirst, MaxInterval: retryLast, MaxElapsedTime: reportAfter,
		}),
	}
	f := &Forward{
		client: otlptracegrpc.NewClient(options...), collector: u.Host, payloads: payloads, trouble: trouble,
		waiting: make(chan []*tracepb.ResourceSpans, MaxWaiting+maxOwnWaiting), closing: make(chan struct{}), done: make(chan struct{}),
	}
	f.secrets = redact.ReadOTLP(os.Getenv)
	f.secrets.AddEndpoint(endpoint)
	if err := f.client.Start(context.Background()); err != nil {
		return nil, fmt.Errorf("%s: %s", setting, f.secrets.Hide(err.Error()))
	}
	go f.run()
	return f, nil
}

// put leaves spans for the collector. It never blocks.
func (f *Forward) put(spans []*tracepb.ResourceSpans) {
	if f == nil {
		return
	}
	if len(f.waiting) >= MaxWaiting && !slices.ContainsFunc(spans, isLabs) {
		f.dropped.Add(1)
		return
	}
	select {
	case f.waiting <- spans:
	default:
		f.dropped.Add(1)
	}
}

// isLabs reports whether the spans are those of the service lab, which has the root of a fault's trace.
func isLabs(rs *tracepb.ResourceSpans) bool { return readResource(rs.Resource).Service == "lab" }

func (f *Forward) run() {
	defer close(f.done)
	for {
		select {
		case spans := <-f.waiting:
			f.send(spans)
		case <-f.closing:
			if len(f.waiting) == 0 {
				return
			}
			f.send(<-f.waiting)
		}
	}
}

// send returns once the collector has taken or refused the spans, or Close has been called.
func (f *Forward) send(spans []*tracepb.ResourceSpans) {
	if !f.payloads {
		spans = withoutPayloads(spans)
	}
	for {
		err := f.client.UploadTraces(context.Background(), spans)
		if err == nil {
			f.noteAccepted()
			return
		}
		f.noteError(err)
		if !isAbsence(err) || !f.pause() {
			f.dropped.Add(1)
			return
		}
	}
}

// isAbsence reports whether an export has failed without an answer of the collector.
func isAbsence(err error) bool {
	code := status.Code(err)
	return code == codes.Unavailable || code == codes.DeadlineExceeded || code == codes.Canceled ||
		errors.Is(err, context.DeadlineExceeded) || errors.Is(err, context.Canceled)
}

// pause waits before the next attempt. It returns false once Close has been called.
func (f *Forward) pause() bool {
	select {
	case <-f.closing:
		return false
	case <-time.After(retryFirst):
		return true
	}
}

func (f *Forward) noteError(err error) {
	switch {
	case isAbsence(err) && !f.away:
		f.away = true
		f.say("the collector at %s does not answer. Start it, and it gets the traces that wait for it (%s)", f.collector, f.secrets.Hide(err.Error()))
	case !isAbsence(err) && !f.refused && !f.stopped.Load():
		f.refused = true
		f.say("the collector at %s refuses traces. Check that it takes OTLP over gRPC on that port (%s)", f.collector, f.secrets.Hide(err.Error()))
	}
}

func (f *Forward) noteAccepted() {
	if !f.away {
		return
	}
	f.away = false
	lost := ""
	if dropped := f.dropped.Load(); dropped > f.reported {
		lost = fmt.Sprintf(", except for %d batches of spans that found no room", dropped-f.reported)
		f.reported = dropped
	}
	f.say("the collector at %s answers again, and gets the traces that have waited%s", f.collector, lost)
}

func (f *Forward) say(format string, args ...any) {
	if f.trouble != nil {
		f.trouble(fmt.Sprintf(format, args...))
	}
}

// Close sends what waits, for a short while, and ends the connection.
func (f *Forward) Close() {
	if f == nil {
		return
	}
	close(f.closing)
	ctx, cancel := context.WithTimeout(context.Background(), flushFor)
	defer cancel()
	select {
	case <-f.done:
	case <-ctx.Done():
	}
	f.stopped.Store(true)
	f.client.Stop(ctx) // what is being sent still is given up; all that waits then fails at once
	<-f.done
}
