package clitest

import (
	"strings"
	"testing"

	"hearsay/peer/cli/internal/exit"
)

// TwoPeers returns the shells of two linked peers, and the second peer.
func TwoPeers(t *testing.T, second string) (office, till Shell, peer *Job) {
	office, till = NewShell(t), NewShell(t)
	seed := FreeAddr(t)
	office.StartPeer("office", "--listen", seed)
	return office, till, till.StartPeer(second, "--join", seed).WaitFor("link up")
}

// ComesToSay repeats a command until it has the text on standard error. So a slow machine may miss the command's own timeout.
func (sh Shell) ComesToSay(t *testing.T, code int, text string, args ...string) (j *Job) {
	t.Helper()
	Until(t, Patience, strings.Join(args, " ")+" says "+text, func() bool {
		j = sh.Start(args...)
		return j.Wait() == code && strings.Contains(j.Errs.String(), text)
	})
	return j
}

// Imports runs an import that must succeed and print the summary.
func (sh Shell) Imports(input, summary string, flags ...string) {
	sh.T.Helper()
	j, _ := sh.Pipe(input, append([]string{"send", "--import"}, flags...)...)
	j.WantOutput(summary + "\n")
}

// Member returns when the command has joined the group billing.
func (sh Shell) Member(args ...string) *Job {
	sh.T.Helper()
	return sh.Listen(append([]string{"jobs", "--consumer-group", "billing"}, args...)...)
}

func (sh Shell) SendJobs(lines string) {
	sh.T.Helper()
	if j, code := sh.Pipe(lines, "send", "--lines", "--topic", "jobs"); code != 0 {
		sh.T.Fatal(j.Errs.String())
	}
}

// Listen returns when the command reads.
func (sh Shell) Listen(args ...string) *Job {
	sh.T.Helper()
	return sh.Start(append([]string{"listen"}, args...)...).WaitFor("msg=listening")
}

// Pipe runs a command with this standard input, and returns its exit code.
func (sh Shell) Pipe(input string, args ...string) (*Job, int) {
	j := sh.Prepare(args...)
	j.Cmd.Stdin = strings.NewReader(input)
	return j, j.Start().Wait()
}

func (sh Shell) Send(args ...string) {
	sh.T.Helper()
	sh.Want("trace ", append([]string{"send"}, args...)...)
}

// WantOutput waits for a good end.
func (j *Job) WantOutput(want string) {
	j.t.Helper()
	if code := j.Wait(); code != exit.OK || j.Out.String() != want {
		j.t.Errorf("%q: exit %d, printed %.500q, want %.500q\n%s", j.Cmd.Args[1:], code, j.Out.String(), want, j.Errs.String())
	}
}
