package bridge_test

import (
	"context"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"io"
	"log"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/coder/websocket"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/nightly"
	"hearsay/peer/mqtt"
	"hearsay/peer/mqtt/internal/bridge"
	"hearsay/peer/mqtt/internal/mqtttest"
	"hearsay/peer/mqtt/internal/transport"
	"hearsay/peer/node"
)

// farName is the name of the far end in these tests. Only their proxies and dialers know it, and no resolver is asked.
const farName = "hq.test"

// serveHTTP starts a server on loopback, and returns its URL. It uses TLS if there is a certificate.
func serveHTTP(t *testing.T, cert, key string, handler http.HandlerFunc) string {
	server := httptest.NewUnstartedServer(handler)
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	t.Cleanup(server.Close)
	if cert == "" {
		server.Start()
		return server.URL
	}
	pair, err := tls.LoadX509KeyPair(cert, key)
	must(t, err)
	server.TLS = &tls.Config{Certificates: []tls.Certificate{pair}}
	server.StartTLS()
	return server.URL
}

// tunnelTo is a proxy that wants a password, and connects port 443 of farName to one address.
func tunnelTo(addr string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Proxy-Authorization") != "Basic "+base64.StdEncoding.EncodeToString([]byte("shop:hunter2/")) {
			w.WriteHeader(http.StatusProxyAuthRequired)
			return
		}
		if r.Method != http.MethodConnect || r.RequestURI != farName+":443" {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		far, err := net.Dial("tcp", addr)
		if err != nil {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		defer func() { _ = far.Close() }()
		near, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		_, _ = io.WriteString(near, "HTTP/1.1 200 Connection established\r\n\r\n")
		go func() {
			_, _ = io.Copy(near, far)
			_ = near.Close()
		}()
		_, _ = io.Copy(far, near)
	}
}

func withPassword(proxyURL string) string {
	return strings.Replace(proxyURL, "://", "://shop:hunter2%2F@", 1)
}

func withoutScheme(url string) string {
	_, addr, _ := strings.Cut(url, "://")
	return addr
}

// dialLoopback dials only 127.0.0.1. It takes farName for the given address, and refuses it if that is empty.
func dialLoopback(far string) func(context.Context, string, string) (net.Conn, error) {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		if transport.HostName(addr) == farName {
			addr = far
		}
		if transport.HostName(addr) != "127.0.0.1" {
			return nil, &net.OpError{Op: "dial", Err: syscall.ENETUNREACH}
		}
		return new(net.Dialer).DialContext(ctx, network, addr)
	}
}

// connectOnce makes one round of attempts. The far end can be dialed directly at the given address, unless that is empty.
func connectOnce(t *testing.T, cfg bridge.Config, direct string) (*bridge.Line, error) {
	cfg.ID = "shop"
	cfg.Out = []string{"sales/#"}
	return bridge.ConnectOnce(t, cfg, dialLoopback(direct))
}

// startOffice starts a peer with one encrypted MQTT port, and returns the address of that port.
func startOffice(t *testing.T, scheme, cert, key string) (*node.Node, string) {
	n := mqtttest.LoneNode(t)
	server, err := mqtt.Start(n, mqtt.Config{Listen: []string{scheme + "://127.0.0.1:0"}, Cert: cert, Key: key, AllowHosts: []string{farName}})
	must(t, err)
	t.Cleanup(server.Close)
	return n, withoutScheme(server.Addrs()[0])
}

func TestValuesCrossBothWaysThroughAProxy(t *testing.T) {
	nightly.Long(t)
	cert, key := mqtttest.SelfSigned(t, farName)
	for name, c := range map[string]struct{ transport, proxyCert string }{
		"WebSocket through a plain proxy":  {transport.OverWSS, ""},
		"TLS through a proxy that has TLS": {transport.OverTLS, cert},
	} {
		t.Run(name, func(t *testing.T) {
			office, addr := startOffice(t, c.transport, cert, key)
			cfg := bridge.Config{Addrs: []string{c.transport + "://" + farName + ":443"}, Out: []string{"sales/#=shops/7/"}, In: []string{"prices/#"}}
			bridge.UseProxy(t, withPassword(serveHTTP(t, c.proxyCert, key, tunnelTo(addr))), "")
			cfg.ID = "shop"
			cfg.CA = cert
			shop := mqtttest.LoneNode(t)
			b, err := bridge.Start(shop, cfg, dialLoopback(""))
			must(t, err)
			defer b.Close()

			text := strings.Repeat("x", 60_000) // This is more than the library's default limit for a WebSocket message.
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			for _, way := range []struct {
				from, to     *node.Node
				topic, there string
			}{{shop, office, "sales/x", "shops/7/sales/x"}, {office, shop, "prices/x", "prices/x"}} {
				reader, err := way.to.Listen(node.ListenOptions{Topics: []string{way.there}, Own: true})
				must(t, err)
				_, err = way.from.Send(ctx, node.Post{Topic: way.topic, Text: []byte(text), Keep: true})
				must(t, err)
				batch, err := reader.Next(ctx)
				must(t, err)
				if string(batch[0].Text) != text || batch[0].From().ID == "" {
					t.Errorf("%s has %d bytes from %+v", way.there, len(batch[0].Text), batch[0].From())
				}
			}
		})
	}
}

