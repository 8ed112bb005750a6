package cli

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/node"
)

func TestReadersFollowsANamedReaderFromAnotherPeer(t *testing.T) {
	t.Parallel()
	office, till, _ := twoPeers(t, "till")
	lists := func(row string) {
		t.Helper()
		table := regexp.MustCompile(`^NAME +KIND +PEER +STATE +WAITING +LAG +FILTERS\nbilling +reader +till +` + row + ` +\S+ +orders/#\n$`)
		until(t, patience, row, func() bool { return table.MatchString(office.want("", "readers")) })
	}
	office.start("readers").waitFor("no reader has a name").wantOutput("")
	flags := []string{"--name", "billing", "--resume", filepath.Join(t.TempDir(), "position"), "orders/#"}
	reader := till.listen(flags...)
	lists("connected +0")
	office.refuses(exit.Failed, "stop it first", "readers", "--remove", "billing")
	reader.end(os.Interrupt)
	lists("stopped +0")

	office.send("--topic", "orders/1", "first")
	office.send("--topic", "other", "not counted")
	office.send("--topic", "orders/2", "second")
	lists("stopped +2")
	var got node.Reader
	must(t, json.Unmarshal([]byte(office.want("", "readers", "--json")), &got))
	if got.Name != "billing" || got.Peer != "till" || got.Connected || got.Waiting != 2 {
		t.Errorf("--json gives %+v", got)
	}

	till.want("second", append([]string{"listen", "--count", "2"}, flags...)...)
	lists("stopped +0")
	office.want("", "readers", "--remove", "billing")
	office.start("readers").wantOutput("")
	office.refuses(exit.Failed, "no such named reader", "readers", "--remove", "billing")
}

func TestReadersShowsAFailingReaderBesideItsNamesake(t *testing.T) {
	t.Parallel()
	office, till, _ := twoPeers(t, "till")
	till.listen("--name", "billing", "orders/#", "--exec", "exit 3")
	office.listen("--name", "billing", "orders/#").waitFor("another connected reader has the name billing")
	office.send("--topic", "orders/1", "first")
	table := regexp.MustCompile(`FILTERS +LAST ERROR\n.* connected +0 .* -\nbilling +reader +till +failing +1 .* ago: exit status 3, for orders/1 \S+\n$`)
	until(t, patience, "both are listed", func() bool { return table.MatchString(office.want("", "readers")) })
	office.start("readers").waitFor("several connected readers have the name")
}

func TestAFailingReaderStaysListedWhenItsPeerRestarts(t *testing.T) {
	if testing.Short() {
		t.Skip("it waits for the reader's probe")
	}
	t.Parallel()
	sh := newShell(t)
	folder := t.TempDir()
	peer := sh.startPeer("ann", "--data", filepath.Join(folder, "data"))
	mended := filepath.Join(folder, "mended")
	reader := sh.listen("--name", "billing", "orders", "--exec", "test -e '"+mended+"' && cat")
	lists := func(row string) {
		t.Helper()
		table := regexp.MustCompile(`LAST ERROR\nbilling +reader +ann +` + row + ` .* ago: exit status 1, .*\n$`)
		until(t, patience, row, func() bool { return table.MatchString(sh.want("", "readers")) })
	}
	sh.send("--topic", "orders", "first")
	lists("failing +1")
	peer.end(os.Interrupt)
	sh.startPeer("ann", "--data", filepath.Join(folder, "data"))
	sh.send("--topic", "orders", "second")
	lists("failing +2")

	must(t, os.WriteFile(mended, nil, 0o600))
	if out := reader.waitFor("second").out.String(); out != "firstsecond" {
		t.Errorf("the command has printed %q", out)
	}
	settled := regexp.MustCompile(`FILTERS.*\nbilling +reader +ann +connected +0 .*\n$`)
	until(t, patience, "it has caught up", func() bool { return settled.MatchString(sh.want("", "readers")) })
}

func TestReadersShowsWhoWorksInAGroupAndRemovesIt(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	worker := sh.member("--exec", "exit 3").waitFor("msg=working")
	standby := sh.member("--exec", "exit 3").waitFor("standing by")
	sh.sendJobs("a\nb\n")
	table := regexp.MustCompile(`\nbilling +group +ann +failing +2 .* ago: exit status 3.*\n +pid \d+ +member +ann +working .*\n +pid \d+ +member +ann +standby .*\n$`)
	until(t, patience, "the group is listed", func() bool { return table.MatchString(sh.want("", "readers")) })
	sh.refuses(exit.Failed, "stop it first", "readers", "--remove", "billing")
	standby.end(os.Interrupt)
	worker.end(os.Interrupt)
	until(t, patience, "it has stopped", func() bool { return strings.Contains(sh.want("", "readers"), " stopped ") })
	sh.want("", "readers", "--remove", "billing")
	sh.start("readers").wantOutput("")
}

func TestListenChecksItsName(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	sh.refuses(exit.BadUsage, "--name", "listen", "--name", "a/#")
	sh.listen("--name", "billing").waitFor("add --resume")
}

func TestReadersShowsThatAMessageWasGivenUp(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	flags := []string{"--exec", "grep -q good || { echo first; echo '<no> such order'; false; } >&2", "--max-attempts", "1"}
	sh.listen(append(flags, "--name", "audit", "#")...)
	sh.member(flags...).waitFor("msg=working")
	sh.sendJobs("bad\n")
	table := regexp.MustCompile(`\naudit +reader +ann +failing +0 .* ago: given up: exit status 1, .*\nbilling +group +ann +failing +0 .* ago: given up: exit status 1, `)
	until(t, patience, "both have given up", func() bool { return table.MatchString(sh.want("", "readers")) })
	sh.sendJobs("good\n")
	recovered := regexp.MustCompile(`(?m)(^.*; stderr: <no> such order","last_error_ms":\d+,"gave_up":true.*\n){2}`)
	until(t, patience, "neither fails any more", func() bool { return recovered.MatchString(sh.want("", "readers", "--json")) })
}

func TestEachMessageThatIsGivenUpIsCountedEvenWithoutAName(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	sh.listen("--exec", "false", "--max-attempts", "1", "#")
	sh.sendJobs(strings.Repeat("bad\n", 7))
	counted := regexp.MustCompile(`"given_up": ?7\b`)
	until(t, patience, "all are counted", func() bool { return counted.MatchString(sh.want("", "status")) })
	if health := sh.want("", "health"); !strings.Contains(health, "reader-gave-up") {
		t.Errorf("health says %q", health)
	}
}

func TestAServerThatACommandStartsCanWriteErrorsAfterTheReaderHasEnded(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	dir := t.TempDir()
	must(t, syscall.Mkfifo(filepath.Join(dir, "go"), 0o600))
	output, err := os.Create(filepath.Join(dir, "errors"))
	must(t, err)
	defer func() { must(t, output.Close()) }()
	sh.sendJobs("start\n")
	reader := sh.prepare("listen", "--history", "--count", "1", "--exec", "(read -r _ <"+dir+"/go; echo still here >&2) >/dev/null &")
	reader.cmd.Stderr = output
	if code := reader.start().wait(); code != exit.OK {
		t.Fatalf("the reader exits with %d", code)
	}
	must(t, os.WriteFile(filepath.Join(dir, "go"), []byte("\n"), 0o600))
	until(t, patience, "the server has written", func() bool {
		text, err := os.ReadFile(output.Name())
		return err == nil && strings.Contains(string(text), "still here")
	})
}
