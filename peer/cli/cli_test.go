package cli

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"
	"testing"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/peer/api"
	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

func TestMain(m *testing.M) { clitest.Main(m, MainAs) }

func TestTwoPeersFindEachOtherAndTalk(t *testing.T) {
	t.Parallel()
	group := clitest.FreeGroup()
	a := clitest.StartPeer(t, group, "ann")
	b := clitest.StartPeer(t, group, "bob")
	c := clitest.StartPeer(t, group, "cat", "--json")
	all := []*clitest.Process{a, b, c}
	clitest.Until(t, clitest.Patience, "three peers with two links each", func() bool {
		for _, p := range all {
			if len(p.Status().Links) != 2 {
				return false
			}
		}
		return true
	})
	fmt.Fprintf(a.Stdin, "hello\r\n\x1b[31mred\u009b0m\n%s\nlast", strings.Repeat("x", wire.MaxBody+1))
	a.Stdin.Close()
	b.WantLine("ann: hello")
	b.WantLine(`ann: \x1b[31mred\u009b0m`)
	b.WantLine("ann: last")
	var m api.Message
	line, err := c.Stdout.ReadBytes('\n')
	if err == nil {
		err = json.Unmarshal(line, &m)
	}
	if err != nil || m.Name != "ann" || m.Text != "hello" || m.Seq != 1 || m.Hops < 1 || m.Hops > 2 ||
		len(m.TraceID) != 32 || len(m.Origin) != wire.IDLen || !strings.HasPrefix(m.ID, m.Origin) {
		t.Fatalf("as JSON: %s (%v)", line, err)
	}
	if line, err := c.Stdout.ReadBytes('\n'); err != nil || !bytes.Contains(line, []byte(`"\u001b[31mred\u009b0m"`)) {
		t.Errorf("as JSON: %q (%v), with control characters", line, err)
	}
	clitest.Until(t, clitest.Patience, "ann says that a line was too long", func() bool {
		return strings.Contains(a.Stderr.String(), "too long") && strings.Contains(a.Stderr.String(), "line=3")
	})

	// The clients of a running peer.
	var out, errs bytes.Buffer
	if code := Main([]string{"send", "--to", a.API, "--jaeger", "http://127.0.0.1:16686/", "from", "a", "shell"}, nil, &out, &errs); code != 0 {
		t.Fatalf("send: exit %d: %s", code, errs.String())
	}
	b.WantLine("ann: from a shell")
	if !strings.Contains(out.String(), "http://127.0.0.1:16686/trace/") {
		t.Errorf("send printed %q, without the trace's address", out.String())
	}
	for _, command := range []string{"status", "health"} {
		out.Reset()
		if code := Main([]string{command, "--to", a.API}, nil, &out, &errs); code != 0 || out.Len() == 0 {
			t.Errorf("%s: exit %d, %q, %q", command, code, out.String(), errs.String())
		}
	}

	// The end of standard input did not end ann; a signal does, cleanly.
	for i, sig := range []os.Signal{syscall.SIGTERM, os.Interrupt} {
		p := all[i]
		begin := time.Now()
		p.Cmd.Process.Signal(sig)
		if err := p.Cmd.Wait(); err != nil {
			t.Errorf("after %v: %v", sig, err)
		}
		if took := time.Since(begin); took > 2*time.Second {
			t.Errorf("%v took %v", sig, took)
		}
	}
	clitest.Until(t, clitest.Patience, "cat knows that both have left", func() bool { return len(c.Status().Links) == 0 })
	if !strings.Contains(c.Stderr.String(), "reason=goodbye") {
		t.Error("cat did not hear a goodbye")
	}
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