func TestAFailureOfTheProxyIsExplainedWithoutItsPassword(t *testing.T) {
	cert, key := mqtttest.SelfSigned(t, farName)
	gone := httptest.NewServer(nil)
	gone.Close()
	handler := tunnelTo(withoutScheme(gone.URL))
	plain := serveHTTP(t, "", "", handler)
	endless := serveHTTP(t, "", "", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Filler", strings.Repeat("x", bridge.MaxProxyAnswer))
	})
	tiny := serveHTTP(t, "", "", func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusUnauthorized) })
	for _, c := range []struct{ proxy, port, want string }{
		{withPassword(tiny), "443", "401 Unauthorized: write a valid user"},
		{strings.Replace(withPassword(plain), "%2F", "", 1), "443", "407 Proxy Authentication Required: write a valid user"},
		{withPassword(plain), "8884", "403 Forbidden: have it allow"},
		{withPassword(plain), "443", "502 Bad Gateway: check that it can reach"},
		{withPassword(gone.URL), "443", "connection refused"},
		{withPassword(endless), "443", "no valid answer"},
		{withPassword(serveHTTP(t, cert, key, handler)), "443", "the proxy's certificate"},
		{"http://shop:hunter2/@127.0.0.1:1", "443", "percent-encode"},
	} {
		bridge.UseProxy(t, c.proxy, "")
		_, err := connectOnce(t, bridge.Config{Addrs: []string{"wss://" + farName + ":" + c.port}}, "")
		if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "hunter2") || strings.Contains(err.Error(), "without the proxy") {
			t.Errorf("want %q, got %v", c.want, err)
		}
	}
}

func TestATLSBridgeThatTheProxyRefusesConnectsDirectlyAndSaysSo(t *testing.T) {
	cert, key := mqtttest.SelfSigned(t, farName)
	_, addr := startOffice(t, transport.OverTLS, cert, key)
	bridge.UseProxy(t, withPassword(serveHTTP(t, "", "", tunnelTo(addr))), "")
	var logged strings.Builder
	cfg := bridge.Config{Addrs: []string{"tls://" + farName + ":8883"}, CA: cert, Log: slog.New(slog.NewTextHandler(&logged, nil))}
	l, err := connectOnce(t, cfg, addr)
	must(t, err)
	if line := logged.String(); l.Far == "" || !strings.Contains(line, "NO_PROXY") || !strings.Contains(line, "403") || strings.Contains(line, "hunter2") {
		t.Errorf("the far site is %q, and the log has %q", l.Far, line)
	}
}

