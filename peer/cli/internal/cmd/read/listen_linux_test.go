package read

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"hearsay/internal/core/log/journal"
	"hearsay/peer/cli/internal/bookmark"
	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
)

func TestListenGoesOnAcrossRestartsOfItsPeer(t *testing.T) {
	t.Parallel()
	office, till := clitest.NewShell(t), clitest.NewShell(t)
	seed := clitest.FreeAddr(t)
	office.StartPeer("ann", "--listen", seed)
	peer := till.StartPeer("bob", "--join", seed).WaitFor("link up")
	office.Send("--topic", "t/value", "--keep", "0")
	clitest.Until(t, clitest.Patience, "the value at the till", func() bool { return till.Start("get", "t/#").Wait() == exit.OK })
	reader := till.Listen("--topic", "t/#", "--current", "--count", "7").WaitFor(": 0\n")
	want := "ann [t/value]: 0\n"
	for i, signal := range []os.Signal{syscall.SIGKILL, syscall.SIGTERM} {
		office.Send("--topic", "t/event", fmt.Sprint("before ", i))
		reader.WaitFor(fmt.Sprint("before ", i))
		peer.End(signal)
		office.Send("--topic", "t/event", "meanwhile")
		office.Send("--topic", "other", "never")
		office.Send("--topic", "t/value", "--keep", fmt.Sprint("new ", i))
		peer = till.StartPeer("bob", "--join", seed, "--socket", "none") // at another port
		reader.WaitFor(fmt.Sprint("new ", i))
		want += fmt.Sprintf("ann [t/event]: before %d\nann [t/event]: meanwhile\nann [t/value]: new %d\n", i, i)
	}
	reader.WantOutput(want)
}

func TestListenResumesBehindItsLastMessageAndValue(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	for _, topic := range []string{"a", "b", "c"} {
		sh.Send("--topic", topic, "--keep", "1")
	}
	file := filepath.Join(t.TempDir(), "position")
	run := func(count string) *clitest.Job {
		return sh.Start("listen", "--current", "--resume", file, "--count", count)
	}
	run("2").WantOutput("ann [a]: 1\nann [b]: 1\n")
	run("1").WantOutput("ann [c]: 1\n")
	sh.Send("--topic", "a", "--keep", "2")
	sh.Send("--topic", "a", "--keep", "3")
	sh.Send("plain")
	run("1").WantOutput("ann [a]: 2\n")
	run("2").WantOutput("ann [a]: 3\nann: plain\n")

	clitest.Must(t, os.WriteFile(file, []byte("damaged\n"), 0o600))
	damaged := sh.Listen("--resume", file, "--json", "--count", "1")
	sh.Refuses(exit.BadUsage, "--resume", "listen", "--resume", file)
	sh.Send("later")
	damaged.WaitFor(`"gap":true`)
	sh.Want(`"topic":"a"`, "listen", "--history", "--json", "--count", "1")
}

func TestListenSavesItsPositionWhileNothingMatches(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	file := filepath.Join(t.TempDir(), "position")
	reader := sh.Listen("--topic", "rare", "--resume", file)
	sh.Send("passed over")
	clitest.Until(t, clitest.Patience, "a later position", func() bool {
		position, _ := bookmark.ReadFile(file)
		return !journal.SamePlace(position, "")
	})
	if code := reader.End(os.Interrupt); code != exit.OK {
		t.Errorf("exit %d", code)
	}
	sh.Send("next")
	sh.Start("listen", "--resume", file, "--count", "1").WantOutput("ann: next\n")
}

func TestListenEndsWhenItsOutputIsClosed(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	out, in, err := os.Pipe()
	clitest.Must(t, err)
	reader := sh.Prepare("listen")
	reader.Cmd.Stdout = in
	reader.Start().WaitFor("msg=listening")
	clitest.Must(t, in.Close())
	clitest.Must(t, out.Close())
	reader.WantOutput("")
}

func TestExecMovesOnOnlyAfterSuccess(t *testing.T) {
	t.Parallel()
	work := t.TempDir()
	sh := clitest.NewShell(t).With("WORK=" + work)
	sh.StartPeer("ann")
	args := []string{"--resume", filepath.Join(work, "position"), "--exec", `text=$(cat); test -e "$WORK/$text" && echo "$text"`}
	allow := func(text string) { clitest.Must(t, os.WriteFile(filepath.Join(work, text), nil, 0o600)) }
	allow("one")
	allow("three")
	first := sh.Listen(args...)
	sh.Pipe("one\ntwo\nthree\n", "send", "--lines")
	first.WaitFor("attempt=2").End(os.Interrupt)
	first.WantOutput("one\n")

	second := sh.Listen(append(args, "--count", "2")...).WaitFor("retry_in=")
	allow("two")
	second.WantOutput("two\nthree\n")
}

func TestExecIsStoppedWithItsChildrenAndRepeated(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	file := filepath.Join(t.TempDir(), "position")
	reader := sh.Listen("--resume", file, "--exec", `trap 'exit 0' TERM; sleep 600 & echo started; wait`)
	sh.Send("work")
	reader.WaitFor("started\n").End(syscall.SIGTERM) // it also waits for all who hold the output
	reader.WantOutput("started\n")
	sh.Start("listen", "--resume", file, "--count", "1", "--exec", "cat").WantOutput("work")
}

func TestHostileTextsStayText(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t).With("HEARSAY_HEADER_OUTER=inherited")
	seed := clitest.FreeAddr(t)
	other := clitest.NewShell(t).StartPeer("bob", "--listen", seed)
	sh.StartPeer("ann", "--join", seed)
	printer := sh.Listen("--count", "1")
	runner := sh.Listen("--count", "1", "--exec", `cat; echo; env | grep -a -e ^HEARSAY_HEADER -e ^HEARSAY_TOPIC -e ^LD_ | LC_ALL=C sort`)
	const topic, payload = "$(echo x),`y`/\u202e", "\x00\x1b[2J\xff\n; echo z"
	if j, code := sh.Pipe(payload, "send", "--raw", "--keep", "--topic", topic, "--header", "LD_PRELOAD=a,b", "--header", "é\x1b;x=$(id)"); code != exit.OK {
		t.Fatal(j.Errs.String())
	}
	shown := "ann [$(echo x),`y`/" + `\u202e LD_PRELOAD=a,b é\x1b;x=$(id)]: \x00\x1b[2J\xff\n; echo z` + "\n"
	printer.WantOutput(shown)
	other.WaitFor(shown)
	runner.WantOutput(payload + "\n" +
		`HEARSAY_HEADERS={"LD_PRELOAD":"a,b","é\u001b;x":"$(id)"}` + "\n" +
		"HEARSAY_HEADER_LD_PRELOAD=a,b\nHEARSAY_HEADER____X=$(id)\nHEARSAY_TOPIC=" + topic + "\n")
	sh.Start("get", "--raw", topic).WantOutput(payload)
	sh.Start("get", topic).WantOutput("$(echo x),`y`/" + `\u202e: \x00\x1b[2J\xff\n; echo z` + "\n")
}
