package field_test

import (
	"context"
	"encoding/json"
	"io"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"time"

	"hearsay/internal/testkit"
	"hearsay/peer/node"
)

// patience is how long anything may take. It is generous, since other tests share the machine.
const patience = 60 * time.Second

// A process runs on a host until it is stopped or its test ends. A test that fails prints its log.
type process struct {
	host   *host
	name   string
	cmd    *exec.Cmd
	stdin  io.WriteCloser
	stdout transcript
	stderr transcript
}

// start starts a program.
func (h *host) start(name string, args ...string) *process {
	h.t.Helper()
	p := &process{host: h, name: name, cmd: h.command(context.Background(), args...)}
	p.cmd.Stdout = &p.stdout
	p.cmd.Stderr = &p.stderr
	p.cmd.WaitDelay = time.Second // its children may keep the pipes open
	stdin, err := p.cmd.StdinPipe()
	if err == nil {
		err = p.cmd.Start()
	}
	if err != nil {
		h.t.Fatalf("start %s on %s: %v", name, h.name, err)
	}
	p.stdin = stdin
	h.t.Cleanup(func() {
		p.stop(syscall.SIGKILL)
		if h.t.Failed() {
			h.t.Logf("the log of %s on %s:\n%s", name, h.name, p.stderr.String())
		}
	})
	return p
}

// peer starts a peer, and waits until it listens.
func (h *host) peer(name string, flags ...string) *process {
	h.t.Helper()
	p := h.start(name, append([]string{"peer", "--name", name}, flags...)...)
	p.waitLog("listening")
	return p
}

// stop sends a signal, and waits for the process to end.
func (p *process) stop(signal syscall.Signal) {
	if p.cmd.ProcessState == nil {
		_ = p.cmd.Process.Signal(signal)
		_ = p.cmd.Wait()
	}
}

// waitLog waits for a line of standard error that matches a regular expression, and returns it.
func (p *process) waitLog(pattern string) string {
	p.host.t.Helper()
	line := regexp.MustCompile("(?m)^.*(?:" + pattern + ").*$")
	testkit.Eventually(p.host.t, patience, p.name+" logs "+pattern, func() bool { return line.MatchString(p.stderr.String()) })
	return line.FindString(p.stderr.String())
}

// publish types a line into a peer.
func (p *process) publish(text string) {
	p.host.t.Helper()
	if _, err := io.WriteString(p.stdin, text+"\n"); err != nil {
		p.host.t.Fatalf("type into %s: %v", p.name, err)
	}
}

// waitOutput waits until standard output has the text.
func (p *process) waitOutput(text string) {
	p.host.t.Helper()
	testkit.Eventually(p.host.t, patience, p.name+" prints "+text, func() bool { return strings.Contains(p.stdout.String(), text) })
}

// status asks a peer for its status.
func (p *process) status() node.Status {
	p.host.t.Helper()
	var status node.Status
	testkit.Eventually(p.host.t, patience, p.name+" tells its status", func() bool {
		out, code := p.host.run("peer", "status", "--via", p.name)
		return code == 0 && json.Unmarshal([]byte(out), &status) == nil
	})
	return status
}

// A transcript collects what a process writes, while the test reads it.
type transcript struct {
	mu   sync.Mutex
	text strings.Builder
}

func (t *transcript) Write(b []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.text.Write(b)
}

func (t *transcript) String() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.text.String()
}
