package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/peer/api"
	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/node"
)

func startSaving(t *testing.T, dir string, posts ...node.Post) *node.Node {
	n, err := node.Start(node.Config{Name: "anna", Listen: "127.0.0.1:0", NoMulticast: true, Data: dir})
	clitest.Must(t, err)
	t.Cleanup(func() { _ = n.Close() }) // it is alone, so nobody else has its messages
	for _, p := range posts {
		_, err := n.Send(t.Context(), p)
		clitest.Must(t, errors.Join(err, n.Sync(t.Context())))
	}
	return n
}

func TestDataCommandsReadTheFolderOfARunningPeer(t *testing.T) {
	nightly.Long(t)
	t.Parallel()
	dir := t.TempDir()
	startSaving(t, dir, node.Post{Text: []byte("red \x1b[31m\nline")}, node.Post{Topic: "a/b", Key: "k1", Text: []byte("\xff")})
	code, out, _ := clitest.Capture("data", "dump", dir)
	lines := strings.Split(out, "\n")
	if code != 0 || len(lines) != 3 || !strings.HasSuffix(lines[0], `.1 message anna: red \x1b[31m\nline`) || !strings.HasSuffix(lines[1], `anna [a/b]: \xff`) {
		t.Errorf("dump exits with %d, and prints %q", code, out)
	}
	if code, out, _ := clitest.Capture("data", "check", dir); code != 0 || !strings.Contains(out, "messages: 2, publishers: 1") {
		t.Errorf("check exits with %d, and prints %q", code, out)
	}
	code, _, complaint := clitest.Capture("--data", dir, "--group", "none", "--listen", "127.0.0.1:0", "--socket", "none")
	if code != exit.BadUsage || strings.Count(complaint, "\n") != 1 || !strings.Contains(complaint, "--data (PEER_DATA): another running peer") {
		t.Errorf("a second peer exits with %d, and says %q", code, complaint)
	}
}

func TestDataCheckCountsDeletedSegments(t *testing.T) {
	nightly.Long(t)
	t.Parallel()
	dir := t.TempDir()
	for range 3 {
		_ = startSaving(t, dir, node.Post{Text: []byte("text")}).Close()
	}
	segments, err := filepath.Glob(filepath.Join(dir, "*.seg"))
	clitest.Must(t, err)
	for _, step := range []struct{ deleted, want string }{
		{segments[0], "segments missing before it: 1"},
		{segments[2], "segments missing at the end: 1"},
		{segments[1], "segments missing at the end: 3"},
	} {
		clitest.Must(t, os.Remove(step.deleted))
		if code, out, _ := clitest.Capture("data", "check", dir); code != exit.Failed || !strings.Contains(out, step.want) {
			t.Errorf("check exits with %d, and prints %q, want %q", code, out, step.want)
		}
	}
}

func TestBadUsesOfData(t *testing.T) {
	t.Setenv("PEER_DATA", "")
	later := t.TempDir()
	clitest.Must(t, os.WriteFile(filepath.Join(later, "00000001-0123456789abcdef.v2.seg"), nil, 0o600))
	run := []string{"--group", "none", "--listen", "127.0.0.1:0", "--socket", "none"}
	for _, test := range []struct {
		args []string
		want string
	}{
		{[]string{"data", "check"}, "name the data folder"},
		{[]string{"data", "check", filepath.Join(later, "none")}, `none" does not exist; name the folder`},
		{[]string{"data", "dump", os.Args[0]}, "is not a folder"},
		{[]string{"data", "dump", t.TempDir()}, "no peer has used"},
		{[]string{"data", "check", later}, "a later release"},
		{[]string{"send", "--once", "--group", "none", "--data", later, "text"}, "--data is for a peer that keeps running"},
		{append(run, "--data", later), "a later release"},
		{append(run, "--data", later, "--retain", "91d"), "90 days"},
		{append(run, "--data", later, "--retain", "0s"), "0 is not possible"},
		{append(run, "--retain", "7d"), "with a data folder"},
	} {
		if code, _, complaint := clitest.Capture(test.args...); code != exit.BadUsage || !strings.Contains(complaint, test.want) {
			t.Errorf("%q exits with %d, and says %q", test.args, code, complaint)
		}
	}
}

