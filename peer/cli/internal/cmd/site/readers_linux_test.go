package site

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"hearsay/peer/cli/internal/clitest"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/node"
)

func TestReadersFollowsANamedReaderFromAnotherPeer(t *testing.T) {
	t.Parallel()
	office, till, _ := clitest.TwoPeers(t, "till")
	lists := func(row string) {
		t.Helper()
		table := regexp.MustCompile(`^NAME +KIND +PEER +STATE +WAITING +LAG +FILTERS\nbilling +reader +till +` + row + ` +\S+ +orders/#\n$`)
		clitest.Until(t, clitest.Patience, row, func() bool { return table.MatchString(office.Want("", "readers")) })
	}
	office.Start("readers").WaitFor("no reader has a name").WantOutput("")
	flags := []string{"--name", "billing", "--resume", filepath.Join(t.TempDir(), "position"), "orders/#"}
	reader := till.Listen(flags...)
	lists("connected +0")
	office.Refuses(exit.Failed, "stop it first", "readers", "--remove", "billing")
	reader.End(os.Interrupt)
	lists("stopped +0")

	office.Send("--topic", "orders/1", "first")
	office.Send("--topic", "other", "not counted")
	office.Send("--topic", "orders/2", "second")
	lists("stopped +2")
	var got node.Reader
	clitest.Must(t, json.Unmarshal([]byte(office.Want("", "readers", "--json")), &got))
	if got.Name != "billing" || got.Peer != "till" || got.Connected || got.Waiting != 2 {
		t.Errorf("--json gives %+v", got)
	}

	till.Want("second", append([]string{"listen", "--count", "2"}, flags...)...)
	lists("stopped +0")
	office.Want("", "readers", "--remove", "billing")
	office.Start("readers").WantOutput("")
	office.Refuses(exit.Failed, "no such named reader", "readers", "--remove", "billing")
}

func TestReadersShowsAFailingReaderBesideItsNamesake(t *testing.T) {
	t.Parallel()
	office, till, _ := clitest.TwoPeers(t, "till")
	till.Listen("--name", "billing", "orders/#", "--exec", "exit 3")
	office.Listen("--name", "billing", "orders/#").WaitFor("another connected reader has the name billing")
	office.Send("--topic", "orders/1", "first")
	table := regexp.MustCompile(`FILTERS +LAST ERROR\n.* connected +0 .* -\nbilling +reader +till +failing +1 .* ago: exit status 3, for orders/1 \S+\n$`)
	clitest.Until(t, clitest.Patience, "both are listed", func() bool { return table.MatchString(office.Want("", "readers")) })
	office.Start("readers").WaitFor("several connected readers have the name")
}

func TestAFailingReaderStaysListedWhenItsPeerRestarts(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for the reader's probe")
	}
	t.Parallel()
	sh := clitest.NewShell(t)
	folder := t.TempDir()
	peer := sh.StartPeer("ann", "--data", filepath.Join(folder, "data"))
	mended := filepath.Join(folder, "mended")
	reader := sh.Listen("--name", "billing", "orders", "--exec", "test -e '"+mended+"' && cat")
	lists := func(row string) {
		t.Helper()
		table := regexp.MustCompile(`LAST ERROR\nbilling +reader +ann +` + row + ` .* ago: exit status 1, .*\n$`)
		clitest.Until(t, clitest.Patience, row, func() bool { return table.MatchString(sh.Want("", "readers")) })
	}
	sh.Send("--topic", "orders", "first")
	lists("failing +1")
	peer.End(os.Interrupt)
	sh.StartPeer("ann", "--data", filepath.Join(folder, "data"))
	sh.Send("--topic", "orders", "second")
	lists("failing +2")

	clitest.Must(t, os.WriteFile(mended, nil, 0o600))
	if out := reader.WaitFor("second").Out.String(); out != "firstsecond" {
		t.Errorf("the command has printed %q", out)
	}
	settled := regexp.MustCompile(`FILTERS.*\nbilling +reader +ann +connected +0 .*\n$`)
	clitest.Until(t, clitest.Patience, "it has caught up", func() bool { return settled.MatchString(sh.Want("", "readers")) })
}

