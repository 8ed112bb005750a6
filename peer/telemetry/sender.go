package telemetry

import (
	"context"
	"errors"
	"strings"
	"time"

	"go.opentelemetry.io/otel/exporters/otlp/otlptrace"
	"go.opentelemetry.io/otel/sdk/resource"
	commonpb "go.opentelemetry.io/proto/otlp/common/v1"
	resourcepb "go.opentelemetry.io/proto/otlp/resource/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

// sender exports the queued spans to the collector. It retries for as long as the collector is unreachable, because the spans
// from a network fault are the ones that users most want to see.
type sender struct {
	settings batchSettings
	client   otlptrace.Client
	guard    *guard
	envelope *tracepb.ResourceSpans
	fit      uplinkFit

	mesh, messages *backlog
	ready          chan struct{} // signalled when either backlog gets spans
	closing        chan struct{} // closed when no more spans will be added
	done           chan struct{} // closed when run has ended
}

func newSender(client otlptrace.Client, s batchSettings, g *guard, envelope *tracepb.ResourceSpans) *sender {
	ready := make(chan struct{}, 1)
	return &sender{
		settings: s, client: client, guard: g, envelope: envelope,
		fit:      uplinkFit{bytes: requestBytes, timeout: s.timeout},
		mesh:     &backlog{limit: meshBacklog, ready: ready, report: g.report},
		messages: &backlog{limit: messageBacklog, ready: ready, report: g.report},
		ready:    ready, closing: make(chan struct{}), done: make(chan struct{}),
	}
}

// newEnvelope returns the OTLP message that wraps this peer's spans, with the resource and the instrumentation scope.
func newEnvelope(res *resource.Resource, version string) *tracepb.ResourceSpans {
	r := &resourcepb.Resource{}
	const attributes = 1 // the protobuf field number of Resource.attributes
	if err := proto.Unmarshal(appendAttributes(nil, attributes, res.Attributes()...), r); err != nil {
		panic("our own encoding is wrong: " + err.Error())
	}
	spans := &tracepb.ScopeSpans{Scope: &commonpb.InstrumentationScope{Name: scope, Version: version}, SchemaUrl: schema}
	return &tracepb.ResourceSpans{Resource: r, ScopeSpans: []*tracepb.ScopeSpans{spans}, SchemaUrl: res.SchemaURL()}
}

// run exports spans until close is called. It then exports the remaining spans and returns.
func (s *sender) run() {
	defer close(s.done)
	var request encodedSpans
	var gaveUp error
	for {
		closing := closed(s.closing) // read this before the backlogs, or the last spans could be missed
		request = encodedSpans{data: request.data[:0]}
		s.mesh.fill(&request, s.settings.max, s.fit.bytes)
		s.messages.fill(&request, s.settings.max, s.fit.bytes)
		switch {
		case request.n > 0 && gaveUp != nil:
			s.guard.report.failed("traces", request.n, gaveUp)
		case request.n > 0:
			gaveUp = s.deliver(request)
		case closing:
			return
		default:
			select {
			case <-s.ready:
			case <-s.closing:
			}
		}
	}
}

// deliver sends spans in requests that fit the uplink, and retries each until the collector accepts it or rejects it
// permanently. During shutdown it tries only once more. If that last try cannot reach the collector, deliver returns the
// error, and the caller need not try further requests.
func (s *sender) deliver(spans encodedSpans) error {
	report := s.guard.report
	for spans.n > 0 {
		last := closed(s.closing)
		request, rest := spans.cut(s.fit.bytes)
		lost, err := s.try(request)
		switch {
		case err == nil:
			spans = rest
			if spans.n == 0 && s.mesh.empty() && s.messages.empty() {
				report.worked("traces")
			}
		case !temporary(err):
			spans = rest
			report.failed("traces", lost, err)
		case last || s.guard.life.Err() != nil:
			report.failed("traces", lost+rest.n, err)
			return err
		default:
			report.delayed("traces", err)
			select {
			case <-time.After(max(retryFirst, retryDelay(err))):
			case <-s.closing:
			}
		}
	}
	return nil
}

// try makes one attempt at a request, and returns how many of its spans the collector did not take.
func (s *sender) try(request encodedSpans) (lost int, err error) {
	// The spans are already encoded. Protobuf copies unknown fields to the output unchanged, so setting the spans as unknown
	// fields produces a valid ScopeSpans message without encoding them again.
	s.envelope.ScopeSpans[0].ProtoReflect().SetUnknown(request.data)
	began := time.Now()
	lost, err = s.guard.try(context.Background(), request.n, s.upload)
	s.fit.observe(len(request.data), time.Since(began), err == nil)
	return lost, err
}

func (s *sender) upload(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.settings.timeout)
	defer cancel()
	return s.client.UploadTraces(ctx, []*tracepb.ResourceSpans{s.envelope})
}

// close exports the remaining spans and closes the connection.
func (s *sender) close() {
	if s == nil {
		return
	}
	close(s.closing)
	<-s.done
	_ = s.client.Stop(context.Background()) // no request is in flight, so an error loses no data
}

// temporary reports whether the same request may succeed later. The codes are those of the OTLP specification, section
// "Failures".
func temporary(err error) bool {
	if isTimeout(err) {
		return true
	}
	s := status.Convert(err)
	switch s.Code() {
	case codes.Canceled, codes.DeadlineExceeded, codes.Aborted, codes.OutOfRange, codes.Unavailable, codes.DataLoss:
		return true
	case codes.ResourceExhausted:
		for _, detail := range s.Proto().GetDetails() {
			if strings.HasSuffix(detail.GetTypeUrl(), "google.rpc.RetryInfo") {
				return true
			}
		}
	}
	return false
}

func isTimeout(err error) bool { return errors.Is(err, context.DeadlineExceeded) }

func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
