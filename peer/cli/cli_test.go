package cli

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/internal/nightly"
	"hearsay/peer/api"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/cli/internal/progname"
	"hearsay/peer/telemetry"
)

// The test binary is also the program: with this variable it runs as `peer`.
const asPeer = "HEARSAY_TEST_AS_PEER"

func TestMain(m *testing.M) { runTests(m, MainAs) }

// entryPoint is the type of cli.MainAs.
type entryPoint func(name string, args []string, stdin io.Reader, stdout, stderr io.Writer) int

// mainAs is the program under test.
var mainAs entryPoint

// callProgram runs the program in this process, as cli.Main does, and returns its exit code.
func callProgram(args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	return mainAs(progname.Usual, args, stdin, stdout, stderr)
}

// runTests is the body of a TestMain. It runs the tests, or the program if a test has started this process.
func runTests(m *testing.M, program entryPoint) {
	mainAs = program
	if os.Getenv(asPeer) != "" {
		os.Exit(callProgram(os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
	}
	telemetry.Quiet(slog.New(slog.DiscardHandler)) // before any test uses gRPC, as in the program
	os.Exit(m.Run())
}

// process is a peer that runs as a process on this machine's loopback.
type process struct {
	t      *testing.T
	cmd    *exec.Cmd
	stdin  io.WriteCloser
	stdout *bufio.Reader
	out    io.Closer // what stdout reads from
	stderr *syncBuffer
	api    string
}

// peerCommand is a peer that multicasts on lo alone, in a group of the test's own.
func peerCommand(t *testing.T, group, name string, args ...string) *exec.Cmd {
	nightly.Long(t)
	cmd := exec.Command(os.Args[0], append([]string{"--name", name, "--group", group, "--interface", "lo", "--listen", "127.0.0.1:0"}, args...)...)
	cmd.Env = append(os.Environ(), asPeer+"=1", "XDG_RUNTIME_DIR="+t.TempDir(), "TMPDIR="+t.TempDir())
	return cmd
}

// startPeer starts a peer and waits for its API.
func startPeer(t *testing.T, group, name string, args ...string) *process {
	t.Helper()
	p := &process{t: t, cmd: peerCommand(t, group, name, args...), stderr: &syncBuffer{}}
	var err error
	if p.stdin, err = p.cmd.StdinPipe(); err != nil {
		t.Fatal(err)
	}
	out, err := p.cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	p.stdout, p.out = bufio.NewReader(out), out
	p.cmd.Stderr = p.stderr
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		p.cmd.Process.Kill()
		p.cmd.Wait()
		if t.Failed() {
			t.Logf("%s said:\n%s", name, p.stderr.String())
		}
	})
	until(t, patience, name+" names its API", func() bool {
		for line := range strings.Lines(p.stderr.String()) {
			if _, at, ok := strings.Cut(line, "msg=API addr="); ok {
				p.api = strings.TrimSpace(at)
				return true
			}
		}
		return false
	})
	if !strings.Contains(p.stderr.String(), " addr=127.0.0.1:49") && !strings.Contains(p.stderr.String(), " addr=127.0.0.1:5") {
		t.Errorf("%s keeps to this machine, and listens elsewhere", name)
	}
	return p
}

// status asks the peer's API.
func (p *process) status() (s struct {
	Links    []json.RawMessage
	Messages struct{ Delivered, Published int }
}) {
	data, err := api.NewClient(p.api).Status(p.t.Context())
	if err != nil {
		p.t.Fatal(err)
	}
	if err := json.Unmarshal(data, &s); err != nil {
		p.t.Fatal(err)
	}
	return s
}

func (p *process) wantLine(want string) {
	p.t.Helper()
	got, err := p.stdout.ReadString('\n')
	if err != nil || strings.TrimSuffix(got, "\n") != want {
		p.t.Fatalf("standard output says %q (%v), want %q", got, err, want)
	}
}

// patience is how long a test waits for what must happen. A busy machine takes long, a broken one for ever.
const patience = time.Minute

