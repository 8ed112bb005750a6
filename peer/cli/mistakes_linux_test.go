package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"hearsay/peer/cli/internal/exit"
)

func TestResumeDestroysNoContent(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	for _, test := range []struct{ suffix, content string }{
		{"", "precious\n"},
		{"", "torn\x00\x00"},
		{".new", "a new\nversion\n"},
		{".values", "1, 2, 3\n"},
	} {
		for _, start := range []func(file string) *job{
			func(file string) *job { return sh.listen("--via", "ann", "--current", "--resume", file) },
			func(file string) *job { return newShell(t).startPeer("bob", "--resume", file) },
		} {
			file := filepath.Join(t.TempDir(), "notes")
			must(t, os.WriteFile(file+test.suffix, []byte(test.content), 0o600))
			j := start(file)
			j.end(os.Interrupt)
			_, rest, _ := strings.Cut(j.errs.String(), "its content is kept in ")
			kept, _, _ := strings.Cut(rest, "\n")
			if data, err := os.ReadFile(kept); string(data) != test.content {
				t.Fatalf("%q is kept as %q (%v): %s", test.content, data, err, j.errs.String())
			}
		}
	}
	file := filepath.Join(t.TempDir(), "position")
	must(t, os.WriteFile(file, make([]byte, 40), 0o600))
	for range 2 {
		j := sh.listen("--current", "--resume", file)
		if j.end(os.Interrupt); strings.Contains(j.errs.String(), "is kept in") {
			t.Errorf("a copy of zeros, or of its own files: %s", j.errs.String())
		}
	}
}

func TestEmptyFlagsAreNeverSilent(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	for _, flag := range []string{"--data", "--advertise", "--socket", "--socket-mode", "--socket-group", "--allow-host", "--key-file", "--retain"} {
		j := sh.preparePeer("ann", flag, "").start()
		if code := j.wait(); code != exit.BadUsage || !strings.Contains(j.errs.String(), flag) {
			t.Errorf("%s: exit %d, %s", flag, code, j.errs.String())
		}
	}
	peer := sh.with("PEER_DATA=", "PEER_RESUME=", "PEER_HTTP=", "PEER_METRICS=").startPeer("ann", "--join", "").waitFor("msg=API")
	if log := peer.errs.String(); strings.Count(log, "is empty") != 1 || !strings.Contains(log, "--join is empty") || strings.Contains(log, "[::]") {
		t.Errorf("want one warning, and only loopback: %s", log)
	}
	for _, flag := range []string{"--resume", "--via", "--socket", "--exec", "--key-file"} {
		sh.refuses(exit.BadUsage, flag, "listen", flag, "")
	}
	sh.refuses(exit.BadUsage, "filter", "listen", "--topic", "")
	sh.refuses(exit.BadUsage, "--topic", "send", "--topic", "", "x")
	sh.refuses(exit.OK, "--id is empty, so a repeat", "send", "--id", "", "x")
	sh.refuses(exit.OK, "--via is empty", "status", "--to=")
}

func TestListenFetchesTheValuesOfNewFilters(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	set := func(topic, text string) { sh.send("--topic", topic, "--keep", text) }
	file := filepath.Join(t.TempDir(), "position")
	run := func(want string, flags ...string) {
		t.Helper()
		j := sh.listen(append(flags, "--resume", file, "--topic", "a/#", "--count", fmt.Sprint(strings.Count(want, "\n")+1))...)
		sh.send("--topic", "a/end", "end")
		j.wantOutput(want + "ann [a/end]: end\n")
	}
	set("a/1", "1")
	set("a/2", "1")
	set("k", "1")
	run("ann [a/1]: 1\nann [a/2]: 1\n", "--current")
	set("a/2", "2")
	run("ann [k]: 1\nann [a/2]: 2\n", "--current", "--topic", "k")
	run("", "--current", "--topic", "k")
	set("k", "2")
	run("") // its position passes the change
	run("ann [k]: 2\n", "--current", "--topic", "k")
}

func TestListenWaitsForItsFirstPeer(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	addr := freeAddr(t)
	socket := filepath.Join(sh.tmp, "s")
	sh.refuses(exit.BadUsage, "no running peer", "listen")
	if code := sh.start("listen", "--wait").waitFor("waiting for it").end(os.Interrupt); code != exit.OK {
		t.Errorf("exit %d after Ctrl+C", code)
	}
	var readers []*job
	for _, via := range [][]string{nil, {"--via", "ann"}, {"--via", addr}, {"--socket", socket}} {
		readers = append(readers, sh.start(append([]string{"listen", "--wait", "--history", "--count", "1"}, via...)...).waitFor("waiting for it"))
	}
	sh.startPeer("ann", "--http", addr, "--socket", socket)
	sh.send("--socket", socket, "up")
	for _, reader := range readers {
		reader.wantOutput("ann: up\n")
		log := reader.errs.String()
		alone := strings.Count(log, "the peer has no neighbor") // only if the message takes seconds
		if strings.Count(log, "level=WARN")-alone != 1 {
			t.Errorf("want one warning: %s", log)
		}
	}
	sh.refuses(exit.Failed, "is open", "listen", "--wait", "--via", addr, "--key-file", newKeyFile(t))
}

