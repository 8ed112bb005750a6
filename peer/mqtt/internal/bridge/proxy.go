package bridge

import (
	"bufio"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"golang.org/x/net/http/httpproxy"

	"hearsay/peer/mqtt/internal/transport"
)

const (
	// tunnelWithin is the timeout for a proxy's response to HTTP CONNECT. The proxy must resolve the far end's name and dial it, and
	// each step may take dialWithin.
	tunnelWithin = 2 * dialWithin
	// maxProxyAnswer limits the size of the proxy's response headers. With a longer response the attempt fails, and the bridge's
	// warning says so.
	maxProxyAnswer = 16 << 10
)

// errBadProxy does not quote HTTPS_PROXY, which may contain a password.
var errBadProxy = errors.New("HTTPS_PROXY is not a URL such as http://proxy:3128 or https://USER:PASSWORD@proxy: " +
	"correct it, percent-encode the user and the password, or add the far end to NO_PROXY")

// proxy is an HTTP proxy that opens tunnels. The zero value stands for a direct connection.
type proxy struct {
	hostPort      string
	encrypted     bool   // The connection to the proxy itself uses TLS.
	authorization string // The value of Proxy-Authorization, or empty. It is a secret.
}

// String returns the proxy's host and port, without the user and the password.
func (p proxy) String() string { return p.hostPort }

// proxyFor returns the proxy that HTTPS_PROXY and NO_PROXY choose for an address. Only encrypted connections use one.
func proxyFor(a transport.Address) (proxy, error) {
	settings := httpproxy.FromEnvironment()
	text := settings.HTTPSProxy
	if text == "" || !a.Encrypted() {
		return proxy{}, nil
	}
	// The library silently ignores a URL that it cannot parse. So we give it a valid placeholder, and use it only to apply NO_PROXY.
	settings.HTTPSProxy = "http://proxy"
	chosen, err := settings.ProxyFunc()(&url.URL{Scheme: "https", Host: a.HostPort})
	if chosen == nil {
		return proxy{}, err
	}
	return parseProxy(text)
}

func parseProxy(text string) (proxy, error) {
	if !strings.Contains(text, "://") {
		text = "http://" + text
	}
	u, err := url.Parse(text)
	if err != nil {
		return proxy{}, errBadProxy
	}
	defaultPort := map[string]string{"http": "80", "https": "443"}[u.Scheme]
	// Reject a URL with a path, a query or a fragment. It usually comes from a password with an unencoded /, ?
	// or #, as in http://user:12/34@proxy. That URL would parse as the host "user" and the port 12.
	hasRest := strings.Trim(u.Path, "/")+u.RawQuery+u.Fragment != ""
	if defaultPort == "" || u.Hostname() == "" || hasRest {
		return proxy{}, errBadProxy
	}
	p := proxy{hostPort: net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), defaultPort)), encrypted: u.Scheme == "https"}
	if u.User != nil {
		password, _ := u.User.Password()
		p.authorization = "Basic " + base64.StdEncoding.EncodeToString([]byte(u.User.Username()+":"+password))
	}
	return p, nil
}

// tunnel asks the proxy at the other end of raw for a connection to HostPort (RFC 9110, section 9.3.6). A proxy with TLS needs a
// certificate from one of the system's authorities, or from one in extraCA.
func (p proxy) tunnel(ctx context.Context, raw net.Conn, hostPort, extraCA string) (net.Conn, error) {
	defer context.AfterFunc(ctx, func() { _ = raw.Close() })()
	_ = raw.SetDeadline(time.Now().Add(tunnelWithin)) // If this fails, Read and Write fail too.
	defer func() { _ = raw.SetDeadline(time.Time{}) }()
	conn := raw
	if p.encrypted {
		conn = tls.Client(raw, p.tlsConfig(extraCA))
	}
	request := &http.Request{Method: http.MethodConnect, URL: &url.URL{Opaque: hostPort}, Host: hostPort, Header: http.Header{}}
	if p.authorization != "" {
		request.Header.Set("Proxy-Authorization", p.authorization)
	}
	err := request.Write(conn)
	if err != nil {
		return nil, proxyFailure(err)
	}
	// The buffered reader cannot consume bytes of the tunnel, because the far end sends nothing before the TLS handshake begins.
	answer, err := http.ReadResponse(bufio.NewReader(io.LimitReader(conn, maxProxyAnswer)), request)
	switch {
	case err != nil:
		return nil, proxyFailure(err)
	case answer.StatusCode == http.StatusProxyAuthRequired, answer.StatusCode == http.StatusUnauthorized: // Tinyproxy sends the second.
		return nil, fmt.Errorf("the proxy answers %s: write a valid user and password into HTTPS_PROXY, as in http://USER:PASSWORD@%v", statusOf(answer), p)
	case answer.StatusCode >= http.StatusInternalServerError:
		return nil, fmt.Errorf("the proxy answers %s: check that it can reach the far end, or add the far end to NO_PROXY", statusOf(answer))
	case answer.StatusCode/100 != 2:
		return nil, fmt.Errorf("the proxy answers %s: have it allow this host and port, use port 443, or add the far end to NO_PROXY", statusOf(answer))
	}
	return conn, nil
}

func (p proxy) tlsConfig(extraCA string) *tls.Config {
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
	roots.AppendCertsFromPEM([]byte(extraCA))
	return &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots, ServerName: transport.HostName(p.hostPort)}
}

// proxyFailure returns an error that describes a problem with the proxy.
// It does not wrap cause, because inWords would then unwrap it and describe it as a problem with the remote broker.
func proxyFailure(cause error) error {
	if _, untrusted := errors.AsType[*tls.CertificateVerificationError](cause); untrusted {
		return fmt.Errorf("the proxy's certificate is not accepted (%v): add its authority to the system's, or to --bridge-ca", cause)
	}
	return fmt.Errorf("the proxy gives no valid answer (%.200v): check HTTPS_PROXY, or add the far end to NO_PROXY", cause)
}

// statusOf returns an HTTP status code with its standard text. The server's own text is not trusted.
func statusOf(answer *http.Response) string {
	return strings.TrimSpace(fmt.Sprintf("%d %s", answer.StatusCode, http.StatusText(answer.StatusCode)))
}
