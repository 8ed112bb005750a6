package otlp

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.opentelemetry.io/otel/exporters/otlp/otlptrace"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/grpc"
)

const (
	// MaxWaiting is how many requests wait for the collector: 16 MB at most, as peers send them. Beyond it what comes is
	// dropped and counted, since the lab does not wait for a collector.
	MaxWaiting = 64
	// flushFor is how long Close goes on sending.
	flushFor = 2 * time.Second
)

// Forward passes traces on to the collector that OTEL_EXPORTER_OTLP_ENDPOINT names, by OpenTelemetry's own exporter. Nil passes
// nothing on.
type Forward struct {
	client  otlptrace.Client
	setting string
	trouble func(string)
	once    sync.Once
	waiting chan []*tracepb.ResourceSpans
	dropped atomic.Uint64
	closing chan struct{}
	done    chan struct{}
}

// NewForward reads the standard variables. Without an endpoint it returns nil. Trouble may be nil; it is told of errors, once.
func NewForward(trouble func(string)) (*Forward, error) {
	endpoint := os.Getenv("OTEL_EXPORTER_OTLP_ENDPOINT")
	if endpoint == "" || strings.EqualFold(os.Getenv("OTEL_SDK_DISABLED"), "true") {
		return nil, nil
	}
	return newForward("OTEL_EXPORTER_OTLP_ENDPOINT", endpoint, trouble)
}

// NewForwardTo is NewForward to the collector at endpoint, whatever the variables say.
func NewForwardTo(endpoint string, trouble func(string)) (*Forward, error) {
	return newForward("--faults-to", endpoint, trouble, otlptracegrpc.WithEndpointURL(endpoint))
}

// newForward names the setting in its errors.
func newForward(setting, endpoint string, trouble func(string), options ...otlptracegrpc.Option) (*Forward, error) {
	if u, err := url.Parse(endpoint); err != nil || u.Host == "" {
		return nil, fmt.Errorf("%s=%s is not an address: write it as http://host:4317", setting, endpoint)
	}
	// Otherwise gRPC first waits for a TXT record, which a name server behind a VPN may never send.
	options = append(options, otlptracegrpc.WithDialOption(grpc.WithDisableServiceConfig()))
	f := &Forward{
		client: otlptracegrpc.NewClient(options...), setting: setting, trouble: trouble,
		waiting: make(chan []*tracepb.ResourceSpans, MaxWaiting), closing: make(chan struct{}), done: make(chan struct{}),
	}
	if err := f.client.Start(context.Background()); err != nil {
		return nil, err
	}
	go f.run()
	return f, nil
}

// put leaves spans for the collector. It never blocks.
func (f *Forward) put(spans []*tracepb.ResourceSpans) {
	if f == nil {
		return
	}
	select {
	case f.waiting <- spans:
	default:
		f.dropped.Add(1)
	}
}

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

func (f *Forward) send(spans []*tracepb.ResourceSpans) {
	err := f.client.UploadTraces(context.Background(), spans)
	if err == nil {
		return
	}
	if f.dropped.Add(1); f.trouble != nil {
		f.once.Do(func() {
			f.trouble("traces are not forwarded: is " + f.setting + " right, and does the collector run? " + err.Error())
		})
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
	f.client.Stop(ctx) // what is being sent still is given up; all that waits then fails at once
	<-f.done
}
