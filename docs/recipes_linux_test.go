package docs

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"hearsay/internal/testkit"
	"hearsay/peer/node/nodetest"
)

// recipe returns the blocks of commands beneath a heading.
func recipe(t *testing.T, heading string) []string {
	t.Helper()
	checkout, err := filepath.Abs("..")
	must(t, err)
	var blocks []string
	for _, block := range guideBlock.FindAllStringSubmatch(section(t, "docs/recipes.md", heading), -1) {
		blocks = append(blocks, strings.ReplaceAll(block[3], packagedManual, "'"+checkout+"'/"))
	}
	if blocks == nil {
		t.Fatalf("the manual has no commands beneath %q", heading)
	}
	return blocks
}

// site is a folder in which shell commands use a running peer.
type site struct {
	t      *testing.T
	folder string
	env    []string
}

func newSite(t *testing.T, peer string) site {
	return siteOf(t, peer, startPeer(t, peer, nodetest.Addr(t), "--name", "shop", "--interface", "lo"))
}

func siteOf(t *testing.T, peer string, env []string) site {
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

// await repeats the commands until they print what is wanted.
func (s site) await(commands, want string) {
	s.t.Helper()
	testkit.Succeeds(s.t, patience, commands, func() error {
		if got := s.run("exec 2>/dev/null; " + commands); got != want {
			return fmt.Errorf("it prints %q, want %q", got, want)
		}
		return nil
	})
}

// listen starts a reader, and returns when it reads.
func (s site) listen(command string) running {
	r := start(s.t, append(s.env, "FOLDER="+s.folder), "sh", "-c", `cd "$FOLDER"; exec `+command)
	r.until("msg=listening")
	return r
}

func TestRecipes(t *testing.T) {
	testkit.Slow(t)
	if testing.Short() {
		t.Skip("it takes too long for -short")
	}
	testkit.NeedTool(t, "jq", "jq")
	t.Parallel()
	peer := installed(t)
	t.Run("history", func(t *testing.T) { testHistory(t, newSite(t, peer)) })
	t.Run("ask", func(t *testing.T) { testAsk(t, newSite(t, peer)) })
	t.Run("import", func(t *testing.T) { testImport(t, newSite(t, peer)) })
	t.Run("mirror", func(t *testing.T) { testMirror(t, newSite(t, peer)) })
	t.Run("replay", func(t *testing.T) { testReplay(t, newSite(t, peer)) })
	t.Run("bad letters", func(t *testing.T) { testReplayOfBadLetters(t, newSite(t, peer)) })
}

// testMirror gives the guide's mirror a topic that is no name for a file.
func testMirror(t *testing.T, s site) {
	guide := read(t, "docs/guides/settings.md")
	script := matches(`(?s)(#!/bin/sh\n.*?\n)EOF`, guide)[0]
	service := matches(`ExecStart=/usr/bin/((?:.*\\\n)*.*)`, guide)[0]
	must(t, os.WriteFile(filepath.Join(s.folder, "save"), []byte(script), 0o600))
	s.run("hearsay send --topic settings/milk --keep 1.09; hearsay send --topic settings/tea --keep 3")
	s.listen(strings.NewReplacer("/usr/local/bin/save-setting", "'sh save'", "%H", "shop").Replace(service))
	const files = "grep -s . files/* || true"
	s.await(files, "files/milk:1.09\nfiles/tea:3\n")
	s.run("hearsay send --topic settings/milk gossip; hearsay delete settings/tea; hearsay send --topic settings/a/../x --keep 2")
	s.await(files, "files/a%2F..%2Fx:2\nfiles/milk:1.09\n")
}

func testReplay(t *testing.T, s site) {
	const label = "#!/bin/sh\ntext=$(cat); [ -e repaired ] && [ $text != hopeless ] && echo \"printed $HEARSAY_TOPIC $HEARSAY_HEADERS $text\"\n"
	must(t, os.WriteFile(filepath.Join(s.folder, "label.sh"), []byte(label), 0o600))
	s.run("install label.sh print-label") // a file that this process has written may be busy, while another test forks
	reader := s.listen(strings.Replace(recipe(t, "Get past a message that always fails")[0], "--max-attempts 5", "--max-attempts 1", 1))
	s.run("hearsay send --topic orders/1 --id o1 --header size=L shirt; hearsay send --topic orders/2 hopeless; hearsay send --topic orders/3 --keep value")
	for range 3 {
		reader.until("is discarded")
	}
	s.run("touch repaired")
	replay := recipe(t, "Replay dead letters")[0]
	if out := s.run(replay); !strings.Contains(out, "2 sent") {
		t.Errorf("the first replay: %s", out)
	}
	reader.until(`printed orders/1 {"retry-of":"o1","size":"L"} shirt`)
	reader.until("is discarded")
	if out := s.run(replay); !strings.Contains(out, "1 sent") {
		t.Errorf("the second replay: %s", out)
	}
}

func testReplayOfBadLetters(t *testing.T, s site) {
	replay := strings.Replace(recipe(t, "Replay dead letters")[0], "--timeout 5s", "--until now", 1) // It need not wait for letters.
	const correct = "sed -i '2s|orders/xx*|orders/7|' letters.jsonl\n"
	const leaveOut = "sed -i 2d letters.jsonl\n"
	letter := func(topic, rest string) {
		s.run("hearsay send --topic dead/orders --header dead-id=x --header dead-topic=" + topic + " " + rest)
	}
	wantOutput := func(commands string, parts ...string) {
		t.Helper()
		out := s.run(commands)
		for _, part := range parts {
			if !strings.Contains(out, part) {
				t.Fatalf("want %q in %s", part, out)
			}
		}
	}
	tooLong := "orders/" + strings.Repeat("x", 300)
	failing := strings.TrimSpace(replay) + " || true"
	letter("orders/1", "--header dead-cut=payload "+strings.Repeat("c", 20_000))
	letter(tooLong, "hopeless")
	letter(tooLong, "corrected")
	letter("orders/4", "early")
	letter(tooLong, "left")
	letter("orders/6", "--ttl 1h fleeting")
	wantOutput(failing, `line 1, for "orders/1": it is cut short`, `line 6, for "orders/6": it has a time to live`, "stopped at line 2")
	wantOutput(leaveOut+failing, "stopped at line 2")
	wantOutput(correct+failing, "stopped at line 4")
	letter("orders/8", "late")
	s.run(strings.Replace(leaveOut, "2d", "4d", 1) + replay + replay)
	s.await("hearsay listen 'orders/#' --history --until now --json | jq -r '.topic + \" \" + .text'", "orders/7 corrected\norders/4 early\norders/8 late\n")
}

func testHistory(t *testing.T, s site) {
	s.run("hearsay send --topic orders/1 tea; hearsay send plain")
	s.await(recipe(t, "Replay from a time")[0], "shop [orders/1]: tea\n")
}

func testAsk(t *testing.T, s site) {
	blocks := recipe(t, "Ask and answer")
	s.listen(blocks[0])
	s.await(strings.TrimSpace(blocks[1])+" | cut -d: -f1", "shop\n")
}

func testImport(t *testing.T, s site) {
	s.run("hearsay send --topic prices/milk --keep 1.09; " + recipe(t, "Import and export")[0])
	s.await("hearsay get '#'", "prices/milk: 1.09\nprices/tea: 2.50\n")
}
