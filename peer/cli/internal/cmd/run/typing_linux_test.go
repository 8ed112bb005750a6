package run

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
	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

const (
	annGreets  = "* This is ann, looking for other peers. Type a line to send it. Ctrl+C leaves."
	inputEnded = "* Input has ended. The peer keeps running, and Ctrl+C leaves."
)

// chat is the peer ann on a terminal, and the peer ben on pipes.
type chat struct {
	*terminal
	sh       clitest.Shell
	ann, ben *clitest.Job
	benAddr  string
}

// newChat starts ben, and prepares ann.
func newChat(t *testing.T, annFlags ...string) *chat {
	t.Parallel()
	c := &chat{sh: clitest.NewShell(t), terminal: newTerminal(t), benAddr: clitest.FreeAddr(t)}
	c.ben = c.sh.StartPeer("ben", "--listen", c.benAddr)
	c.ann = c.attach(c.sh.PreparePeer("ann", append(annFlags, "--join", c.benAddr)...))
	return c
}

func startChat(t *testing.T) *chat {
	c := newChat(t)
	c.ann.Start()
	c.await(annGreets, "* ben is connected.", "> ")
	return c
}

// startScript runs a script of a shell with job control in place of ann. "$@" is ann's command.
func (c *chat) startScript(script string) {
	c.ann.Cmd.Args = slices.Concat([]string{"sh", "-c", "set -m; " + script, "sh"}, c.ann.Cmd.Args)
	c.ann.Cmd.Path = "/bin/sh"
	c.ann.Start()
}

func (c *chat) benSays(text string) { c.sh.Want("", "send", "--via", "ben", text) }

func TestOutputLeavesTheTypedLineIntact(t *testing.T) {
	c := startChat(t)
	c.press("hello, b")
	c.await("> hello, b")
	c.benSays("\x1b[2J\x1b]0;title\a\u009b")
	c.await(`ben: \x1b[2J\x1b]0;title\x07\u009b`, "> hello, b")
	c.press("en\r")
	c.ben.WaitFor("ann: hello, ben\n")
	c.press("bye")
	c.await("> bye")
	c.ben.End(syscall.SIGTERM)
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
	c.ben.WaitFor(want.String() + "ann: " + long + "\n")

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
	c.ben.WaitFor("ann: last\n")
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
			if code := c.ann.End(test.signal); code != test.wantCode { // The signal 0 has no effect.
				t.Errorf("the exit code is %d, want %d", code, test.wantCode)
			}
			c.wantRestored()
			if test.wantCode == exit.OK {
				c.ben.WaitFor("reason=goodbye")
			}
		})
	}
}

func TestAFailedStartLeavesTheTerminalAlone(t *testing.T) {
	c := newChat(t, "--links", "300")
	if code := c.ann.Start().Wait(); code != exit.BadUsage {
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
	c.ben.WaitFor("ann: half and half\n")
	c.press("\x03")
	c.ann.Wait()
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
	c.ben.WaitFor("ann: hello\n")
	c.press("\x03")
	c.ann.Wait()
	c.wantRestored()
}

func TestCtrlZIsIgnoredWithoutAShell(t *testing.T) {
	c := startChat(t)
	c.press("a\x1ab\r")
	c.ben.WaitFor("ann: ab\n")
}

func TestAChosenLogLevelAppliesBesideThePrompt(t *testing.T) {
	for name, choose := range map[string]func(*clitest.Job){
		"flag":     func(j *clitest.Job) { j.Cmd.Args = append(j.Cmd.Args, "--log-level", "info") },
		"variable": func(j *clitest.Job) { j.Cmd.Env = append(j.Cmd.Env, "PEER_LOG_LEVEL=info") },
	} {
		t.Run(name, func(t *testing.T) {
			c := newChat(t)
			choose(c.ann)
			c.ann.Start()
			c.awaitText("msg=listening")
			c.await("> ")
		})
	}
}

func TestARedirectedLogStaysComplete(t *testing.T) {
	c := newChat(t)
	c.ann.Cmd.Stderr = &c.ann.Errs
	c.ann.Start().WaitFor("msg=listening")
	c.await(annGreets, "* ben is connected.", "> ")
}

func TestOnlyAPersonGetsThePrompt(t *testing.T) {
	for name, change := range map[string]func(*clitest.Job){
		"--json":           func(j *clitest.Job) { j.Cmd.Args = append(j.Cmd.Args, "--json") },
		"output to a pipe": func(j *clitest.Job) { j.Cmd.Stdout = &j.Out },
		"a dumb terminal":  func(j *clitest.Job) { j.Cmd.Env = append(j.Cmd.Env, "TERM=dumb") },
		"input from a pipe": func(j *clitest.Job) {
			j.Cmd.Stdin = strings.NewReader("")
			j.Cmd.SysProcAttr.Ctty = syscall.Stdout
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newChat(t)
			change(c.ann)
			c.ann.Start()
			c.awaitText(`msg="link up"`)
			c.wantRestored()
			c.ann.End(syscall.SIGTERM)
			c.awaitText("msg=leaving")
			for line := range strings.Lines(c.output.String() + c.ann.Out.String()) {
				if !strings.HasPrefix(line, "time=") {
					t.Errorf("the peer prints %q", line)
				}
			}
		})
	}
}
