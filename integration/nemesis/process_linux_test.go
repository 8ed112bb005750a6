package nemesis_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"hearsay/internal/testkit"
)

const (
	// patience is how long anything may take. Only a test that fails waits so long.
	patience = 3 * time.Minute
	// pollEvery is the pause between the turns of an MQTT client.
	pollEvery = 100 * time.Millisecond
)

// A workspace is a test with its folder and its clock.
type workspace struct {
	t       testing.TB
	dir     string
	begun   time.Time
	outputs map[string]*output // by the name of the file

	partitioned bool // a step of the plan has cut the network, and none has healed it yet
}

// newWorkspace makes a folder, which is kept if the test fails.
func newWorkspace(t testing.TB) *workspace {
	dir, err := os.MkdirTemp("", "hearsay-nemesis-")
	w := &workspace{t: t, dir: dir, begun: time.Now(), outputs: map[string]*output{}}
	w.must(err)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("the history, the logs and the data folders are in %s", dir)
			return
		}
		w.must(os.RemoveAll(dir))
	})
	return w
}

func (w *workspace) now() time.Duration { return time.Since(w.begun) }

func (w *workspace) path(name string) string { return filepath.Join(w.dir, name) }

func (w *workspace) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *workspace) read(name string) string {
	w.t.Helper()
	data, err := os.ReadFile(w.path(name))
	w.must(err)
	return string(data)
}

// poll waits for a condition, and reports whether it came to hold. It gives up early if the test has failed.
func (w *workspace) poll(condition func() bool) bool {
	held := false
	testkit.Poll(patience, func() bool {
		held = condition()
		return held || w.t.Failed()
	})
	return held
}

// await ends the test unless the condition comes to hold.
func (w *workspace) await(what string, condition func() bool) {
	w.t.Helper()
	if !w.poll(condition) {
		w.t.Fatalf("gave up waiting until %s", what)
	}
}

// run runs a program that must succeed, and returns its output.
func (w *workspace) run(args ...string) string {
	w.t.Helper()
	out, err := exec.Command(args[0], args[1:]...).CombinedOutput()
	if err != nil {
		w.t.Fatalf("%q: %v\n%s", args, err, out)
	}
	return string(out)
}

// A process runs until it gets a signal or its test ends. If it ends by itself, the test fails.
type process struct {
	*workspace
	name     string
	cmd      *exec.Cmd
	stopping atomic.Bool   // the test has told it to end
	ended    chan struct{} // closed when cmd.ProcessState is set
}

// spawn starts a program as a shell does with `>> output 2>> NAME.log`.
func (w *workspace) spawn(name, output string, args ...string) *process {
	w.t.Helper()
	stdout := w.openToAppend(output)
	defer func() { _ = stdout.Close() }()
	stderr := w.openToAppend(name + ".log")
	defer func() { _ = stderr.Close() }()
	p := &process{workspace: w, name: name, cmd: exec.Command(args[0], args[1:]...), ended: make(chan struct{})}
	p.cmd.Env = w.environment()
	p.cmd.Stdout = stdout
	p.cmd.Stderr = stderr
	p.cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	w.must(p.cmd.Start())
	go p.watch()
	w.t.Cleanup(func() {
		p.signalEnd(syscall.SIGKILL)
		<-p.ended
	})
	return p
}

// environment has none of the settings that the user has for other peers.
func (w *workspace) environment() []string {
	return []string{"PATH=" + os.Getenv("PATH"), "XDG_RUNTIME_DIR=" + w.dir}
}

func (w *workspace) openToAppend(name string) *os.File {
	w.t.Helper()
	file, err := os.OpenFile(w.path(name), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	w.must(err)
	return file
}

func (p *process) watch() {
	defer close(p.ended)
	_ = p.cmd.Wait() // ProcessState has the result
	if !p.stopping.Load() {
		log, _ := os.ReadFile(p.path(p.name + ".log"))
		p.t.Errorf("%s ended by itself, with %v. Its log ends:\n%s", p.name, p.cmd.ProcessState, log[max(0, len(log)-4096):])
	}
}

func (p *process) signalEnd(signal syscall.Signal) {
	p.stopping.Store(true)
	_ = p.cmd.Process.Signal(signal) // it may have ended already
}

// awaitEnd proves that a signal has ended the process: SIGKILL by force, and SIGTERM with exit code 0.
func (p *process) awaitEnd(signal syscall.Signal) {
	p.t.Helper()
	select {
	case <-p.ended:
	case <-time.After(patience):
		p.t.Fatalf("%s still runs after the signal %q", p.name, signal)
	}
	state := p.cmd.ProcessState
	asExpected := state.Success()
	if signal == syscall.SIGKILL {
		asExpected = state.Sys().(syscall.WaitStatus).Signal() == signal
	}
	if !asExpected {
		p.t.Fatalf("%s ended with %v after the signal %q", p.name, state, signal)
	}
}

// setPaused stops or continues the process, and waits until the kernel shows that.
func (p *process) setPaused(paused bool) {
	p.t.Helper()
	signal := syscall.SIGCONT
	if paused {
		signal = syscall.SIGSTOP
	}
	p.must(p.cmd.Process.Signal(signal))
	p.await(fmt.Sprintf("%s obeys the signal %q", p.name, signal), func() bool {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.cmd.Process.Pid))
		return err == nil && strings.Contains(string(status), "State:\tT") == paused
	})
}
