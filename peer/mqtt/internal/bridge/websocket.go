package bridge

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/coder/websocket"

	"hearsay/peer/mqtt/internal/transport"
)

// defaultWebSocketPath is the URL path that a bridge uses if its address has none.
// AWS IoT Core, Azure Event Grid and EMQX document this path, and a hearsay peer accepts any.
const defaultWebSocketPath = "/mqtt"

// parseWebSocketAddress reads wss://HOST[:PORT][/PATH][?QUERY].
func parseWebSocketAddress(text string) (transport.Address, error) {
	u, err := url.Parse(text)
	if err != nil {
		return transport.Address{}, err
	}
	a, err := transport.ParseAddress(transport.OverWSS + "://" + net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "443")))
	u.Path = cmp.Or(u.Path, defaultWebSocketPath)
	a.Resource = u.RequestURI()
	return a, err
}

// withoutQuery removes the query from a URL, so that the URL can be shown. Some brokers take a secret token in the query.
func withoutQuery(text string) string {
	shown, _, _ := strings.Cut(text, "?")
	return shown
}

// openWebSocket upgrades the connection to WebSocket. The TLS handshake must be complete.
func (l *dialedConn) openWebSocket(ctx context.Context) error {
	encrypted := l.Conn
	client := &http.Client{
		Transport: &http.Transport{DialTLSContext: func(context.Context, string, string) (net.Conn, error) { return encrypted, nil }},
		// Follow no redirects. The bridge must send its password only to the addresses that the operator has configured.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	location := transport.OverWSS + "://" + strings.TrimSuffix(l.target.HostPort, ":443") + l.target.Resource
	ws, answer, err := websocket.Dial(ctx, location, &websocket.DialOptions{HTTPClient: client, Subprotocols: []string{"mqtt"}})
	if err != nil {
		return upgradeFailure(answer, err)
	}
	stream := newWebSocketStream(ws)
	l.Conn = stream
	l.raw = webSocketBase{l.raw, stream}
	return nil
}

// upgradeFailure explains why a server has refused the WebSocket upgrade. answer is nil if the server sent no HTTP response.
func upgradeFailure(answer *http.Response, err error) error {
	if failed, ok := errors.AsType[*url.Error](err); ok {
		err = failed.Err // Unwrap the error, whose text has the URL. Its query may hold a secret.
	}
	switch {
	case answer == nil && transport.IsHangUp(err):
		return errors.New("the far end has hung up without an answer in HTTP: check the port, and whether it needs tls:// in place of wss://")
	case answer == nil:
		return fmt.Errorf("the far end does not answer in HTTP (%w): check the port, and whether it needs tls://", err)
	case answer.StatusCode/100 == 3:
		return fmt.Errorf("the far end answers %s, and redirects to %.200q: if you trust that server, name it in --bridge",
			statusOf(answer), withoutQuery(answer.Header.Get("Location")))
	case answer.StatusCode == http.StatusUpgradeRequired:
		return fmt.Errorf("the far end answers %s: have the web server in front of the broker use HTTP/1.1, and pass on the headers Upgrade and Connection",
			statusOf(answer))
	case answer.StatusCode >= http.StatusInternalServerError:
		return fmt.Errorf("the far end answers %s: check that the broker behind that web server runs, and that the server forwards to its WebSocket port",
			statusOf(answer))
	case answer.StatusCode != http.StatusSwitchingProtocols:
		return fmt.Errorf("the far end answers %s, and opens no WebSocket: check the path in --bridge, and which clients the server admits", statusOf(answer))
	}
	return err
}

// webSocketStream presents the binary messages of a WebSocket as a stream of bytes.
//
// The websocket library closes the connection when a read deadline passes.
// But the bridge must be able to keep reading after a deadline, for example while it uploads a large message.
// So a goroutine reads without a deadline and copies the bytes into a pipe, and deadlines apply only to that pipe.
type webSocketStream struct {
	net.Conn
	ws      *websocket.Conn
	pipe    net.Conn
	readErr error         // Why the goroutine has stopped. It is set before the goroutine closes its end of the pipe.
	stopped chan struct{} // It is closed when the goroutine returns.
}

func newWebSocketStream(ws *websocket.Conn) *webSocketStream {
	ours, theirs := net.Pipe()
	s := &webSocketStream{Conn: websocket.NetConn(context.Background(), ws, websocket.MessageBinary), ws: ws, pipe: ours, stopped: make(chan struct{})}
	go func() {
		defer close(s.stopped)
		_, s.readErr = io.Copy(theirs, s.Conn)
		_ = theirs.Close() // Closing a pipe never fails.
	}()
	return s
}

func (s *webSocketStream) Read(b []byte) (int, error) {
	n, err := s.pipe.Read(b)
	if errors.Is(err, io.EOF) {
		err = cmp.Or(s.readErr, err)
	}
	return n, err
}

func (s *webSocketStream) SetReadDeadline(t time.Time) error { return s.pipe.SetReadDeadline(t) }

// webSocketBase is the socket beneath a webSocketStream. Closing it also ends the stream's goroutine, and never waits for the far end.
type webSocketBase struct {
	net.Conn
	stream *webSocketStream
}

func (b webSocketBase) Close() error {
	err := b.Conn.Close()
	_ = b.stream.pipe.Close()  // Closing a pipe never fails.
	_ = b.stream.ws.CloseNow() // The error would only say that the socket is already closed.
	<-b.stream.stopped
	return err
}
