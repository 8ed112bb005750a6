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
	"syscall"
	"testing"
	"time"

	"hearsay/internal/core/log/journal"
	"hearsay/internal/core/wire"
	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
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
	program := testkit.NeedServer(t, "nginx", "nginx-light")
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
	dial := func(context.Context, string, string) (conn net.Conn, err error) {
		testkit.Poll(nginxPatience, func() bool {
			conn, err = net.Dial("unix", socket)
			return err == nil
		})
		return conn, err
	}
	return &nginx{t, http.Client{Transport: &http.Transport{DialContext: dial}, Timeout: nginxPatience}}
}

// stream opens GET /messages through nginx.
func (p *nginx) stream(accept string) *bufio.Scanner {
	p.t.Helper()
	return p.streamWith(accept, "")
}

func (p *nginx) streamWith(accept, query string) *bufio.Scanner {
	p.t.Helper()
	request, err := http.NewRequestWithContext(p.t.Context(), "GET", "http://localhost/messages"+query, nil)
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
	const publishers, nginxHeaders = 400, 4 << 10
	n, s := serve(t)
	proxy := behindNginx(t, s, "")
	// The peer does not know these publishers, so it cannot compress their marks.
	position := journal.NewPosition(time.Now(), time.Hour)
	for i := range publishers {
		position.Read(wire.Origin(fmt.Sprintf("%032x.1", i)), 1, time.Now())
	}
	position.Made = time.Now()
	query := "?after=" + position.String()

	events, lines := proxy.streamWith("text/event-stream", query), proxy.streamWith("*/*", query)
	say(t, n, "still there")
	if id := lineWith(t, events, "id: "); len(id) <= nginxHeaders {
		t.Fatalf("the position has only %d bytes, which nginx would take in a header", len(id))
	}
	lineWith(t, events, "still there")
	lineWith(t, lines, "still there")
}
