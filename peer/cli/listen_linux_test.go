package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"hearsay/internal/core/log/journal"
	"hearsay/peer/cli/internal/bookmark"
	"hearsay/peer/cli/internal/exit"
)

// listen returns when the command reads.
func (sh shell) listen(args ...string) *job {
	sh.t.Helper()
	return sh.start(append([]string{"listen"}, args...)...).waitFor("msg=listening")
}

// pipe runs a command with this standard input, and returns its exit code.
func (sh shell) pipe(input string, args ...string) (*job, int) {
	j := sh.prepare(args...)
	j.cmd.Stdin = strings.NewReader(input)
	return j, j.start().wait()
}

func (sh shell) send(args ...string) {
	sh.t.Helper()
	sh.want("trace ", append([]string{"send"}, args...)...)
}

// wantOutput waits for a good end.
func (j *job) wantOutput(want string) {
	j.t.Helper()
	if code := j.wait(); code != exit.OK || j.out.String() != want {
		j.t.Errorf("%q: exit %d, printed %.500q, want %.500q\n%s", j.cmd.Args[1:], code, j.out.String(), want, j.errs.String())
	}
}

func TestListenGoesOnAcrossRestartsOfItsPeer(t *testing.T) {
	t.Parallel()
	office, till := newShell(t), newShell(t)
	seed := freeAddr(t)
	office.startPeer("ann", "--listen", seed)
	peer := till.startPeer("bob", "--join", seed).waitFor("link up")
	office.send("--topic", "t/value", "--keep", "0")
	until(t, patience, "the value at the till", func() bool { return till.start("get", "t/#").wait() == exit.OK })
	reader := till.listen("--topic", "t/#", "--current", "--count", "7").waitFor(": 0\n")
	want := "ann [t/value]: 0\n"
	for i, signal := range []os.Signal{syscall.SIGKILL, syscall.SIGTERM} {
		office.send("--topic", "t/event", fmt.Sprint("before ", i))
		reader.waitFor(fmt.Sprint("before ", i))
		peer.end(signal)
		office.send("--topic", "t/event", "meanwhile")
		office.send("--topic", "other", "never")
		office.send("--topic", "t/value", "--keep", fmt.Sprint("new ", i))
		peer = till.startPeer(fmt.Sprint("bob", i), "--join", seed, "--socket", "none") // at another port, by another name
		reader.waitFor(fmt.Sprint("new ", i))
		want += fmt.Sprintf("ann [t/event]: before %d\nann [t/event]: meanwhile\nann [t/value]: new %d\n", i, i)
	}
	reader.wantOutput(want)
}

func TestListenResumesBehindItsLastMessageAndValue(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	for _, topic := range []string{"a", "b", "c"} {
		sh.send("--topic", topic, "--keep", "1")
	}
	file := filepath.Join(t.TempDir(), "position")
	run := func(count string) *job { return sh.start("listen", "--current", "--resume", file, "--count", count) }
	run("2").wantOutput("ann [a]: 1\nann [b]: 1\n")
	run("1").wantOutput("ann [c]: 1\n")
	sh.send("--topic", "a", "--keep", "2")
	sh.send("--topic", "a", "--keep", "3")
	sh.send("plain")
	run("1").wantOutput("ann [a]: 2\n")
	run("2").wantOutput("ann [a]: 3\nann: plain\n")

	must(t, os.WriteFile(file, []byte("damaged\n"), 0o600))
	damaged := sh.listen("--resume", file, "--json", "--count", "1")
	sh.refuses(exit.BadUsage, "--resume", "listen", "--resume", file)
	sh.send("later")
	damaged.waitFor(`"gap":true`)
	sh.want(`"topic":"a"`, "listen", "--history", "--json", "--count", "1")
}

