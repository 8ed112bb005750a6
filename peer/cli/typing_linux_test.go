package cli

import (
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/peer/cli/internal/exit"
)

const (
	annGreets  = "* This is ann, looking for other peers. Type a line to send it. Ctrl+C leaves."
	inputEnded = "* Input has ended. The peer keeps running, and Ctrl+C leaves."
)

// chat is the peer ann on a terminal, and the peer ben on pipes.
type chat struct {
	*terminal
	sh       shell
	ann, ben *job
	benAddr  string
}

// newChat starts ben, and prepares ann.
func newChat(t *testing.T, annFlags ...string) *chat {
	t.Parallel()
	c := &chat{sh: newShell(t), terminal: newTerminal(t), benAddr: freeAddr(t)}
	c.ben = c.sh.startPeer("ben", "--listen", c.benAddr)
	c.ann = c.attach(c.sh.preparePeer("ann", append(annFlags, "--join", c.benAddr)...))
	return c
}

func startChat(t *testing.T) *chat {
	c := newChat(t)
	c.ann.start()
	c.await(annGreets, "* ben is connected.", "> ")
	return c
}

// startScript runs a script of a shell with job control in place of ann. "$@" is ann's command.
func (c *chat) startScript(script string) {
	c.ann.cmd.Args = slices.Concat([]string{"sh", "-c", "set -m; " + script, "sh"}, c.ann.cmd.Args)
	c.ann.cmd.Path = "/bin/sh"
	c.ann.start()
}

func (c *chat) benSays(text string) { c.sh.want("", "send", "--via", "ben", text) }

func TestOutputLeavesTheTypedLineIntact(t *testing.T) {
	c := startChat(t)
	c.press("hello, b")
	c.await("> hello, b")
	c.benSays("\x1b[2J\x1b]0;title\a\u009b")
	c.await(`ben: \x1b[2J\x1b]0;title\x07\u009b`, "> hello, b")
	c.press("en\r")
	c.ben.waitFor("ann: hello, ben\n")
	c.press("bye")
	c.await("> bye")
	c.ben.end(syscall.SIGTERM)
	c.await(annGreets, "* ben is connected.", `ben: \x1b[2J\x1b]0;title\x07\u009b`, "> hello, ben", "* ben has left.", "> bye")
	if rows := c.rows(); !strings.HasPrefix(rows[0], "* Warning: this mesh is open") || rows[1] != annGreets {
		t.Errorf("the screen begins with %q", rows[:2])
	}
}

func TestWarningsAndNoticesKeepTheirOrder(t *testing.T) {
	var screen, want strings.Builder
	person := &typist{seesLog: true, notices: startLogWriter(&screen)}
	logs := person.logQueue(&screen)
	log := slog.New(warningHandler{out: logs, program: "peer"})
	for i := range 100 {
		log.Warn(strconv.Itoa(i))
		person.notify("noted")
		fmt.Fprintf(&want, "* Warning: %d\n* noted\n", i)
	}
	logs.close(time.Minute)
	person.notices.close(time.Minute)
	if screen.String() != want.String() {
		t.Errorf("the screen shows %q", screen.String())
	}
}

func TestAWarningIsOnePlainLine(t *testing.T) {
	var out strings.Builder
	log := slog.New(warningHandler{out: &out, program: "peer"}).With("client", "\x1b[2J")
	log.Info("noise")
	log.Warn("it is refused", "topic", "a\nb")
	if want := `* Warning: it is refused (topic: a\nb, client: \x1b[2J)` + "\n"; out.String() != want {
		t.Errorf("it prints %q, want %q", out.String(), want)
	}
}

func TestPastesAndLongLinesArriveWhole(t *testing.T) {
	c := startChat(t)
	long := strings.Repeat("long ", 10_000)
	var paste, want strings.Builder
	for i := range 300 {
		fmt.Fprintf(&paste, "%d\t€\r", i)
		fmt.Fprintf(&want, "ann: %d\\t€\n", i)
	}
	c.press(paste.String() + long + "\r")
	c.ben.waitFor(want.String() + "ann: " + long + "\n")

	c.press(strings.Repeat("x", wire.MaxBody+1) + "\r" + strings.Repeat("0123456789", 3))
	c.awaitText("* Error: a line of standard input is too long and was not published (line: 302, bytes: 65537, limit: 65536)")
	c.await("> " + strings.Repeat("0123456789", 3))
	c.resize(13)
	c.await("< 0123456789")
}

func TestCtrlDEndsTheInputButNotThePeer(t *testing.T) {
	c := startChat(t)
	c.press("last\x04\x04")
	c.await("> last", inputEnded, "")
	c.wantRestored()
	c.ben.waitFor("ann: last\n")
	c.benSays("still there?")
	c.await(inputEnded, "ben: still there?", "")
}

