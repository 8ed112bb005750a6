package telemetry

import (
	"bytes"
	"compress/gzip"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"time"

	statuspb "google.golang.org/genproto/googleapis/rpc/status"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

const (
	protobufType = "application/x-protobuf"
	// maxReply is the maximum number of bytes that are read from a collector's response. A normal response has only a count and
	// a short message.
	maxReply = 64 << 10
	// maxReason is the maximum number of characters that are logged from a collector's error message.
	maxReason = 300
	// idleFor is how long an unused connection is kept.
	idleFor = 30 * time.Second
)

// poster sends a gRPC exporter's requests over OTLP/HTTP, which uses the same protobuf messages.
//
// We do not use the SDK's HTTP exporters, because their error types are unexported. So they cannot
// tell us whether a failure is temporary, or how much of a batch was rejected. With poster, both
// protocols also share the code for retries, timeouts, headers and counters.
type poster struct {
	url    string
	gzip   bool
	client http.Client
}

func newPoster(env func(string) string, signal, url string) (*poster, error) {
	setting := func(name string) string {
		_, value := first(env, "OTEL_EXPORTER_OTLP_"+signal+"_"+name, "OTEL_EXPORTER_OTLP_"+name)
		return value
	}
	config, err := loadTLS(setting("CERTIFICATE"), setting("CLIENT_CERTIFICATE"), setting("CLIENT_KEY"))
	if err != nil {
		return nil, fmt.Errorf("the certificates for %s: %w", url, err)
	}
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: config, IdleConnTimeout: idleFor}
	// Do not follow redirects. A redirect could turn the POST into a GET, which would succeed without delivering any data.
	stay := func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return &poster{url: url, gzip: setting("COMPRESSION") == "gzip", client: http.Client{Transport: transport, CheckRedirect: stay}}, nil
}

// loadTLS builds a TLS configuration from the given PEM files. If authority is empty, the system's root certificates are
// trusted.
func loadTLS(authority, certificate, key string) (*tls.Config, error) {
	config := &tls.Config{}
	if authority != "" {
		pem, err := os.ReadFile(authority)
		if err != nil {
			return nil, err
		}
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM(pem) {
			return nil, fmt.Errorf("%s holds no certificate in PEM", authority)
		}
	}
	if certificate != "" || key != "" {
		pair, err := tls.LoadX509KeyPair(certificate, key)
		if err != nil {
			return nil, err
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}

// intercept is a gRPC interceptor that replaces the call with an HTTP POST, so the exporter never opens a gRPC connection.
func (p *poster) intercept(ctx context.Context, _ string, request, reply any, _ *grpc.ClientConn, _ grpc.UnaryInvoker, _ ...grpc.CallOption) error {
	post, err := p.newRequest(ctx, request.(proto.Message))
	if err != nil {
		return err
	}
	response, err := p.client.Do(post)
	if err != nil {
		return status.Error(codes.Unavailable, err.Error())
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(io.LimitReader(response.Body, maxReply))
	switch response.StatusCode {
	case http.StatusOK, http.StatusAccepted, http.StatusNoContent:
	case http.StatusTooManyRequests, http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
		return unavailable(refusalText(response, body), retryAfter(response.Header, time.Now()))
	default:
		return status.Error(codes.Unknown, refusalText(response, body))
	}
	if err != nil || response.Header.Get("Content-Type") != protobufType {
		return err
	}
	return proto.Unmarshal(body, reply.(proto.Message))
}

// refusalText returns an error message with the URL, HTTP status and reason of a refused request. A collector sends the reason
// as a protobuf Status, and a proxy sends it as plain text.
func refusalText(response *http.Response, body []byte) string {
	text := fmt.Sprintf("%s answers %s", response.Request.URL.Redacted(), response.Status)
	reason := string(bytes.TrimSpace(body))
	if response.Header.Get("Content-Type") == protobufType {
		var s statuspb.Status
		_ = proto.Unmarshal(body, &s) // if the body is not a Status, the reason stays empty
		reason = s.GetMessage()
	}
	if reason == "" {
		return text
	}
	return fmt.Sprintf("%s: %.*q", text, maxReason, reason)
}

func (p *poster) newRequest(ctx context.Context, message proto.Message) (*http.Request, error) {
	body, err := proto.Marshal(message)
	if err == nil && p.gzip {
		body, err = compress(body)
	}
	if err != nil {
		return nil, err
	}
	post, err := http.NewRequestWithContext(ctx, http.MethodPost, p.url, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	headers, _ := metadata.FromOutgoingContext(ctx) // the headers from OTEL_EXPORTER_OTLP_HEADERS
	for name, values := range headers {
		post.Header[http.CanonicalHeaderKey(name)] = values
	}
	post.Header.Set("Content-Type", protobufType)
	if p.gzip {
		post.Header.Set("Content-Encoding", "gzip")
	}
	return post, nil
}

func compress(data []byte) ([]byte, error) {
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, err := w.Write(data)
	err = errors.Join(err, w.Close())
	return packed.Bytes(), err
}
