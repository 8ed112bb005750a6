package integration_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"hearsay/internal/testkit"
)

// blockTimeout allows for a go run that compiles everything.
const blockTimeout = 10 * time.Minute

// A terminal runs the blocks of one page, as its reader would: in a checkout, and with the variables that earlier blocks exported.
type terminal struct {
	dir     string
	env     []string
	enter   []string // the command that runs another in the page's network namespace
	scratch string
}

func newTerminal(t *testing.T, env ...string) *terminal {
	t.Helper()
	term := &terminal{dir: linkedCheckout(t), enter: privateLAN(t), scratch: t.TempDir()}
	must(t, "make the file of exports", os.WriteFile(term.exports(), nil, 0o600))
	var err error
	term.env, err = cleanEnvironment()
	must(t, "prepare the environment", err)
	// Compose reads the .env that a page writes, and not the one in the real checkout.
	dotEnv := filepath.Join(term.dir, ".env")
	must(t, "make an empty .env", os.WriteFile(dotEnv, nil, 0o600))
	term.env = append(term.env, "COMPOSE_ENV_FILES="+dotEnv)
	// Go builds as for the images, so the build cache has the packages. Labs and peers leave their notes and folders in scratch.
	term.env = append(term.env, "CGO_ENABLED=0", "GOFLAGS=-trimpath", "XDG_RUNTIME_DIR="+term.scratch, "TMPDIR="+term.scratch)
	term.env = append(term.env, env...)
	return term
}

func (term *terminal) exports() string { return filepath.Join(term.scratch, "exports") }

// linkedCheckout returns a folder of links to the repository's files. What a page's commands write goes there.
func linkedCheckout(t *testing.T) string {
	t.Helper()
	top, err := filepath.Abs(repo)
	must(t, "find the repository", err)
	entries, err := os.ReadDir(top)
	must(t, "list the repository", err)
	dir := t.TempDir()
	for _, entry := range entries {
		// A reader who has followed the tutorial has its files, which the test must not overwrite.
		if entry.IsDir() || slices.Contains([]string{"go.mod", "go.sum", "Makefile"}, entry.Name()) {
			must(t, "link", os.Symlink(filepath.Join(top, entry.Name()), filepath.Join(dir, entry.Name())))
		}
	}
	return dir
}

// privateLAN makes a network namespace with one interface that leads nowhere, and returns the command that enters it.
// A peer without flags multicasts on all interfaces, and must not meet the peers of this machine's real network.
func privateLAN(t *testing.T) (enter []string) {
	t.Helper()
	testkit.NeedNamespaces(t)
	testkit.NeedTool(t, "nsenter", "util-linux")
	holder := exec.CommandContext(t.Context(), "sh", "-ec", `exec 2>&1
		ip link set lo up
		ip link add lan0 type veth peer name lan1
		ip address add 192.0.2.1/24 dev lan0
		ip link set lan1 up
		ip link set lan0 up
		echo ready
		exec cat`)
	enter = []string{"nsenter", "--net"}
	if os.Geteuid() != 0 {
		enter = append(enter, "--user", "--preserve-credentials")
	}
	_, err := holder.StdinPipe() // it ends with this process, and so does cat
	must(t, "open a pipe", err)
	out, err := holder.StdoutPipe()
	must(t, "open a pipe", err)
	must(t, "make a network namespace", testkit.InNewNetwork(holder).Start())
	t.Cleanup(func() { _ = holder.Wait() }) // it is killed when the test ends
	if said, _ := bufio.NewReader(out).ReadString('\n'); said != "ready\n" {
		t.Fatal("set up the network namespace:", said)
	}
	return append(enter, "--target", strconv.Itoa(holder.Process.Pid))
}

// A job is a block that was started.
type job struct {
	log  string        // the file with its standard output and error
	done chan struct{} // closed when it has ended, with code
	code int           // its exit code; -1 after a signal
}

// start starts a block. When ctx ends, its processes get SIGINT, as from Ctrl+C.
func (term *terminal) start(ctx context.Context, t *testing.T, step manualStep) *job {
	t.Helper()
	log, err := os.CreateTemp(term.scratch, "output")
	must(t, "make the output's file", err)
	args := []string{"bash", "-e", "-o", "pipefail", "-c", ". \"$0\"\n" + step.script + `export -p >"$0"`, term.exports()}
	if !step.usesDocker() {
		args = append(slices.Clone(term.enter), args...)
	}
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Dir = term.dir
	cmd.Env = term.env
	cmd.Stdout = log
	cmd.Stderr = log
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGINT) }
	cmd.WaitDelay = patience
	must(t, "start bash", errors.Join(cmd.Start(), log.Close()))
	j := &job{log: log.Name(), done: make(chan struct{})}
	go func() {
		_ = cmd.Wait() // the exit code says it all
		j.code = cmd.ProcessState.ExitCode()
		close(j.done)
	}()
	t.Cleanup(func() { <-j.done })
	return j
}

func (j *job) output() string {
	out, err := os.ReadFile(j.log)
	if err != nil {
		return err.Error()
	}
	return string(out)
}

func (j *job) ended() bool {
	select {
	case <-j.done:
		return true
	default:
		return false
	}
}

// printed returns an error unless the job has printed the text.
func (j *job) printed(text string) error {
	if out := j.output(); !strings.Contains(out, text) {
		return fmt.Errorf("the output lacks %q:\n%s", text, out)
	}
	return nil
}

// run runs a block to its end. The error says if it had the wrong exit code or did not print the text.
func (term *terminal) run(t *testing.T, step manualStep, text string) (output string, err error) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), blockTimeout)
	defer cancel()
	j := term.start(ctx, t, step)
	<-j.done
	want := 0
	if step.kind == fails {
		want = 1
	}
	if j.code != want {
		return "", fmt.Errorf("exit code %d, want %d:\n%s", j.code, want, j.output())
	}
	return j.output(), j.printed(text)
}
