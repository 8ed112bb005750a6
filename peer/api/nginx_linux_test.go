package api

import (
	"bufio"
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/peer/node"
)

// nginxPatience limits a test that fails. It is less than nginx's own 60 seconds, after which it would flush what it holds back.
const nginxPatience = 45 * time.Second

// nginx is a real one before a Server. It listens on a Unix socket.
type nginx struct {
	t      *testing.T
	client http.Client
}

// behindNginx starts an nginx whose location has proxy_pass and these further directives.
func behindNginx(t *testing.T, s *Server, directives string) *nginx {
	t.Helper()
	nightly.Long(t)
	program, err := exec.LookPath("nginx")
	if err != nil {
		program, err = exec.LookPath("/usr/sbin/nginx")
	}
	if err != nil && os.Getenv("CI") != "" {
		t.Fatal("not skipped, since this is CI: it needs Debian's package nginx-light")
	}
	if err != nil {
		t.Skip("it needs nginx, as from Debian's package nginx-light")
	}
	dir, err := os.MkdirTemp("", "nginx") // the path of a socket must be short
	if err != nil {
		t.Fatal(err)
	}
	socket := filepath.Join(dir, "socket")
	config := fmt.Sprintf(`daemon off; master_process off; pid pid; error_log stderr; events {}
		http {
			access_log off; client_body_temp_path 1; proxy_temp_path 2; fastcgi_temp_path 3; uwsgi_temp_path 4; scgi_temp_path 5;
			server { listen unix:%s; location / { proxy_pass %s; %s } }
		}`, socket, s.URL(), directives)
	if err := os.WriteFile(filepath.Join(dir, "conf"), []byte(config), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(program, "-e", "stderr", "-p", dir, "-c", "conf")
	cmd.Stderr = t.Output()
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
		_ = os.RemoveAll(dir)
	})
	dial := func(context.Context, string, string) (net.Conn, error) {
		for end := time.Now().Add(nginxPatience); ; time.Sleep(10 * time.Millisecond) {
			if conn, err := net.Dial("unix", socket); err == nil || time.Now().After(end) {
				return conn, err
			}
		}
	}
	return &nginx{t, http.Client{Transport: &http.Transport{DialContext: dial}, Timeout: nginxPatience}}
}

// stream opens GET /messages through nginx.
func (p *nginx) stream(accept string) *bufio.Scanner {
	p.t.Helper()
	request, err := http.NewRequestWithContext(p.t.Context(), "GET", "http://localhost/messages", nil)
	if err != nil {
		p.t.Fatal(err)
	}
	request.Header.Set("Accept", accept)
	response, err := p.client.Do(request)
	if err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { _ = response.Body.Close() })
	if response.StatusCode != http.StatusOK {
		p.t.Fatalf("nginx answers %s for %s", response.Status, accept)
	}
	return bufio.NewScanner(response.Body)
}

// lineWith returns the next line that has the text.
func lineWith(t *testing.T, lines *bufio.Scanner, text string) string {
	t.Helper()
	for lines.Scan() {
		if strings.Contains(lines.Text(), text) {
			return lines.Text()
		}
	}
	t.Fatalf("the stream ended before a line with %q: %v", text, lines.Err())
	return ""
}

// Each message is sent only when the one before has arrived, so nothing pushes it out of a buffer.
func TestNginxPassesEachEventAtOnce(t *testing.T) {
	t.Parallel()
	n, s := serve(t)
	proxy := behindNginx(t, s, "")
	events, lines := proxy.stream("text/event-stream"), proxy.stream("*/*")
	for i := range 5 {
		text := fmt.Sprint("message ", i)
		say(t, n, text)
		lineWith(t, events, text)
		lineWith(t, lines, text)
	}
}

// The times are scaled down. A stream of lines has no keep-alive unless it asks: when nginx cuts it, the timeout has passed.
func TestNginxKeepsAQuietEventStream(t *testing.T) {
	t.Parallel()
	n, _ := serve(t)
	l, err := Listen("127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s := ServeWith(n, l, slog.New(slog.DiscardHandler), Options{keepAlive: 50 * time.Millisecond})
	defer s.Close()
	proxy := behindNginx(t, s, "proxy_read_timeout 3s;")
	events, silent := proxy.stream("text/event-stream"), proxy.stream("*/*")
	if silent.Scan() {
		t.Fatalf("the silent stream has %q", silent.Text())
	}
	say(t, n, "after the silence")
	lineWith(t, events, "after the silence")
}

func TestNginxTakesThePositionOfManyPublishers(t *testing.T) {
	t.Parallel()
	const publishers, atOnce, nginxHeaders = 400, 8, 4 << 10
	n, s := serve(t)
	proxy := behindNginx(t, s, "")
	cfg := node.Config{SendOnly: true, NoMulticast: true, Network: dialOnly{node.SystemNetwork()}, Join: []string{n.Addr().String()}}
	var sending sync.WaitGroup
	for range atOnce {
		sending.Go(func() {
			for range publishers / atOnce {
				if err := publishAndLeave(t.Context(), cfg); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	sending.Wait()

	events, lines := proxy.stream("text/event-stream"), proxy.stream("*/*")
	if id := lineWith(t, events, "id: "); len(id) <= nginxHeaders {
		t.Fatalf("the position has only %d bytes, which nginx would take in a header", len(id))
	}
	say(t, n, "still there")
	lineWith(t, events, "still there")
	lineWith(t, lines, "still there")
}

func publishAndLeave(ctx context.Context, cfg node.Config) error {
	ctx, cancel := context.WithTimeout(ctx, nginxPatience)
	defer cancel()
	sender, err := node.Start(cfg)
	if err != nil {
		return err
	}
	defer func() { _ = sender.Close() }() // Flush has said all
	if _, err := sender.Publish(ctx, []byte("hello")); err != nil {
		return err
	}
	return sender.Flush(ctx)
}

// dialOnly is a network for senders that takes no port: hundreds of them would get in each other's way.
type dialOnly struct{ node.Network }

func (dialOnly) Listen(string) (net.Listener, error) { return make(idleListener), nil }

type idleListener chan struct{}

func (l idleListener) Accept() (net.Conn, error) {
	<-l
	return nil, net.ErrClosed
}

func (l idleListener) Close() error {
	close(l)
	return nil
}

func (idleListener) Addr() net.Addr { return &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: 65535} }