func until(t *testing.T, limit time.Duration, what string, ok func() bool) {
	t.Helper()
	for end := time.Now().Add(limit); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
		if ok() {
			return
		}
	}
	t.Fatalf("not within %v: %s", limit, what)
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// syncBuffer is a buffer that a process writes while a test reads.
type syncBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (b *syncBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.Write(p)
}

func (b *syncBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.buf.String()
}

// freeGroup is a multicast group of the test's own, on a port below those that systems give to
// programs that ask for any.
func freeGroup() string {
	return fmt.Sprintf("239.255.%d.%d:%d", rand.IntN(250), 1+rand.IntN(250), 20000+rand.IntN(12000))
}

func TestTwoPeersFindEachOtherAndTalk(t *testing.T) {
	t.Parallel()
	group := freeGroup()
	a := startPeer(t, group, "ann")
	b := startPeer(t, group, "bob")
	c := startPeer(t, group, "cat", "--json")
	all := []*process{a, b, c}
	until(t, patience, "three peers with two links each", func() bool {
		for _, p := range all {
			if len(p.status().Links) != 2 {
				return false
			}
		}
		return true
	})
	fmt.Fprintf(a.stdin, "hello\r\n\x1b[31mred\u009b0m\n%s\nlast", strings.Repeat("x", wire.MaxBody+1))
	a.stdin.Close()
	b.wantLine("ann: hello")
	b.wantLine(`ann: \x1b[31mred\u009b0m`)
	b.wantLine("ann: last")
	var m api.Message
	line, err := c.stdout.ReadBytes('\n')
	if err == nil {
		err = json.Unmarshal(line, &m)
	}
	if err != nil || m.Name != "ann" || m.Text != "hello" || m.Seq != 1 || m.Hops < 1 || m.Hops > 2 ||
		len(m.TraceID) != 32 || len(m.Origin) != wire.IDLen || !strings.HasPrefix(m.ID, m.Origin) {
		t.Fatalf("as JSON: %s (%v)", line, err)
	}
	if line, err := c.stdout.ReadBytes('\n'); err != nil || !bytes.Contains(line, []byte(`"\u001b[31mred\u009b0m"`)) {
		t.Errorf("as JSON: %q (%v), with control characters", line, err)
	}
	until(t, patience, "ann says that a line was too long", func() bool {
		return strings.Contains(a.stderr.String(), "too long") && strings.Contains(a.stderr.String(), "line=3")
	})

	// The clients of a running peer.
	var out, errs bytes.Buffer
	if code := Main([]string{"send", "--to", a.api, "--jaeger", "http://127.0.0.1:16686/", "from", "a", "shell"}, nil, &out, &errs); code != 0 {
		t.Fatalf("send: exit %d: %s", code, errs.String())
	}
	b.wantLine("ann: from a shell")
	if !strings.Contains(out.String(), "http://127.0.0.1:16686/trace/") {
		t.Errorf("send printed %q, without the trace's address", out.String())
	}
	for _, command := range []string{"status", "health"} {
		out.Reset()
		if code := Main([]string{command, "--to", a.api}, nil, &out, &errs); code != 0 || out.Len() == 0 {
			t.Errorf("%s: exit %d, %q, %q", command, code, out.String(), errs.String())
		}
	}

	// The end of standard input did not end ann; a signal does, cleanly.
	for i, sig := range []os.Signal{syscall.SIGTERM, os.Interrupt} {
		p := all[i]
		begin := time.Now()
		p.cmd.Process.Signal(sig)
		if err := p.cmd.Wait(); err != nil {
			t.Errorf("after %v: %v", sig, err)
		}
		if took := time.Since(begin); took > 2*time.Second {
			t.Errorf("%v took %v", sig, took)
		}
	}
	until(t, patience, "cat knows that both have left", func() bool { return len(c.status().Links) == 0 })
	if !strings.Contains(c.stderr.String(), "reason=goodbye") {
		t.Error("cat did not hear a goodbye")
	}
}