func TestListenSavesItsPositionWhileNothingMatches(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	file := filepath.Join(t.TempDir(), "position")
	reader := sh.listen("--topic", "rare", "--resume", file)
	sh.send("passed over")
	until(t, patience, "a later position", func() bool {
		position, _ := bookmark.ReadFile(file)
		return !journal.SamePlace(position, "")
	})
	if code := reader.end(os.Interrupt); code != exit.OK {
		t.Errorf("exit %d", code)
	}
	sh.send("next")
	sh.start("listen", "--resume", file, "--count", "1").wantOutput("ann: next\n")
}

func TestListenEndsWhenItsOutputIsClosed(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	out, in, err := os.Pipe()
	must(t, err)
	reader := sh.prepare("listen")
	reader.cmd.Stdout = in
	reader.start().waitFor("msg=listening")
	must(t, in.Close())
	must(t, out.Close())
	reader.wantOutput("")
}

func TestExecMovesOnOnlyAfterSuccess(t *testing.T) {
	t.Parallel()
	work := t.TempDir()
	sh := newShell(t).with("WORK=" + work)
	sh.startPeer("ann")
	args := []string{"--resume", filepath.Join(work, "position"), "--exec", `text=$(cat); test -e "$WORK/$text" && echo "$text"`}
	allow := func(text string) { must(t, os.WriteFile(filepath.Join(work, text), nil, 0o600)) }
	allow("one")
	allow("three")
	first := sh.listen(args...)
	sh.pipe("one\ntwo\nthree\n", "send", "--lines")
	first.waitFor("attempt=2").end(os.Interrupt)
	first.wantOutput("one\n")

	second := sh.listen(append(args, "--count", "2")...).waitFor("retry_in=")
	allow("two")
	second.wantOutput("two\nthree\n")
}

func TestExecIsStoppedWithItsChildrenAndRepeated(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	file := filepath.Join(t.TempDir(), "position")
	reader := sh.listen("--resume", file, "--exec", `trap 'exit 0' TERM; sleep 600 & echo started; wait`)
	sh.send("work")
	reader.waitFor("started\n").end(syscall.SIGTERM) // it also waits for all who hold the output
	reader.wantOutput("started\n")
	sh.start("listen", "--resume", file, "--count", "1", "--exec", "cat").wantOutput("work")
}

func TestHostileTextsStayText(t *testing.T) {
	t.Parallel()
	sh := newShell(t).with("HEARSAY_HEADER_OUTER=inherited")
	seed := freeAddr(t)
	other := newShell(t).startPeer("bob", "--listen", seed)
	sh.startPeer("ann", "--join", seed)
	printer := sh.listen("--count", "1")
	runner := sh.listen("--count", "1", "--exec", `cat; echo; env | grep -a -e ^HEARSAY_HEADER -e ^HEARSAY_TOPIC -e ^LD_ | LC_ALL=C sort`)
	const topic, payload = "$(echo x),`y`/\u202e", "\x00\x1b[2J\xff\n; echo z"
	if j, code := sh.pipe(payload, "send", "--raw", "--keep", "--topic", topic, "--header", "LD_PRELOAD=a,b", "--header", "é\x1b;x=$(id)"); code != exit.OK {
		t.Fatal(j.errs.String())
	}
	shown := "ann [$(echo x),`y`/" + `\u202e LD_PRELOAD=a,b é\x1b;x=$(id)]: \x00\x1b[2J\xff\n; echo z` + "\n"
	printer.wantOutput(shown)
	other.waitFor(shown)
	runner.wantOutput(payload + "\n" +
		`HEARSAY_HEADERS={"LD_PRELOAD":"a,b","é\u001b;x":"$(id)"}` + "\n" +
		"HEARSAY_HEADER_LD_PRELOAD=a,b\nHEARSAY_HEADER____X=$(id)\nHEARSAY_TOPIC=" + topic + "\n")
	sh.start("get", "--raw", topic).wantOutput(payload)
	sh.start("get", topic).wantOutput("$(echo x),`y`/" + `\u202e: \x00\x1b[2J\xff\n; echo z` + "\n")
}
