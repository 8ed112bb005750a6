package cli

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/keys"
	"hearsay/peer/node/nodetest"
)

// shell runs commands as processes, with a temporary folder of their own and without a login session.
type shell struct {
	t   testing.TB
	tmp string
	env []string
}

func newShell(t testing.TB) shell {
	nightly.Long(t)
	tmp := t.TempDir()
	return shell{t, tmp, []string{asPeer + "=1", "PATH=" + os.Getenv("PATH"), "TMPDIR=" + tmp}}
}

func (sh shell) with(variables ...string) shell {
	sh.env = slices.Concat(sh.env, variables)
	return sh
}

// folder is where peers without a session have their sockets.
func (sh shell) folder() string { return filepath.Join(sh.tmp, fmt.Sprint("hearsay-", os.Getuid())) }

// job is a command that runs in the background.
type job struct {
	t         testing.TB
	cmd       *exec.Cmd
	out, errs syncBuffer
	ended     chan struct{}
}

// prepare returns a job whose streams can still be changed.
func (sh shell) prepare(args ...string) *job {
	j := &job{t: sh.t, cmd: exec.Command(os.Args[0], args...), ended: make(chan struct{})}
	j.cmd.Env = sh.env
	j.cmd.Stdout = &j.out
	j.cmd.Stderr = &j.errs
	j.cmd.WaitDelay = patience
	return j
}

func (j *job) start() *job {
	j.t.Helper()
	must(j.t, j.cmd.Start())
	go func() {
		_ = j.cmd.Wait() // wait returns the exit code
		close(j.ended)
	}()
	j.t.Cleanup(func() { j.end(os.Kill) })
	return j
}

func (sh shell) start(args ...string) *job { return sh.prepare(args...).start() }

// preparePeer returns a peer without multicast.
func (sh shell) preparePeer(name string, flags ...string) *job {
	return sh.prepare(slices.Concat([]string{"--name", name, "--group", "none", "--interface", "lo", "--listen", freeAddr(sh.t)}, flags)...)
}

// startPeer returns when commands can find the peer.
func (sh shell) startPeer(name string, flags ...string) *job {
	sh.t.Helper()
	return sh.preparePeer(name, flags...).start().waitFor("msg=API", "msg=socket")
}

// waitFor waits until the job has written one of the texts.
func (j *job) waitFor(texts ...string) *job {
	j.t.Helper()
	written := func() string { return j.out.String() + j.errs.String() }
	isWritten := func(text string) bool { return strings.Contains(written(), text) }
	if !testkit.Poll(patience, func() bool { return slices.ContainsFunc(texts, isWritten) }) {
		j.t.Fatalf("%q has not written %q, but: %s", j.cmd.Args[1:], texts, written())
	}
	return j
}

// wait returns the exit code.
func (j *job) wait() int {
	j.t.Helper()
	select {
	case <-j.ended:
	case <-time.After(patience):
		j.t.Fatalf("%q does not end: %s", j.cmd.Args[1:], j.errs.String())
	}
	return j.cmd.ProcessState.ExitCode()
}

func (j *job) end(signal os.Signal) int {
	j.t.Helper()
	_ = j.cmd.Process.Signal(signal) // it may have ended
	return j.wait()
}

// want runs a command that must succeed and print the text. It returns all that was printed.
func (sh shell) want(text string, args ...string) string {
	sh.t.Helper()
	j := sh.start(args...)
	if code := j.wait(); code != exit.OK || !strings.Contains(j.out.String(), text) {
		sh.t.Fatalf("%q: exit %d, %q, %q; want %q", args, code, j.out.String(), j.errs.String(), text)
	}
	return j.out.String()
}

func (sh shell) refuses(wantCode int, text string, args ...string) {
	sh.t.Helper()
	j := sh.start(args...)
	if code := j.wait(); code != wantCode || !strings.Contains(j.errs.String(), text) {
		sh.t.Errorf("%.200q: exit %d, %q; want %d and %q", args, code, j.errs.String(), wantCode, text)
	}
}

func freeAddr(t testing.TB) string { return nodetest.Addr(t) }

func newKeyFile(t testing.TB) string {
	path := filepath.Join(t.TempDir(), "mesh.key")
	must(t, os.WriteFile(path, []byte(keys.Generate()), 0o600))
	return path
}