func TestHabitsOfOtherToolsGetAHint(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	for _, filter := range []string{"prices/*", "prices.>"} {
		sh.refuses(exit.Failed, "+ is one level", "get", filter)
		sh.listen("--topic", filter).waitFor("+ is one level")
	}
	sh.refuses(exit.OK, "--keep takes no value", "send", "--topic", "a*", "--keep", "true", "3")
	j := sh.start("get", "a*")
	if j.wantOutput("a*: true 3\n"); strings.Contains(j.errs.String(), "hint") {
		t.Errorf("a hint for a topic that exists: %s", j.errs.String())
	}
}

func TestATildeIsTheHomeFolder(t *testing.T) {
	t.Parallel()
	home := t.TempDir()
	sh := newShell(t).with("HOME=" + home)
	sh.startPeer("ann", "--data=~/data").waitFor("msg=API")
	if _, err := os.Stat(filepath.Join(home, "data", "lock")); err != nil {
		t.Error(err)
	}
	sh.with("PEER_KEY_FILE=~/no.key").refuses(exit.BadUsage, filepath.Join(home, "no.key"), "--interface", "lo")
	sh.refuses(exit.BadUsage, filepath.Join(home, "nothing"), "data", "check", "~/nothing")
}

func TestGetDeleteAndWhoTakeTheTopicFlag(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.startPeer("ann")
	for _, topic := range []string{"a", "b", "c"} {
		sh.send("-t", topic, "--keep", "1")
	}
	sh.start("get", "-t", "a").wantOutput("a: 1\n")
	sh.start("get", "--topic", "a", "b").wantOutput("a: 1\nb: 1\n")
	sh.refuses(exit.BadUsage, "name a topic", "delete", "--yes")
	sh.refuses(exit.BadUsage, "filter", "delete", "--topic", "")
	sh.refuses(exit.BadUsage, "needs --yes", "delete", "-t", "#")
	sh.start("delete", "-t", "a", "b").wantOutput("2 deleted\n")
	sh.start("get", "-t", "#").wantOutput("c: 1\n")
	sh.refuses(exit.Failed, `no kept value matches "a" or "b"`, "get", "a", "b")

	sh.start("announce", "till/1")
	sh.start("who", "--watch", "-t", "till/+").waitFor("till/1 at ann")
	sh.start("who", "-t", "till/+").wantOutput("till/1 at ann\n")
	sh.refuses(exit.OK, "no announced name matches", "who", "--topic", "office")
}

func TestSendSaysWhenOnceHelpsAndWhatForbidsIt(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.refuses(exit.BadUsage, "add --once", "send", "hi")
	once := []string{"send", "--once", "--group", "none", "--interface", "lo", "--timeout", "100ms", "hi"}
	sh.with("PEER_VIA=ann").refuses(exit.BadUsage, "PEER_VIA is set", once...)
	sh.refuses(exit.BadUsage, "--via names a running peer", append(once, "--via", "ann")...)
	sh.refuses(exit.Failed, "start a peer with", once...)
}

func TestARefusedCommandLineNamesItsRemedy(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	for line, want := range map[string]string{
		"run --data":         "--data: a value is missing (",
		"run --data --quiet": `--data: a value is missing: "--quiet" begins with a dash`,
		"send --copies":      "--copies: a value is missing (",
		"run ann":            "give the peer's name with --name",
		"wait":               `name a subcommand, one of "caught-up", "handed-over"`,
		"data":               `name a subcommand, one of "check", "dump"`,
		"data check none":    "the peer saves nothing",
		"members --delete x": `did you mean "--remove"?`,
		"readers --forget x": `did you mean "--remove"?`,
		"listen --within 1s": `did you mean "--timeout"?`,
		"send --server x":    `did you mean "--via"?`,
		"delete -y a":        `did you mean "--yes"?`,
	} {
		sh.refuses(exit.BadUsage, want, strings.Fields(line)...)
	}
	sh.with("PEER_TIMEOUT=1s").refuses(exit.BadUsage, "did you mean PEER_WITHIN?", "send", "x")
	sh.refuses(exit.BadUsage, "384 bytes that a kept or expiring message reserves", "send", "-t", "a", "--keep", strings.Repeat("x", 65200))
}

func TestAPeerThatCannotBeSelectedIsExplained(t *testing.T) {
	t.Parallel()
	sh := newShell(t)
	sh.refuses(exit.Failed, "check that the peer runs, and that its --http has this address", "status", "--via", freeAddr(t))
	for _, name := range []string{"ben", "ben", "ann"} {
		sh.startPeer(name)
	}
	sh.refuses(exit.BadUsage, "2 peers called ben run here; give each its own --name", "health", "--via", "ben")
}
