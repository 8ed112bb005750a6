// Package laptop uses the built programs as a student does, on any system. It needs no shell, no Docker and no root, and stays on
// loopback. .ci/wine runs it with the builds for Windows.
package laptop

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"testing"
	"time"

	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
)

var (
	programs = flag.String("programs", "", "a folder with the programs peer and lab; by default they are built")
	wine     = flag.Bool("wine", false, "skip what Wine cannot do")
)

// patience is how long anything may take, on a busy machine.
const patience = time.Minute

// scratch is the folder of the programs that the tests build.
var scratch string

func TestMain(m *testing.M) {
	if len(os.Args) > 1 && roles[os.Args[1]] != nil {
		roles[os.Args[1]](os.Args[2:])
		return
	}
	m.Run()
	_ = os.RemoveAll(scratch) // it is a temporary folder, or empty
}

var build = sync.OnceValues(func() (folder string, err error) {
	if *programs != "" {
		return filepath.Abs(*programs)
	}
	if scratch, err = os.MkdirTemp("", "hearsay-programs-"); err != nil {
		return "", err
	}
	if out, err := exec.Command("go", "build", "-o", scratch, "hearsay/peer", "hearsay/lab").CombinedOutput(); err != nil {
		return "", fmt.Errorf("%w: %s", err, out)
	}
	return scratch, nil
})

func noError(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func executable(name string) string {
	if runtime.GOOS == "windows" {
		return name + ".exe"
	}
	return name
}

// laptop is a folder in which programs run. Commands find only the peers and labs that were started there.
type laptop struct {
	*testing.T
	programs, folder string
}

func newLaptop(t *testing.T) *laptop {
	nightly.Only(t)
	built, err := build()
	noError(t, err)
	folder, err := os.MkdirTemp("", "a b") // that of t.TempDir is too long for a socket on macOS
	noError(t, err)
	l := &laptop{T: t, programs: built, folder: folder}
	// Windows removes no file of a process that is still ending.
	t.Cleanup(func() {
		testkit.Eventually(l.T, patience, "the folder is removed", func() bool { return os.RemoveAll(folder) == nil })
	})
	return l
}

func (l *laptop) path(name string) string { return filepath.Join(l.folder, name) }

// read returns a file's text, which is empty while there is no such file.
func (l *laptop) read(name string) string {
	text, _ := os.ReadFile(l.path(name))
	return string(text)
}

func (l *laptop) command(ctx context.Context, program string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, filepath.Join(l.programs, executable(program)), args...)
	cmd.Dir = l.folder
	cmd.Env = append(cmd.Environ(), "TMP="+l.folder, "TMPDIR="+l.folder, "XDG_RUNTIME_DIR="+l.folder)
	cmd.WaitDelay = time.Second
	return cmd
}

// try runs a program to its end, and returns all that it has printed.
func (l *laptop) try(program string, args ...string) (string, error) {
	ctx, cancel := context.WithTimeout(l.Context(), patience)
	defer cancel()
	out, err := l.command(ctx, program, args...).CombinedOutput()
	return string(out), err
}

// run is try for a program that must succeed.
func (l *laptop) run(program string, args ...string) string {
	l.Helper()
	out, err := l.try(program, args...)
	if err != nil {
		l.Fatalf("%s %q: %v\n%s", program, args, err, out)
	}
	return out
}

// process is a program that runs until the test ends.
type process struct {
	*exec.Cmd
	ended chan struct{}
}

// start appends a program's standard output to NAME.out, and its standard error to NAME.log.
func (l *laptop) start(name, program string, args ...string) *process {
	l.Helper()
	open := func(name string) *os.File {
		file, err := os.OpenFile(l.path(name), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
		noError(l.T, err)
		l.Cleanup(func() { _ = file.Close() }) // only the program has written to it
		return file
	}
	p := &process{l.command(l.Context(), program, args...), make(chan struct{})}
	p.Stdout = open(name + ".out")
	p.Stderr = open(name + ".log")
	noError(l.T, p.Start())
	go func() {
		_ = p.Wait() // ProcessState says it
		close(p.ended)
	}()
	l.Cleanup(func() {
		p.kill()
		if l.Failed() {
			l.Logf("%s printed:\n%s%s", name, l.read(name+".out"), l.read(name+".log"))
		}
	})
	return p
}

func (p *process) kill() {
	_ = p.Process.Kill() // it may have ended
	<-p.ended
}

func (p *process) hasEnded() bool {
	select {
	case <-p.ended:
		return true
	default:
		return false
	}
}

// awaitFile waits until a file has a text.
func (l *laptop) awaitFile(name, text string) {
	l.Helper()
	testkit.Eventually(l.T, patience, fmt.Sprintf("%s has %q", name, text), func() bool { return strings.Contains(l.read(name), text) })
}

// awaitOutput repeats a program until it prints a text.
func (l *laptop) awaitOutput(text, program string, args ...string) {
	l.Helper()
	testkit.Eventually(l.T, patience, fmt.Sprintf("%s %q prints %q", program, args, text), func() bool {
		out, _ := l.try(program, args...)
		return strings.Contains(out, text)
	})
}

func (l *laptop) wantText(got, text string) {
	l.Helper()
	if !strings.Contains(got, text) {
		l.Errorf("want %q in:\n%s", text, got)
	}
}
