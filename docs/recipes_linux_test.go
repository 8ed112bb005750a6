package docs

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"hearsay/peer/node/nodetest"
)

// recipe returns the first block of commands beneath a heading of scripts.md.
func recipe(t *testing.T, heading string) string {
	t.Helper()
	_, section, _ := strings.Cut(read(t, "docs/scripts.md"), "### "+heading+"\n")
	_, rest, found := strings.Cut(section, "```sh\n")
	if !found {
		t.Fatalf("scripts.md has no commands beneath %q", heading)
	}
	block, _, _ := strings.Cut(rest, "```")
	return block
}

// site is a folder in which shell commands use a running peer.
type site struct {
	t      *testing.T
	folder string
	env    []string
}

func newSite(t *testing.T, peer string) site {
	env := startPeer(t, peer, nodetest.Addr(t), "--name", "shop", "--interface", "lo")
	return site{t, t.TempDir(), append(env, "PATH="+filepath.Dir(peer)+":"+os.Getenv("PATH"))}
}

func (s site) run(commands string) string {
	s.t.Helper()
	cmd := exec.Command("sh", "-ec", commands)
	cmd.Dir = s.folder
	cmd.Env = slices.Concat(os.Environ(), s.env)
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.t.Fatalf("%s: %v\n%s", commands, err, out)
	}
	return string(out)
}

// listen starts a reader, and returns when it reads.
func (s site) listen(command string) running {
	r := start(s.t, append(s.env, "FOLDER="+s.folder), "sh", "-c", `cd "$FOLDER"; exec `+command)
	r.until("msg=listening")
	return r
}

func TestRecipes(t *testing.T) {
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
	t.Parallel()
	peer := build(t, "peer")
	t.Run("mirror", func(t *testing.T) { testMirror(t, newSite(t, peer)) })
	t.Run("replay", func(t *testing.T) { testReplay(t, newSite(t, peer)) })
}

func testMirror(t *testing.T, s site) {
	s.run("peer send --topic prices/milk --keep 1.09; peer send --topic prices/tea --keep 3")
	s.listen(recipe(t, "Mirror values into files"))
	want := func(files string) {
		t.Helper()
		for end := time.Now().Add(patience); ; time.Sleep(20 * time.Millisecond) {
			got := s.run("grep -s . mirror/* || true")
			if got == files {
				return
			}
			if time.Now().After(end) {
				t.Fatalf("the mirror has %q, want %q", got, files)
			}
		}
	}
	want("mirror/prices%2Fmilk:1.09\nmirror/prices%2Ftea:3\n")
	s.run("peer send --topic prices/milk gossip; peer delete prices/tea; peer send --topic prices/../x --keep 2")
	want("mirror/prices%2F..%2Fx:2\nmirror/prices%2Fmilk:1.09\n")
}

func testReplay(t *testing.T, s site) {
	if _, err := exec.LookPath("jq"); err != nil && os.Getenv("CI") == "" {
		t.Skip("jq is not installed")
	}
	const label = "#!/bin/sh\ntext=$(cat); [ -e repaired ] && [ $text != hopeless ] && echo \"printed $HEARSAY_TOPIC $HEARSAY_HEADERS $text\"\n"
	must(t, os.WriteFile(filepath.Join(s.folder, "label.sh"), []byte(label), 0o600))
	s.run("install label.sh print-label") // a file that this process has written may be busy, while another test forks
	reader := s.listen(strings.Replace(recipe(t, "Get past a message that always fails"), "--max-attempts 5", "--max-attempts 1", 1))
	s.run("peer send --topic orders/1 --header size=L shirt; peer send --topic orders/2 hopeless; peer send --topic orders/3 --keep value")
	for range 3 {
		reader.until("is given up")
	}
	s.run("touch repaired")
	replay := recipe(t, "Replay dead letters")
	if out := s.run(replay); !strings.Contains(out, "0 set, 2 sent") {
		t.Errorf("the first replay: %s", out)
	}
	reader.until(`printed orders/1 {"size":"L"} shirt`)
	reader.until("is given up")
	if out := s.run(replay); !strings.Contains(out, "0 set, 1 sent") {
		t.Errorf("the second replay: %s", out)
	}
}