func TestEachEndRestoresTheTerminal(t *testing.T) {
	for name, test := range map[string]struct {
		keys     string
		signal   syscall.Signal
		wantCode int
	}{
		"Ctrl+C":               {keys: "\x03"},
		`Ctrl+\`:               {keys: "\x1c", wantCode: 2},
		"SIGTERM":              {signal: syscall.SIGTERM},
		"SIGTERM after Ctrl+S": {keys: "\x13more", signal: syscall.SIGTERM},
	} {
		t.Run(name, func(t *testing.T) {
			c := startChat(t)
			c.press("unsent")
			c.await("> unsent")
			c.press(test.keys)
			if code := c.ann.end(test.signal); code != test.wantCode { // The signal 0 has no effect.
				t.Errorf("the exit code is %d, want %d", code, test.wantCode)
			}
			c.wantRestored()
			if test.wantCode == exit.OK {
				c.ben.waitFor("reason=goodbye")
			}
		})
	}
}

func TestAFailedStartLeavesTheTerminalAlone(t *testing.T) {
	c := newChat(t, "--links", "300")
	if code := c.ann.start().wait(); code != exit.BadUsage {
		t.Errorf("the exit code is %d", code)
	}
	c.awaitText("--links")
	c.wantRestored()
	if rows := c.rows(); len(rows) != 2 {
		t.Errorf("the screen has more than the error: %q", rows)
	}
}

func TestCtrlZGivesTheTerminalBackUntilFg(t *testing.T) {
	c := newChat(t)
	c.startScript(`"$@"; echo stopped; read -r line; bg >/dev/null; echo running; read -r line; fg >/dev/null`)
	c.await("* ben is connected.", "> ")
	c.press("half\x1a")
	c.await("stopped", "")
	c.wantRestored()
	c.press("\r")
	c.awaitText("running\n")
	c.benSays("to the background")
	c.await("ben: to the background", "")
	c.wantRestored()
	c.press("\r")
	c.await("> half")
	c.press(" and half\r")
	c.ben.waitFor("ann: half and half\n")
	c.press("\x03")
	c.ann.wait()
	c.wantRestored()
}

func TestABackgroundJobHasNoPromptUntilFg(t *testing.T) {
	c := newChat(t)
	c.startScript(`"$@" & read -r line; fg >/dev/null`)
	c.await(annGreets, "* ben is connected.", "")
	c.wantRestored()
	c.press("\r")
	c.await("> ")
	c.press("hello\r")
	c.ben.waitFor("ann: hello\n")
	c.press("\x03")
	c.ann.wait()
	c.wantRestored()
}

func TestCtrlZIsIgnoredWithoutAShell(t *testing.T) {
	c := startChat(t)
	c.press("a\x1ab\r")
	c.ben.waitFor("ann: ab\n")
}

func TestAChosenLogLevelAppliesBesideThePrompt(t *testing.T) {
	for name, choose := range map[string]func(*job){
		"flag":     func(j *job) { j.cmd.Args = append(j.cmd.Args, "--log-level", "info") },
		"variable": func(j *job) { j.cmd.Env = append(j.cmd.Env, "PEER_LOG_LEVEL=info") },
	} {
		t.Run(name, func(t *testing.T) {
			c := newChat(t)
			choose(c.ann)
			c.ann.start()
			c.awaitText("msg=listening")
			c.await("> ")
		})
	}
}

func TestARedirectedLogStaysComplete(t *testing.T) {
	c := newChat(t)
	c.ann.cmd.Stderr = &c.ann.errs
	c.ann.start().waitFor("msg=listening")
	c.await(annGreets, "* ben is connected.", "> ")
}

func TestOnlyAPersonGetsThePrompt(t *testing.T) {
	for name, change := range map[string]func(*job){
		"--json":           func(j *job) { j.cmd.Args = append(j.cmd.Args, "--json") },
		"output to a pipe": func(j *job) { j.cmd.Stdout = &j.out },
		"a dumb terminal":  func(j *job) { j.cmd.Env = append(j.cmd.Env, "TERM=dumb") },
		"input from a pipe": func(j *job) {
			j.cmd.Stdin = strings.NewReader("")
			j.cmd.SysProcAttr.Ctty = syscall.Stdout
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newChat(t)
			change(c.ann)
			c.ann.start()
			c.awaitText(`msg="link up"`)
			c.wantRestored()
			c.ann.end(syscall.SIGTERM)
			c.awaitText("msg=leaving")
			for line := range strings.Lines(c.output.String() + c.ann.out.String()) {
				if !strings.HasPrefix(line, "time=") {
					t.Errorf("the peer prints %q", line)
				}
			}
		})
	}
}
