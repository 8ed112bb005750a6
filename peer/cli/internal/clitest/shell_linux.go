package clitest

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

// Shell runs commands as processes, with a temporary folder of their own and without a login session.
type Shell struct {
	T   testing.TB
	Tmp string
	Env []string
}

func NewShell(t testing.TB) Shell {
	nightly.Long(t)
	tmp := t.TempDir()
	return Shell{t, tmp, []string{AsPeer + "=1", "PATH=" + os.Getenv("PATH"), "TMPDIR=" + tmp}}
}

func (sh Shell) With(variables ...string) Shell {
	sh.Env = slices.Concat(sh.Env, variables)
	return sh
}

// Folder is where peers without a session have their sockets.
func (sh Shell) Folder() string { return filepath.Join(sh.Tmp, fmt.Sprint("hearsay-", os.Getuid())) }

// Job is a command that runs in the background.
type Job struct {
	t         testing.TB
	Cmd       *exec.Cmd
	Out, Errs SyncBuffer
	ended     chan struct{}
}

// Prepare returns a job whose streams can still be changed.
func (sh Shell) Prepare(args ...string) *Job {
	j := &Job{t: sh.T, Cmd: exec.Command(os.Args[0], args...), ended: make(chan struct{})}
	j.Cmd.Env = sh.Env
	j.Cmd.Stdout = &j.Out
	j.Cmd.Stderr = &j.Errs
	j.Cmd.WaitDelay = Patience
	return j
}

func (j *Job) Start() *Job {
	j.t.Helper()
	Must(j.t, j.Cmd.Start())
	go func() {
		_ = j.Cmd.Wait() // wait returns the exit code
		close(j.ended)
	}()
	j.t.Cleanup(func() { j.End(os.Kill) })
	return j
}

func (sh Shell) Start(args ...string) *Job { return sh.Prepare(args...).Start() }

// PreparePeer returns a peer without multicast.
func (sh Shell) PreparePeer(name string, flags ...string) *Job {
	return sh.Prepare(slices.Concat([]string{"--name", name, "--group", "none", "--interface", "lo", "--listen", FreeAddr(sh.T)}, flags)...)
}

// StartPeer returns when commands can find the peer.
func (sh Shell) StartPeer(name string, flags ...string) *Job {
	sh.T.Helper()
	return sh.PreparePeer(name, flags...).Start().WaitFor("msg=API", "msg=socket")
}

// WaitFor waits until the job has written one of the texts.
func (j *Job) WaitFor(texts ...string) *Job {
	j.t.Helper()
	written := func() string { return j.Out.String() + j.Errs.String() }
	isWritten := func(text string) bool { return strings.Contains(written(), text) }
	if !testkit.Poll(Patience, func() bool { return slices.ContainsFunc(texts, isWritten) }) {
		j.t.Fatalf("%q has not written %q, but: %s", j.Cmd.Args[1:], texts, written())
	}
	return j
}

// Wait returns the exit code.
func (j *Job) Wait() int {
	j.t.Helper()
	select {
	case <-j.ended:
	case <-time.After(Patience):
		j.t.Fatalf("%q does not end: %s", j.Cmd.Args[1:], j.Errs.String())
	}
	return j.Cmd.ProcessState.ExitCode()
}

func (j *Job) End(signal os.Signal) int {
	j.t.Helper()
	_ = j.Cmd.Process.Signal(signal) // it may have ended
	return j.Wait()
}

// Want runs a command that must succeed and print the text. It returns all that was printed.
func (sh Shell) Want(text string, args ...string) string {
	sh.T.Helper()
	j := sh.Start(args...)
	if code := j.Wait(); code != exit.OK || !strings.Contains(j.Out.String(), text) {
		sh.T.Fatalf("%q: exit %d, %q, %q; want %q", args, code, j.Out.String(), j.Errs.String(), text)
	}
	return j.Out.String()
}

func (sh Shell) Refuses(wantCode int, text string, args ...string) {
	sh.T.Helper()
	j := sh.Start(args...)
	if code := j.Wait(); code != wantCode || !strings.Contains(j.Errs.String(), text) {
		sh.T.Errorf("%.200q: exit %d, %q; want %d and %q", args, code, j.Errs.String(), wantCode, text)
	}
}

func FreeAddr(t testing.TB) string { return nodetest.Addr(t) }

func NewKeyFile(t testing.TB) string {
	path := filepath.Join(t.TempDir(), "mesh.key")
	Must(t, os.WriteFile(path, []byte(keys.Generate()), 0o600))
	return path
}
