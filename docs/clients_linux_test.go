package docs

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"
	"unicode/utf8"

	"hearsay/internal/testkit"
	"hearsay/peer/api"
	"hearsay/peer/node"
	"hearsay/peer/node/nodetest"
)

// httpClient operates one of the programs in examples/http.
type httpClient struct {
	publish      func(payload []byte) // publish does not wait for the answer.
	startReading func()
	stopReading  func()
	shown        *lineQueue // shown has the reader's output.
	answers      *lineQueue // answers has the publisher's output.
	peerFlags    []string
}

func TestHTTPClients(t *testing.T) {
	testkit.Slow(t)
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
	t.Parallel()
	peer := build(t, "peer")
	clients := map[string]func(t *testing.T, url string) *httpClient{"python": pythonClient, "node": nodeClient, "browser": browserClient}
	for name, newClient := range clients {
		t.Run(name, func(t *testing.T) {
			network := newLossyRelay(t)
			testHTTPClient(t, peer, network, newClient(t, "http://"+network.front))
		})
	}
}

func testHTTPClient(t *testing.T, program string, network *lossyRelay, c *httpClient) {
	flags := append(c.peerFlags, "--group", "none", "--listen", nodetest.Addr(t), "--http", network.back, "--data", t.TempDir(), "--quiet")
	runPeer := func() running {
		peer := start(t, []string{"PEER_SOCKET=" + filepath.Join(t.TempDir(), "s")}, program, flags...)
		peer.until("msg=socket")
		network.open(t)
		return peer
	}
	wantNext := func(why, want string) {
		t.Helper()
		if got := c.shown.until(t, ""); got != "notes: "+want {
			t.Fatalf("%s: the reader shows %.80q, want %.80q", why, got, want)
		}
	}
	const acknowledged = `"trace_id"`
	peer := runPeer()
	c.startReading()
	c.stopReading()
	_, err := api.NewClient(network.back).Post(t.Context(), node.Post{Topic: "notes", Text: []byte("early")}, "")
	must(t, err)
	c.startReading()
	wantNext("a restart before the first message loses nothing", `"early"`)

	const text = "21.5 °C, Århus, 3 € ✅ 🙂"
	network.loseAnswer.Store(true)
	c.publish([]byte(text))
	c.answers.until(t, acknowledged)
	wantNext("text arrives unchanged", `"`+text+`"`)
	if network.loseAnswer.Load() {
		t.Fatal("no answer was lost, so no retry was tested")
	}

	// Control characters make the longest line.
	largest := make([]byte, documentedLimit(t, "topic, headers and payload together")-len("notes"))
	for i := range 256 {
		largest[i] = byte(i)
	}
	network.close()
	peer.stop()
	c.publish(largest)
	c.answers.until(t, "trying again")
	runPeer()
	c.answers.until(t, acknowledged)
	wantNext("neither a retry nor a restart repeats a message", fmt.Sprintf("bytes %x", largest))

	c.publish(append(largest, 0))
	c.answers.until(t, "refused: ")

	c.stopReading()
	_, err = api.NewClient(network.back).Post(t.Context(), node.Post{Topic: "notes", Text: []byte("meanwhile")}, "")
	must(t, err)
	c.startReading()
	wantNext("the reader resumes from its saved position", `"meanwhile"`)
}

func pythonClient(t *testing.T, url string) *httpClient {
	return scriptClient(t, testkit.NeedTool(t, "python3", "python3"), "examples/http/client.py", url)
}

func nodeClient(t *testing.T, url string) *httpClient {
	testkit.NeedTool(t, "node", "nodejs")
	return scriptClient(t, "node", "examples/http/client.mjs", url)
}

func scriptClient(t *testing.T, interpreter, script, url string) *httpClient {
	c := &httpClient{shown: newLineQueue(), answers: newLineQueue()}
	position := filepath.Join(t.TempDir(), "position")
	c.publish = func(payload []byte) {
		cmd := exec.Command(interpreter, script, url, "publish", "notes")
		cmd.Stdin = bytes.NewReader(payload)
		cmd.Stdout = &lineQueue{lines: c.answers.lines}
		cmd.Stderr = cmd.Stdout
		startGroup(t, cmd)
	}
	c.startReading = func() {
		cmd := exec.Command(interpreter, script, url, "read", "notes", position)
		cmd.Stdout = c.shown
		cmd.Stderr = t.Output()
		c.stopReading = startGroup(t, cmd)
	}
	return c
}