func TestExpectOpenLowersBothWarningsToInfo(t *testing.T) {
	t.Parallel()
	for flag, level := range map[string]string{"--expect-open": "INFO", "--expect-open=false": "WARN"} {
		p := startPeer(t, freeGroup(), "ann", flag, "--http", "0.0.0.0:0")
		for _, text := range []string{"this mesh is open", "the API is open"} {
			line := "level=" + level + ` msg="` + text
			until(t, patience, line, func() bool { return strings.Contains(p.stderr.String(), line) })
		}
	}
}

// A quiet peer prints no messages. One whose API others of the network reach says that in its log.
func TestQuietWithOpenAPI(t *testing.T) {
	t.Parallel()
	group := freeGroup()
	a, b := startPeer(t, group, "ann"), startPeer(t, group, "bob", "--quiet", "--http", "0.0.0.0:0")
	until(t, patience, "a link", func() bool { return len(a.status().Links) == 1 })
	io.WriteString(a.stdin, "hello\n")
	until(t, patience, "bob has it", func() bool { return b.status().Messages.Delivered == 1 })
	b.cmd.Process.Signal(os.Interrupt)
	if printed, err := io.ReadAll(b.stdout); err != nil || len(printed) > 0 {
		t.Errorf("it prints %q (%v)", printed, err)
	}
	for p, times := range map[*process]int{a: 0, b: 1} {
		if n := strings.Count(p.stderr.String(), "the API is open: anyone who can reach it"); n != times {
			t.Errorf("%d lines say that the API at %s is open, want %d", n, p.api, times)
		}
	}
}

// A peer whose standard output nobody reads lives on, and leaves when it is told to.
func TestUnreadOutput(t *testing.T) {
	t.Parallel()
	group := freeGroup()
	a, b := startPeer(t, group, "ann"), startPeer(t, group, "bob")
	until(t, patience, "a link", func() bool { return len(a.status().Links) == 1 })
	line := strings.Repeat("x", wire.MaxBody) + "\n"
	for range 10 {
		io.WriteString(a.stdin, line)
	}
	until(t, patience, "bob has all", func() bool { return b.status().Messages.Delivered == 10 })
	b.cmd.Process.Signal(os.Interrupt)
	ended := make(chan error, 1)
	go func() { _, err := b.cmd.Process.Wait(); ended <- err }()
	select {
	case err := <-ended:
		if err != nil {
			t.Error(err)
		}
	case <-time.After(3 * iostreams.FlushFor):
		t.Fatal("a peer whose output is not read does not leave")
	}
	until(t, patience, "a word about what it did not print", func() bool { // which may arrive after its end
		return strings.Contains(b.stderr.String(), "standard output is not read")
	})
}

// A peer whose standard output is gone says goodbye and exits with 1.
func TestBrokenOutput(t *testing.T) {
	t.Parallel()
	group := freeGroup()
	a, b := startPeer(t, group, "ann"), startPeer(t, group, "bob")
	until(t, patience, "a link", func() bool { return len(a.status().Links) == 1 })
	b.out.Close()
	io.WriteString(a.stdin, "hello\n")
	b.cmd.Wait()
	if code := b.cmd.ProcessState.ExitCode(); code != exit.Failed || !strings.Contains(b.stderr.String(), "peer: standard output: ") {
		t.Errorf("exit %d, standard error %q", code, b.stderr.String())
	}
	until(t, patience, "a goodbye", func() bool { return strings.Contains(a.stderr.String(), "reason=goodbye") })
}