func TestAServerThatOpensNoWebSocketIsExplainedWithoutTheQuery(t *testing.T) {
	cert, key := mqtttest.SelfSigned(t, farName)
	addr := withoutScheme(serveHTTP(t, cert, key, func(w http.ResponseWriter, r *http.Request) {
		switch r.RequestURI {
		case "/moved?token=hunter2":
			http.Redirect(w, r, "https://127.0.0.1:1/mqtt?token=hunter2", http.StatusTemporaryRedirect)
		case "/broken?token=hunter2":
			panic(http.ErrAbortHandler)
		case "/plain?token=hunter2":
			w.WriteHeader(http.StatusUpgradeRequired)
		case "/orphan?token=hunter2":
			w.WriteHeader(http.StatusBadGateway)
		default:
			http.NotFound(w, r)
		}
	}))
	for path, want := range map[string]string{
		"/moved": `redirects to "https://127.0.0.1:1/mqtt"`, "/broken": "hung up", "/other": "404 Not Found, and opens no WebSocket",
		"/plain": "pass on the headers Upgrade", "/orphan": "502 Bad Gateway: check that the broker behind",
	} {
		_, err := connectOnce(t, bridge.Config{Addrs: []string{"wss://" + addr + path + "?token=hunter2"}, CA: cert}, "")
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}

func TestAWebSocketThatClosesOnMQTT5IsAskedForMQTT311(t *testing.T) {
	cert, key := mqtttest.SelfSigned(t, farName)
	addr := withoutScheme(serveHTTP(t, cert, key, func(w http.ResponseWriter, r *http.Request) {
		ws, err := websocket.Accept(w, r, &websocket.AcceptOptions{Subprotocols: []string{"mqtt"}})
		if err != nil {
			return
		}
		var p packet.Packet
		stream := websocket.NetConn(t.Context(), ws, websocket.MessageBinary)
		if (&packet.Reader{From: stream, Limit: 1 << 20}).Read(&p) == nil && p.Login.Version == packet.V311 {
			_, _ = stream.Write(packet.Append(nil, &packet.Packet{Type: packet.Connack, Reason: packet.BadClientID}, packet.V311))
		}
		_ = ws.Close(websocket.StatusProtocolError, "")
	}))
	if _, err := connectOnce(t, bridge.Config{Addrs: []string{"wss://" + addr}, CA: cert}, ""); err == nil || !strings.Contains(err.Error(), "needs MQTT 5") {
		t.Errorf("got %v", err)
	}
}

// The bridge extends its read deadline while it uploads a large message.
func TestAWebSocketOutlastsAReadDeadline(t *testing.T) {
	cert, key := mqtttest.SelfSigned(t, farName)
	_, addr := startOffice(t, transport.OverWSS, cert, key)
	l, err := connectOnce(t, bridge.Config{Addrs: []string{"wss://" + addr}, CA: cert}, "")
	must(t, err)
	must(t, l.SetReadDeadline(time.Now().Add(20*time.Millisecond)))
	if _, err := l.Read(make([]byte, 1)); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatalf("got %v", err)
	}
	must(t, l.SetReadDeadline(time.Now().Add(time.Minute)))
	_, err = l.Write(packet.Append(nil, &packet.Packet{Type: packet.Pingreq}, packet.V5))
	must(t, err)
	var p packet.Packet
	if err := l.ReadPacket(&p); err != nil || p.Type != packet.Pingresp {
		t.Errorf("got %+v and %v", p, err)
	}
}

// admit is a broker that accepts each CONNECT.
func admit(conn net.Conn) {
	defer func() { _ = conn.Close() }()
	r := packet.Reader{From: conn, Version: packet.V5, Limit: 1 << 20}
	for p := (packet.Packet{}); r.Read(&p) == nil; {
		_, _ = conn.Write(packet.Append(nil, &packet.Packet{Type: packet.Connack}, packet.V5))
	}
}

func TestABrokerThatWantsALPNGetsItOrTheWarningNamesTheFlag(t *testing.T) {
	const protocol = "x-amzn-mqtt-ca"
	cert, key := mqtttest.SelfSigned(t, farName)
	pair, err := tls.LoadX509KeyPair(cert, key)
	must(t, err)
	listener, err := tls.Listen("tcp", "127.0.0.1:0", &tls.Config{Certificates: []tls.Certificate{pair}, NextProtos: []string{protocol}})
	must(t, err)
	defer func() { _ = listener.Close() }()
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			encrypted := conn.(*tls.Conn)
			if encrypted.Handshake() == nil && encrypted.ConnectionState().NegotiatedProtocol == protocol {
				go admit(conn)
			} else {
				_ = conn.Close()
			}
		}
	}()
	for _, offered := range []string{protocol, "mqtt", ""} {
		_, err := connectOnce(t, bridge.Config{Addrs: []string{"tls://" + listener.Addr().String()}, CA: cert, ALPN: offered}, "")
		if (err == nil) != (offered == protocol) || err != nil && !strings.Contains(err.Error(), "--bridge-alpn") {
			t.Errorf("with %q: got %v", offered, err)
		}
	}
	for _, scheme := range []string{"tls://", "wss://"} {
		_, err := connectOnce(t, bridge.Config{Addrs: []string{scheme + listener.Addr().String()}, CA: cert, ALPN: "mqtt"}, "")
		if err == nil || !strings.Contains(err.Error(), `refuses the protocol name "mqtt": remove --bridge-alpn`) {
			t.Errorf("with %s: got %v", scheme, err)
		}
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