func browserClient(t *testing.T, url string) *httpClient {
	testkit.NeedTool(t, "chromium", "chromium")
	c := &httpClient{shown: newLineQueue(), answers: newLineQueue()}
	type order struct {
		action  string
		payload []byte
	}
	orders := make(chan order)
	page := strings.ReplaceAll(read(t, "docs/examples/http/client.html"), "http://127.0.0.1:7070", url)
	var site http.ServeMux
	site.Handle("GET /", http.FileServer(http.Dir("testdata")))
	site.HandleFunc("GET /client.html", func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, page) })
	site.Handle("POST /shown", c.shown)
	site.Handle("POST /answer", c.answers)
	site.HandleFunc("POST /order", func(w http.ResponseWriter, r *http.Request) {
		select {
		case next := <-orders:
			w.Header().Set("Action", next.action)
			_, _ = w.Write(next.payload)
		case <-r.Context().Done():
		}
	})
	server := httptest.NewServer(&site)
	t.Cleanup(server.Close)
	c.peerFlags = []string{"--allow-host", server.Listener.Addr().String()}

	// A killed browser may still write for a moment, which would fail the removal of a t.TempDir.
	profile, err := os.MkdirTemp("", "profile")
	must(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(profile) })
	browser := exec.Command("chromium", "--headless", "--no-sandbox", "--disable-gpu", "--no-proxy-server", "--disable-background-networking",
		"--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1", "--user-data-dir="+profile, server.URL+"/operator.html")
	browser.Env = append(os.Environ(), "TMPDIR="+profile)
	startGroup(t, browser)

	act := func(action string, payload []byte) {
		// The page takes the second order when it has finished the first.
		for _, next := range []order{{action, payload}, {action: "wait"}} {
			select {
			case orders <- next:
			case <-time.After(3 * patience):
				t.Fatalf("the browser has not carried out %q", action)
			}
		}
	}
	c.startReading = func() { act("open", nil) }
	c.stopReading = func() { act("close", nil) }
	c.publish = func(payload []byte) {
		if utf8.Valid(payload) {
			act("text", payload)
		} else {
			act("file", payload)
		}
	}
	return c
}

// startGroup starts a program. kill, or the end of the test, ends it and its children.
func startGroup(t *testing.T, cmd *exec.Cmd) (kill func()) {
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	must(t, cmd.Start())
	kill = func() {
		if cmd.ProcessState == nil {
			_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) // It may have ended.
			_ = cmd.Wait()
		}
	}
	t.Cleanup(kill)
	return kill
}

// lineQueue collects the lines that a program writes, or that a page posts.
type lineQueue struct {
	lines chan string
	rest  string
}

func newLineQueue() *lineQueue { return &lineQueue{lines: make(chan string, 1000)} }

func (q *lineQueue) Write(p []byte) (int, error) {
	parts := strings.Split(q.rest+string(p), "\n")
	q.rest = parts[len(parts)-1]
	for _, line := range parts[:len(parts)-1] {
		q.lines <- line
	}
	return len(p), nil
}

func (q *lineQueue) ServeHTTP(_ http.ResponseWriter, r *http.Request) {
	line, _ := io.ReadAll(r.Body) // A partial line fails the test.
	q.lines <- string(line)
}

// until returns the next line that contains the text.
func (q *lineQueue) until(t *testing.T, text string) string {
	t.Helper()
	for timeout := time.After(2 * patience); ; {
		select {
		case line := <-q.lines:
			if strings.Contains(line, text) {
				return line
			}
			t.Log(line)
		case <-timeout:
			t.Fatalf("no line has %q", text)
		}
	}
}

// lossyRelay passes TCP connections from front to a peer at back, byte for byte.
type lossyRelay struct {
	front, back string
	close       func()
	loseAnswer  atomic.Bool // The next acknowledgement ends its connection instead of passing.
}

func newLossyRelay(t *testing.T) *lossyRelay {
	return &lossyRelay{front: nodetest.Addr(t), back: nodetest.Addr(t)}
}

func (r *lossyRelay) open(t *testing.T) {
	l, err := net.Listen("tcp", r.front)
	must(t, err)
	r.close = func() { _ = l.Close() }
	t.Cleanup(r.close)
	go func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			go r.pass(client)
		}
	}()
}

func (r *lossyRelay) pass(client net.Conn) {
	defer func() { _ = client.Close() }()
	peer, err := net.Dial("tcp", r.back)
	if err != nil {
		return
	}
	go func() {
		_, _ = io.Copy(peer, client)
		_ = peer.Close()
	}()
	for buffer := make([]byte, 4096); ; {
		n, err := peer.Read(buffer)
		acknowledges := bytes.Contains(buffer[:n], []byte("Batch-Lines:"))
		if err != nil || acknowledges && r.loseAnswer.Swap(false) {
			return
		}
		_, _ = client.Write(buffer[:n]) // After an error, the other direction ends the connection.
	}
}
