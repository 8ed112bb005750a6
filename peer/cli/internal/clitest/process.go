package clitest

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"sync"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/peer/api"
)

// Process is a peer that runs as a process on this machine's loopback.
type Process struct {
	T      *testing.T
	Cmd    *exec.Cmd
	Stdin  io.WriteCloser
	Stdout *bufio.Reader
	Out    io.Closer // what stdout reads from
	Stderr *SyncBuffer
	API    string
}

// PeerCommand is a peer that multicasts on lo alone, in a group of the test's own.
func PeerCommand(t *testing.T, group, name string, args ...string) *exec.Cmd {
	nightly.Long(t)
	cmd := exec.Command(os.Args[0], append([]string{"--name", name, "--group", group, "--interface", "lo", "--listen", "127.0.0.1:0"}, args...)...)
	cmd.Env = append(os.Environ(), AsPeer+"=1", "XDG_RUNTIME_DIR="+t.TempDir(), "TMPDIR="+t.TempDir())
	return cmd
}

// StartPeer starts a peer and waits for its API.
func StartPeer(t *testing.T, group, name string, args ...string) *Process {
	t.Helper()
	p := &Process{T: t, Cmd: PeerCommand(t, group, name, args...), Stderr: &SyncBuffer{}}
	var err error
	if p.Stdin, err = p.Cmd.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	out, err := p.Cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	p.Stdout, p.Out = bufio.NewReader(out), out
	p.Cmd.Stderr = p.Stderr
	if err := p.Cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		p.Cmd.Process.Kill()
		p.Cmd.Wait()
		if t.Failed() {
			t.Logf("%s said:\n%s", name, p.Stderr.String())
		}
	})
	Until(t, Patience, name+" names its API", func() bool {
		for line := range strings.Lines(p.Stderr.String()) {
			if _, at, ok := strings.Cut(line, "msg=API addr="); ok {
				p.API = strings.TrimSpace(at)
				return true
			}
		}
		return false
	})
	if !strings.Contains(p.Stderr.String(), " addr=127.0.0.1:49") && !strings.Contains(p.Stderr.String(), " addr=127.0.0.1:5") {
		t.Errorf("%s keeps to this machine, and listens elsewhere", name)
	}
	return p
}

// Status asks the peer's API.
func (p *Process) Status() (s struct {
	Links    []json.RawMessage
	Messages struct{ Delivered, Published int }
}) {
	data, err := api.NewClient(p.API).Status(p.T.Context())
	if err != nil {
		p.T.Fatal(err)
	}
	if err := json.Unmarshal(data, &s); err != nil {
		p.T.Fatal(err)
	}
	return s
}

func (p *Process) WantLine(want string) {
	p.T.Helper()
	got, err := p.Stdout.ReadString('\n')
	if err != nil || strings.TrimSuffix(got, "\n") != want {
		p.T.Fatalf("standard output says %q (%v), want %q", got, err, want)
	}
}

// Patience is how long a test waits for what must happen. A busy machine takes long, a broken one for ever.
const Patience = time.Minute

func Until(t *testing.T, limit time.Duration, what string, ok func() bool) {
	t.Helper()
	for end := time.Now().Add(limit); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
		if ok() {
			return
		}
	}
	t.Fatalf("not within %v: %s", limit, what)
}

func Must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// SyncBuffer is a buffer that a process writes while a test reads.
type SyncBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (b *SyncBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.Write(p)
}

func (b *SyncBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.String()
}

// FreeGroup is a multicast group of the test's own, on a port below those that systems give to
// programs that ask for any.
func FreeGroup() string {
	return fmt.Sprintf("239.255.%d.%d:%d", rand.IntN(250), 1+rand.IntN(250), 20000+rand.IntN(12000))
}