func TestReadersShowsWhoWorksInAGroupAndRemovesIt(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	worker := sh.Member("--exec", "exit 3").WaitFor("msg=working")
	standby := sh.Member("--exec", "exit 3").WaitFor("standing by")
	sh.SendJobs("a\nb\n")
	table := regexp.MustCompile(`\nbilling +group +ann +failing +2 .* ago: exit status 3.*\n +pid \d+ +member +ann +working .*\n +pid \d+ +member +ann +standby .*\n$`)
	clitest.Until(t, clitest.Patience, "the group is listed", func() bool { return table.MatchString(sh.Want("", "readers")) })
	sh.Refuses(exit.Failed, "stop it first", "readers", "--remove", "billing")
	standby.End(os.Interrupt)
	worker.End(os.Interrupt)
	clitest.Until(t, clitest.Patience, "it has stopped", func() bool { return strings.Contains(sh.Want("", "readers"), " stopped ") })
	sh.Want("", "readers", "--remove", "billing")
	sh.Start("readers").WantOutput("")
}

func TestListenChecksItsName(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	sh.Refuses(exit.BadUsage, "--name", "listen", "--name", "a/#")
	sh.Listen("--name", "billing").WaitFor("starts anew")
}

func TestReadersShowsThatAMessageWasGivenUp(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	flags := []string{"--exec", "grep -q good || { echo first; echo '<no> such order'; false; } >&2", "--max-attempts", "1"}
	sh.Listen(append(flags, "--name", "audit", "#")...)
	sh.Member(flags...).WaitFor("msg=working")
	sh.SendJobs("bad\n")
	table := regexp.MustCompile(`\naudit +reader +ann +failing +0 .* ago: given up: exit status 1, .*\nbilling +group +ann +failing +0 .* ago: given up: exit status 1, `)
	clitest.Until(t, clitest.Patience, "both have given up", func() bool { return table.MatchString(sh.Want("", "readers")) })
	sh.SendJobs("good\n")
	recovered := regexp.MustCompile(`(?m)(^.*; stderr: <no> such order","last_error_ms":\d+,"gave_up":true.*\n){2}`)
	clitest.Until(t, clitest.Patience, "neither fails any more", func() bool { return recovered.MatchString(sh.Want("", "readers", "--json")) })
}

func TestEachMessageThatIsGivenUpIsCountedEvenWithoutAName(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	sh.Listen("--exec", "false", "--max-attempts", "1", "#")
	sh.SendJobs(strings.Repeat("bad\n", 7))
	counted := regexp.MustCompile(`"given_up": ?7\b`)
	clitest.Until(t, clitest.Patience, "all are counted", func() bool { return counted.MatchString(sh.Want("", "status")) })
	if health := sh.Want("", "health"); !strings.Contains(health, "reader-gave-up") {
		t.Errorf("health says %q", health)
	}
}

func TestAServerThatACommandStartsCanWriteErrorsAfterTheReaderHasEnded(t *testing.T) {
	t.Parallel()
	sh := clitest.NewShell(t)
	sh.StartPeer("ann")
	dir := t.TempDir()
	clitest.Must(t, syscall.Mkfifo(filepath.Join(dir, "go"), 0o600))
	output, err := os.Create(filepath.Join(dir, "errors"))
	clitest.Must(t, err)
	defer func() { clitest.Must(t, output.Close()) }()
	sh.SendJobs("start\n")
	reader := sh.Prepare("listen", "--history", "--count", "1", "--exec", "(read -r _ <"+dir+"/go; echo still here >&2) >/dev/null &")
	reader.Cmd.Stderr = output
	if code := reader.Start().Wait(); code != exit.OK {
		t.Fatalf("the reader exits with %d", code)
	}
	clitest.Must(t, os.WriteFile(filepath.Join(dir, "go"), []byte("\n"), 0o600))
	clitest.Until(t, clitest.Patience, "the server has written", func() bool {
		text, err := os.ReadFile(output.Name())
		return err == nil && strings.Contains(string(text), "still here")
	})
}
