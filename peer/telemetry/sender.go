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

// sender takes spans from the backlogs to the collector. It tries for as long as the collector cannot be reached: the
// spans of a network fault are the ones that people will look for.
type sender struct {
	settings batchSettings
	client   otlptrace.Client
	guard    *guard
	envelope *tracepb.ResourceSpans

	mesh, messages *backlog
	ready          chan struct{} // of both backlogs
	closing        chan struct{} // closed when no more spans come
	done           chan struct{} // closed when run has ended
}

func newSender(client otlptrace.Client, s batchSettings, g *guard, envelope *tracepb.ResourceSpans) *sender {
	ready := make(chan struct{}, 1)
	return &sender{
		settings: s, client: client, guard: g, envelope: envelope,
		mesh:     &backlog{limit: meshBacklog, ready: ready, report: g.report},
		messages: &backlog{limit: messageBacklog, ready: ready, report: g.report},
		ready:    ready, closing: make(chan struct{}), done: make(chan struct{}),
	}
}

// newEnvelope is what stands around the spans of one peer.
func newEnvelope(res *resource.Resource, version string) *tracepb.ResourceSpans {
	r := &resourcepb.Resource{}
	const attributes = 1 // the field of Resource
	if err := proto.Unmarshal(appendAttributes(nil, attributes, res.Attributes()...), r); err != nil {
		panic("our own encoding is wrong: " + err.Error())
	}
	spans := &tracepb.ScopeSpans{Scope: &commonpb.InstrumentationScope{Name: scope, Version: version}, SchemaUrl: schema}
	return &tracepb.ResourceSpans{Resource: r, ScopeSpans: []*tracepb.ScopeSpans{spans}, SchemaUrl: res.SchemaURL()}
}

// run sends until close, and then what is left.
func (s *sender) run() {
	defer close(s.done)
	var request encodedSpans
	var gaveUp error
	for {
		closing := closed(s.closing) // before the backlogs are read, or the last spans could be missed
		request = encodedSpans{data: request.data[:0]}
		s.mesh.fill(&request, s.settings.max)
		s.messages.fill(&request, s.settings.max)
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

// deliver sends one request until the collector takes or refuses it. Once the peer stops, there is one more try.
// If the collector is out of reach then, deliver returns the error, and other requests need not be tried.
func (s *sender) deliver(request encodedSpans) error {
	// The spans are encoded already. As fields that the type does not know they are copied as they are,
	// into the place where those stand that it knows.
	s.envelope.ScopeSpans[0].ProtoReflect().SetUnknown(request.data)
	report := s.guard.report
	for {
		last := closed(s.closing)
		lost, err := s.guard.try(context.Background(), request.n, s.upload)
		if err == nil {
			if s.mesh.empty() && s.messages.empty() {
				report.worked("traces")
			}
			return nil
		}
		if !temporary(err) {
			report.failed("traces", lost, err)
			return nil
		}
		if last || s.guard.life.Err() != nil {
			report.failed("traces", lost, err)
			return err
		}
		report.delayed("traces", err)
		select {
		case <-time.After(max(retryFirst, retryDelay(err))):
		case <-s.closing:
		}
	}
}

func (s *sender) upload(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, s.settings.timeout)
	defer cancel()
	return s.client.UploadTraces(ctx, []*tracepb.ResourceSpans{s.envelope})
}

// close sends what is left and ends the connection.
func (s *sender) close() {
	if s == nil {
		return
	}
	close(s.closing)
	<-s.done
	_ = s.client.Stop(context.Background()) // nothing is in flight, so an error costs nothing
}

// temporary reports whether the same request may succeed later. The codes are those of the OTLP specification, section
// "Failures".
func temporary(err error) bool {
	if errors.Is(err, context.DeadlineExceeded) {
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

func closed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
