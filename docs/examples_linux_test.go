package docs

import (
	"bufio"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"hearsay/internal/testkit"
	"hearsay/peer/keys"
	"hearsay/peer/node/nodetest"
)

// patience is how long an example may take for what must happen.
const patience = 30 * time.Second

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// running is a program whose standard output and standard error are read as one.
type running struct {
	t     *testing.T
	input io.Writer
	out   *os.File
	lines *bufio.Scanner
	stop  func()
	kill  func() error
}

func start(t *testing.T, env []string, program string, args ...string) running {
	t.Helper()
	cmd := exec.Command(program, args...)
	cmd.Env = slices.Concat(os.Environ(), []string{"XDG_RUNTIME_DIR=", "TMPDIR=" + t.TempDir()}, env)
	input, err := cmd.StdinPipe()
	must(t, err)
	out, in, err := os.Pipe()
	must(t, err)
	cmd.Stdout = in
	cmd.Stderr = in
	must(t, cmd.Start())
	must(t, in.Close())
	must(t, out.SetReadDeadline(time.Now().Add(patience)))
	stop := func() {
		// It may have ended. A program that a script has put in the background ignores SIGINT, and so do its children.
		_ = cmd.Process.Signal(syscall.SIGTERM)
		_ = cmd.Wait()
		_ = out.Close()
	}
	t.Cleanup(stop)
	return running{t, input, out, bufio.NewScanner(out), stop, cmd.Process.Kill}
}

// until reads lines until one has the text, and returns those before it.
func (r running) until(text string) (before string) {
	r.t.Helper()
	must(r.t, r.out.SetReadDeadline(time.Now().Add(patience)))
	for r.lines.Scan() {
		if strings.Contains(r.lines.Text(), text) {
			return before
		}
		before += r.lines.Text() + "\n"
	}
	r.t.Fatalf("no line has %q (%v):\n%s", text, r.lines.Err(), before)
	return ""
}

func (r running) ask(request string) string {
	r.t.Helper()
	_, err := io.WriteString(r.input, request+"\n")
	must(r.t, err)
	for r.lines.Scan() {
		if !strings.Contains(r.lines.Text(), " WARN ") { // The node's warnings go to standard error.
			return r.lines.Text()
		}
	}
	r.t.Fatalf("no answer to %q: %v", request, r.lines.Err())
	return ""
}

// startPeer starts a peer without multicast, and returns the variable that names its socket.
func startPeer(t *testing.T, peer, addr string, flags ...string) []string {
	t.Helper()
	env := []string{"PEER_SOCKET=" + filepath.Join(t.TempDir(), "s")}
	start(t, env, peer, append(flags, "--group", "none", "--listen", addr, "--http", "none", "--quiet")...).until("msg=socket")
	return env
}

func TestExamples(t *testing.T) {
	testkit.Slow(t)
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
	t.Parallel()
	peer := build(t, "peer")
	t.Run("minimal", func(t *testing.T) { testMinimal(t, peer) })
	t.Run("first steps", func(t *testing.T) {
		t.Parallel()
		testFirstSteps(t, peer)
	})
	t.Run("cache", testCache)
	t.Run("prices", func(t *testing.T) { testPrices(t, peer) })
	t.Run("deploy", func(t *testing.T) { testDeployHook(t, peer) })
}

func testCache(t *testing.T) {
	program := build(t, "docs/examples/cache")
	database := t.TempDir()
	first, second := nodetest.Addr(t), nodetest.Addr(t)
	a := start(t, nil, program, "-database", database, "-listen", first, "-join", second)
	b := start(t, nil, program, "-database", database, "-listen", second, "-join", first)
	must(t, os.WriteFile(filepath.Join(database, "motd"), []byte("old"), 0o600))
	b.ask("get motd")
	if got := b.ask("get motd"); got != "old (cached)" {
		t.Fatalf("the second read gives %q", got)
	}
	a.ask("set motd new")
	for b.ask("get motd") != "new" { // it fails after patience
		time.Sleep(10 * time.Millisecond)
	}
}

func testPrices(t *testing.T, peer string) {
	testkit.NeedTool(t, "python3", "python3")
	key := filepath.Join(t.TempDir(), "mesh.key")
	must(t, os.WriteFile(key, []byte(keys.Generate()), 0o600))
	prices := func(env []string, args ...string) running {
		// -I and -S leave it nothing but the standard library.
		return start(t, env, "python3", append([]string{"-I", "-S", "examples/prices.py"}, args...)...)
	}
	change := func(env []string, args ...string) {
		if r := prices(env, args...); r.lines.Scan() {
			t.Fatalf("%q: %s", args, r.lines.Text())
		}
	}
	addr := nodetest.Addr(t)
	office := startPeer(t, peer, addr, "--key-file", key)
	change(office, "set", "oat milk", "1.09")
	change(office, "set", "bread", "2.50")
	prices(office, "list").until(`{"bread": "2.50", "oat milk": "1.09"}`)

	till := prices(startPeer(t, peer, nodetest.Addr(t), "--key-file", key, "--join", addr), "watch")
	till.until(`{"bread": "2.50", "oat milk": "1.09"}`)
	change(office, "remove", "bread")
	till.until(`{"oat milk": "1.09"}`)
	prices(office, "set", "a#b", "1").until("has a wildcard")
}

func testDeployHook(t *testing.T, peer string) {
	env := append(startPeer(t, peer, nodetest.Addr(t), "--name", "ci"), "PEER="+peer)
	release := func(text string) {
		start(t, env, peer, "send", "--topic", "deploy/web", "--keep", text).until("trace ")
	}
	folder := t.TempDir()
	must(t, os.MkdirAll(filepath.Join(folder, "releases", "1.0"), 0o755))
	release("1.0")
	hook := start(t, env, "sh", "examples/deploy-hook.sh", folder)
	hook.until("deployed 1.0 for ci")
	release("../..")
	hook.until("names no release")
	release("2.O")
	hook.until("the command failed")
	release("2.0")
	hook.until("skipping 2.O")
	hook.until("the command failed")
	hook.stop()

	must(t, os.Mkdir(filepath.Join(folder, "releases", "2.0"), 0o755))
	if before := start(t, env, "sh", "examples/deploy-hook.sh", folder).until("deployed 2.0"); strings.Contains(before, "deployed") {
		t.Errorf("after a restart: %s", before)
	}
	if target, err := os.Readlink(filepath.Join(folder, "current")); target != "releases/2.0" {
		t.Errorf("current is %q (%v)", target, err)
	}
}
