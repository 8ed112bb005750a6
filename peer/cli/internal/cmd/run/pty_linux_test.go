package run

import (
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"

	"hearsay/internal/testkit"
	"hearsay/peer/cli/internal/clitest"
)

// terminal is a pseudo-terminal, as the person in front of it sees it.
type terminal struct {
	t              *testing.T
	master, device *os.File
	output         clitest.SyncBuffer
	original       unix.Termios
}

func newTerminal(t *testing.T) *terminal {
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	clitest.Must(t, err)
	clitest.Must(t, unix.IoctlSetPointerInt(int(master.Fd()), unix.TIOCSPTLCK, 0))
	number, err := unix.IoctlGetUint32(int(master.Fd()), unix.TIOCGPTN)
	clitest.Must(t, err)
	device, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|unix.O_NOCTTY, 0)
	clitest.Must(t, err)
	term := &terminal{t: t, master: master, device: device}
	term.original = term.mode()
	term.resize(80)
	go func() { _, _ = io.Copy(&term.output, master) }() // it ends with an error when the device is closed
	t.Cleanup(func() {
		clitest.Must(t, device.Close())
		clitest.Must(t, master.Close())
	})
	return term
}

// attach makes the terminal the job's controlling terminal, and all of its streams.
func (term *terminal) attach(j *clitest.Job) *clitest.Job {
	j.Cmd.Stdin = term.device
	j.Cmd.Stdout = term.device
	j.Cmd.Stderr = term.device
	j.Cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Setctty: true}
	return j
}

func (term *terminal) resize(columns uint16) {
	clitest.Must(term.t, unix.IoctlSetWinsize(int(term.master.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: columns}))
}

func (term *terminal) press(keys string) {
	_, err := io.WriteString(term.master, keys)
	clitest.Must(term.t, err)
}

func (term *terminal) mode() unix.Termios {
	mode, err := unix.IoctlGetTermios(int(term.master.Fd()), unix.TCGETS)
	clitest.Must(term.t, err)
	return *mode
}

func (term *terminal) wantRestored() {
	term.t.Helper()
	if mode := term.mode(); mode != term.original {
		term.t.Errorf("the terminal's mode is %+v, and was %+v", mode, term.original)
	}
}

var (
	wrapSwitch = regexp.MustCompile(`\x1b\[\?7[lh]`)
	erasedRow  = regexp.MustCompile(`[^\n]*\r\x1b\[J`)
	cursorMove = regexp.MustCompile(`\r[^\n]*`)
)

// rows returns what the screen shows. It understands the console's control sequences, and leaves all others in the text.
func (term *terminal) rows() []string {
	text := strings.ReplaceAll(term.output.String(), "\r\n", "\n")
	for _, invisible := range []*regexp.Regexp{wrapSwitch, erasedRow, cursorMove} {
		text = invisible.ReplaceAllString(text, "")
	}
	return strings.Split(text, "\n")
}

// await waits until the screen ends with these rows.
func (term *terminal) await(last ...string) {
	term.t.Helper()
	term.awaitScreen(fmt.Sprintf("end with %.200q", last), func(rows []string) bool {
		return slices.Equal(rows[max(0, len(rows)-len(last)):], last)
	})
}

func (term *terminal) awaitText(text string) {
	term.t.Helper()
	term.awaitScreen("have "+text, func(rows []string) bool { return strings.Contains(strings.Join(rows, "\n"), text) })
}

func (term *terminal) awaitScreen(what string, holds func(rows []string) bool) {
	term.t.Helper()
	if !testkit.Poll(clitest.Patience, func() bool { return holds(term.rows()) }) {
		term.t.Fatalf("the screen does not %s:\n%.200q", what, term.rows())
	}
}
