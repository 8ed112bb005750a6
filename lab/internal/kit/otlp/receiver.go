// Package otlp receives the spans that peers send by OpenTelemetry's protocol, keeps recent traces in bounded memory, and passes
// them on if there is a collector. It stands where a collector and Jaeger would, so that the lab shows traces on a machine with
// nothing but Go.
//
//	peers ──► Receiver ──► Spans (the lab's model reads, and may add links)
//	                   ├─► Store (recent traces, for the page)
//	                   └─► Forward (a bounded queue to OTEL_EXPORTER_OTLP_ENDPOINT)
//
// Tracing never affects delivery: a receiver that is behind holds the peers' exporters back, which then drop, and count, what
// they cannot send.
package otlp

import (
	"cmp"
	"compress/gzip"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	coltrace "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/grpc"
	_ "google.golang.org/grpc/encoding/gzip" // what OTEL_EXPORTER_OTLP_COMPRESSION=gzip sends

	"hearsay/peer/api"
)

const (
	// maxRequest bounds one request. Peers send 512 spans at most, of about half a kilobyte.
	maxRequest = 8 << 20
	// requestFor is how long a client may take to send a request, its body included.
	requestFor = 10 * time.Second
	// maxConns bounds connections; each peer has one.
	maxConns = 4096
	// maxStreams bounds what one connection asks at the same time.
	maxStreams = 16
)

// Config says where a Receiver listens and what it does with what it gets.
type Config struct {
	// Addr is the address; empty means any free port of 127.0.0.1.
	Addr string
	// Spans is told of spans before they are kept, and may change them. Several goroutines call it. It may be nil.
	Spans func(*Resource, []*tracepb.Span)
	// Store keeps traces. Nil keeps none.
	Store *Store
	// Forward passes traces on. Nil does not.
	Forward *Forward
}

// Receiver takes spans over gRPC, as peers send them, and over HTTP on the same port, for a collector: that finds a lab which
// was away at once, where gRPC waits for up to two minutes.
type Receiver struct {
	taking sync.RWMutex // held for reading from when spans are told of until they are kept

	coltrace.UnimplementedTraceServiceServer
	cfg  Config
	addr string
	http *http.Server // nil if it has no port
	grpc *grpc.Server
	work sync.WaitGroup
}

// New returns a receiver that has no port: it takes what Take and Emit are given.
func New(cfg Config) *Receiver { return &Receiver{cfg: cfg} }

func Listen(cfg Config) (*Receiver, error) {
	l, err := net.Listen("tcp", cmp.Or(cfg.Addr, "127.0.0.1:0"))
	if err != nil {
		return nil, fmt.Errorf("receive traces on %s: %w", cfg.Addr, err)
	}
	r := &Receiver{cfg: cfg, addr: l.Addr().String(), grpc: grpc.NewServer(grpc.MaxRecvMsgSize(maxRequest))}
	coltrace.RegisterTraceServiceServer(r.grpc, r)
	mux := http.NewServeMux()
	mux.Handle("POST /"+coltrace.TraceService_ServiceDesc.ServiceName+"/", r.grpc)
	mux.HandleFunc("/v1/traces", r.post)
	mux.HandleFunc("/", notFound)
	r.http = &http.Server{
		Handler: mux, ReadTimeout: requestFor, IdleTimeout: time.Minute, MaxHeaderBytes: 16 << 10,
		Protocols: new(http.Protocols), HTTP2: &http.HTTP2Config{MaxConcurrentStreams: maxStreams},
	}
	r.http.Protocols.SetHTTP1(true)
	r.http.Protocols.SetUnencryptedHTTP2(true)
	api.Bound(r.http, maxConns)
	r.work.Go(func() { r.http.Serve(l) })
	return r, nil
}

// Endpoint is what peers are given as OTEL_EXPORTER_OTLP_TRACES_ENDPOINT.
func (r *Receiver) Endpoint() string { return "http://" + r.addr }

// Close ends the service. What was received is kept, and what waits to be passed on is Forward's to send.
func (r *Receiver) Close() {
	if r.http != nil {
		r.http.Close()
		r.grpc.Stop()
		r.work.Wait()
	}
}

// Emit takes spans of the lab's own. They must not be changed afterwards.
func (r *Receiver) Emit(res *Resource, spans ...*tracepb.Span) {
	r.take(false, onLabHost(&tracepb.ResourceSpans{Resource: res.proto(), ScopeSpans: []*tracepb.ScopeSpans{{Spans: spans}}}))
}

func (r *Receiver) Take(rs *tracepb.ResourceSpans) { r.take(true, onLabHost(rs)) }

// TakeAll is Take for several, which are passed on in one request.
func (r *Receiver) TakeAll(all []*tracepb.ResourceSpans) {
	hosted := make([]*tracepb.ResourceSpans, len(all))
	for i, rs := range all {
		hosted[i] = onLabHost(rs)
	}
	r.take(true, hosted...)
}

// take keeps and passes on; it returns how many spans were rejected.
func (r *Receiver) take(tell bool, all ...*tracepb.ResourceSpans) (rejected int) {
	// The lab's own spans come under the lock that Config.Spans takes, so they must not queue behind AwaitStore.
	if tell {
		r.taking.RLock()
		defer r.taking.RUnlock()
	}
	for _, rs := range all {
		res := readResource(rs.Resource)
		for _, ss := range rs.ScopeSpans {
			if tell && r.cfg.Spans != nil {
				r.cfg.Spans(res, ss.Spans)
			}
			if r.cfg.Store != nil {
				rejected += r.cfg.Store.Add(res, ss.Spans)
			}
		}
	}
	r.cfg.Forward.put(all)
	return rejected
}

// AwaitStore returns when the store has all spans that Config.Spans has been told of. Config.Spans must not call it.
func (r *Receiver) AwaitStore() {
	r.taking.Lock()
	defer r.taking.Unlock()
}

// Export takes what was sent, and says what of it could not be taken.
func (r *Receiver) Export(_ context.Context, req *coltrace.ExportTraceServiceRequest) (*coltrace.ExportTraceServiceResponse, error) {
	answer := &coltrace.ExportTraceServiceResponse{}
	if n := r.take(true, req.ResourceSpans...); n > 0 {
		answer.PartialSuccess = &coltrace.ExportTracePartialSuccess{
			RejectedSpans: int64(n),
			ErrorMessage:  fmt.Sprintf("a span needs a trace id of 16 bytes and a span id of 8, not all zero; and a trace has at most %d spans", MaxTraceSpans),
		}
	}
	return answer, nil
}

var errLarge = fmt.Errorf("a request has at most %d bytes", maxRequest)

func readBody(q *http.Request) (data []byte, err error) {
	var body io.Reader = q.Body
	switch how := q.Header.Get("Content-Encoding"); how {
	case "", "identity":
	case "gzip":
		if body, err = gzip.NewReader(body); err != nil {
			return nil, err
		}
	default:
		return nil, fmt.Errorf("the content encoding %q is not supported", how)
	}
	data, err = io.ReadAll(io.LimitReader(body, maxRequest+1))
	if err == nil && len(data) > maxRequest {
		err = errLarge
	}
	return data, err
}