func TestBadUsage(t *testing.T) {
	taken, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer taken.Close()
	var takenLink net.Listener
	for port := 60000; takenLink == nil; port++ {
		takenLink, _ = net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
	}
	defer takenLink.Close()
	tests := []struct {
		args []string
		want string // in the one line on standard error
	}{
		{[]string{"--links", "0"}, "--links"},
		{[]string{"--links", "300"}, "--links"},
		{[]string{"--links", "x"}, "--links"},
		{[]string{"--links", "4", "--serve", "3"}, "--serve"},
		{[]string{"--serve", "1000"}, "--serve"},
		{[]string{"--retain", "0s"}, "--retain"},
		{[]string{"--retain", "-1m"}, "--retain"},
		{[]string{"--retain-bytes", "12"}, "--retain-bytes"},
		{[]string{"--retain-bytes", "64XB"}, "--retain-bytes"},
		{[]string{"--name", "two words"}, "--name"},
		{[]string{"--name", strings.Repeat("n", 64)}, "--name"},
		{[]string{"--listen", ":80"}, "--listen"},
		{[]string{"--listen", "nonsense"}, "--listen"},
		{[]string{"--listen", takenLink.Addr().String()}, "--listen"},
		{[]string{"--group", "10.0.0.1:49152"}, "--group"},
		{[]string{"--group", "everybody"}, "--group"},
		{[]string{"--interface", "nosuch0"}, "--interface"},
		{[]string{"--join", "a b"}, "--join"},
		{[]string{"--http", taken.Addr().String()}, "--http"},
		{[]string{"--http", "nonsense"}, "--http"},
		{[]string{"--allow-host", "http://bus.example"}, "--allow-host"},
		{[]string{"--log-level", "loud"}, "--log-level"},
		{[]string{"--key-file", ""}, "--key-file"},
		{[]string{"--key-file", "no-such-file"}, "--key-file (PEER_KEY_FILE): no-such-file does not exist"},
		{[]string{"--key-file", "cli_test.go"}, "--key-file (PEER_KEY_FILE): cli_test.go can be read by other users"},
		{[]string{"--require-key"}, "--require-key"},
		{[]string{"--resume", "cli_test.go"}, "--resume (PEER_RESUME): cli_test.go holds something else"},
		{[]string{"--resume", "/dev/zero"}, "--resume (PEER_RESUME): /dev/zero is not a regular file"},
		{[]string{"--resume", "position", "--quiet"}, "--resume"},
		{[]string{"--no-such-flag"}, "--no-such-flag"},
		{[]string{"send"}, "text"},
		{[]string{"send", "--once", "--via", "bob", "hello"}, "--via"},
	}
	for _, test := range tests {
		t.Run(strings.Join(test.args, " "), func(t *testing.T) {
			args := test.args
			if args[0] != "send" {
				// What is not under test must not reach beyond this machine.
				for _, def := range [][2]string{{"--interface", "lo"}, {"--http", "none"}, {"--listen", "127.0.0.1:0"}} {
					if args[0] != def[0] {
						args = append(args, def[0], def[1])
					}
				}
			}
			var out, errs bytes.Buffer
			code := Main(args, strings.NewReader(""), &out, &errs)
			if code != exit.BadUsage || out.Len() > 0 {
				t.Errorf("exit %d, standard output %q", code, out.String())
			}
			if line := errs.String(); !strings.Contains(line, test.want) || strings.Count(line, "\n") != 1 {
				t.Errorf("standard error %q: want one line that names %s", line, test.want)
			}
		})
	}
}

func TestHelp(t *testing.T) {
	var out, errs bytes.Buffer
	if code := Main([]string{"run", "--help"}, nil, &out, &errs); code != 0 || !strings.Contains(out.String(), "PEER_LINKS") {
		t.Errorf("exit %d, %q, %q", code, out.String(), errs.String())
	}
}

func TestVersion(t *testing.T) {
	t.Setenv("PEER_VERSION", "2") // whoever numbers his images so does not ask for ours
	var out, errs bytes.Buffer
	if code := Main([]string{"--version"}, nil, &out, &errs); code != 0 || out.String() != VersionLine()+"\n" {
		t.Errorf("exit %d, %q, %q", code, out.String(), errs.String())
	}
	if code := Main([]string{"health", "--to", "127.0.0.1:1"}, nil, &out, &errs); code == 0 {
		t.Error("a variable had the version printed")
	}
}