func TestStandardOutputResumesByItself(t *testing.T) {
	t.Parallel()
	group, dir := clitest.FreeGroup(), t.TempDir()
	anna := clitest.StartPeer(t, group, "anna")
	say := func(p *clitest.Process, text string) {
		_, err := api.NewClient(p.API).Send(t.Context(), []byte(text), "")
		clitest.Must(t, err)
	}
	bert := clitest.StartPeer(t, group, "bert", "--data", dir)
	clitest.Until(t, clitest.Patience, "a link", func() bool { return len(bert.Status().Links) > 0 })
	say(anna, "one")
	bert.WantLine("anna: one")
	say(bert, "its own")
	anna.WantLine("bert: its own")
	clitest.Must(t, errors.Join(bert.Cmd.Process.Signal(os.Interrupt), bert.Cmd.Wait()))
	say(anna, "two")
	bert = clitest.StartPeer(t, group, "bert", "--data", dir)
	bert.WantLine("anna: two")
	var status node.Status
	answer, err := api.NewClient(bert.API).Status(t.Context())
	clitest.Must(t, errors.Join(err, json.Unmarshal(answer, &status)))
	if status.Messages.RetainMS != (7*24*time.Hour).Milliseconds() || status.Disk.Restored != 2 {
		t.Errorf("the status is %s", answer)
	}
}

func TestProbesAreAnsweredDuringARestore(t *testing.T) {
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	t.Setenv("TMPDIR", t.TempDir())
	tcp, err := net.Listen("tcp", "127.0.0.1:0")
	clitest.Must(t, err)
	socket, err := api.ListenSocket("", 0o600, nil)
	clitest.Must(t, err)
	get := func(path string) (int, string) {
		response, err := http.Get("http://" + tcp.Addr().String() + path)
		clitest.Must(t, err)
		body, err := io.ReadAll(response.Body)
		clitest.Must(t, errors.Join(err, response.Body.Close()))
		return response.StatusCode, string(body)
	}

	manager, err := net.ListenPacket("unixgram", filepath.Join(t.TempDir(), "n"))
	clitest.Must(t, err)
	defer func() { clitest.Must(t, manager.Close()) }()
	t.Setenv("NOTIFY_SOCKET", manager.LocalAddr().String())

	// The restore is slow since its log is.
	finish := make(chan struct{})
	log := slog.New(slog.NewTextHandler(waitingWriter(finish), nil))
	var n atomic.Pointer[node.Node]
	started := make(chan error)
	go func() {
		cfg := node.Config{Name: "anna", Listen: "127.0.0.1:0", NoMulticast: true, Data: t.TempDir(), Log: log}
		running, err := new(runCmd).start(context.Background(), cfg, listeners{api: tcp, socket: socket}, nil)
		n.Store(running)
		started <- err
	}()
	if code, body := get("/healthz"); code != http.StatusOK || !strings.Contains(body, "restoring") {
		t.Errorf("/healthz: %d %s", code, body)
	}
	if code, body := get("/readyz"); code != http.StatusServiceUnavailable || !strings.Contains(body, "restoring") {
		t.Errorf("/readyz: %d %s", code, body)
	}
	if code, out, complaint := clitest.Capture("health", "--socket", socket.Addr().String()); code != 0 || !strings.Contains(out, "restoring") {
		t.Errorf("health exits with %d: %s%s", code, out, complaint)
	}

	told := make([]byte, 256)
	clitest.Must(t, manager.SetReadDeadline(time.Now().Add(clitest.Patience)))
	if size, _, err := manager.ReadFrom(told); err != nil || !bytes.Contains(told[:size], []byte("EXTEND_TIMEOUT_USEC=")) {
		t.Errorf("systemd is told %q (%v)", told[:size], err)
	}

	close(finish)
	clitest.Must(t, <-started)
	defer func() { clitest.Must(t, n.Load().Close()) }()
	defer api.Serve(n.Load(), tcp, log).Close()
	defer api.Serve(n.Load(), socket, log).Close()
	if code, body := get("/status"); code != http.StatusOK {
		t.Errorf("/status afterwards: %d %s", code, body)
	}
	if code, out, complaint := clitest.Capture("health", "--socket", socket.Addr().String()); code != 0 || out != "ok\n" {
		t.Errorf("afterwards health exits with %d: %s%s", code, out, complaint)
	}
}

// waitingWriter takes nothing until it is closed.
type waitingWriter chan struct{}

func (w waitingWriter) Write(p []byte) (int, error) {
	<-w
	return len(p), nil
}
