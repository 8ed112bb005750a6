package cli

import (
	"context"
	"io"
	"os"
	"strconv"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// openTerminal returns the user's end of a new terminal, and the program's.
func openTerminal(t *testing.T) (screen, terminal *os.File) {
	t.Helper()
	t.Setenv("TERM", "xterm")
	t.Setenv("XDG_RUNTIME_DIR", t.TempDir())
	// Closing a file ends a pending read only if the file is non-blocking. The lab's own read then ends too.
	master, err := unix.Open("/dev/ptmx", unix.O_RDWR|unix.O_NOCTTY|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		t.Skip("no terminal here:", err)
	}
	screen = os.NewFile(uintptr(master), "screen")
	t.Cleanup(func() { _ = screen.Close() })
	if err := unix.IoctlSetPointerInt(master, unix.TIOCSPTLCK, 0); err != nil {
		t.Fatal(err)
	}
	number, err := unix.IoctlGetInt(master, unix.TIOCGPTN)
	if err != nil {
		t.Fatal(err)
	}
	terminal, err = os.OpenFile("/dev/pts/"+strconv.Itoa(number), os.O_RDWR|unix.O_NOCTTY, 0)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = terminal.Close() })
	return screen, terminal
}

// upInTerminal starts a lab whose standard streams are a terminal.
func upInTerminal(t *testing.T, args ...string) *shell {
	t.Helper()
	screen, terminal := openTerminal(t)
	ctx, cancel := context.WithCancel(t.Context())
	s := &shell{t: t, cancel: cancel, code: make(chan int, 1), again: make(chan struct{})}
	go func() { _, _ = io.Copy(s, screen) }() // it ends with an error when the terminal closes
	go func() { s.code <- run(ctx, append([]string{"up"}, args...), streams{terminal, terminal, terminal}) }()
	return s
}

func TestALabInATerminalSendsOneMessageAndShowsItsPath(t *testing.T) {
	s := upInTerminal(t, "--engine", "sim")
	s.wait(`"hello from the lab" from peer-1: all 5 in `)
	s.wait("no duplicates. Trace: http://127.0.0.1:")
	s.wait("└─ peer-")
	s.wait("Type a line")
	want(t, "status", "last message 5/5", "1.00 copies", "lazy links")
	s.cancel()
	s.ends(0)
}

func TestOnlyAPersonsOwnLabSendsTheGreeting(t *testing.T) {
	command := "python3 node.py"
	person := &console{person: true}
	for name, test := range map[string]struct {
		up     upCmd
		con    *console
		greets bool
	}{
		"processes":        {upCmd{Peers: 6, Engine: "local"}, person, true},
		"own containers":   {upCmd{Peers: 6, Engine: "docker", dockerFlags: dockerFlags{Own: true}}, person, true},
		"a pipe":           {upCmd{Peers: 6, Engine: "local"}, newConsole(streams{in: strings.NewReader(""), out: io.Discard}, true), false},
		"attached":         {upCmd{Peers: 6, Engine: "docker"}, person, false},
		"in compose":       {upCmd{Peers: 6, Engine: "compose"}, person, false},
		"a user's nodes":   {upCmd{Peers: 6, Engine: "local", nodeFlags: nodeFlags{Node: &command}}, person, false},
		"no peer to greet": {upCmd{Peers: 1, Engine: "local"}, person, false},
	} {
		if got := test.up.greets(test.con); got != test.greets {
			t.Errorf("%s: greets is %v", name, got)
		}
	}
}
