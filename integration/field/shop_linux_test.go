package field_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"hearsay/internal/testkit"
)

// A box is a machine that is set up as in the guides. Its disk is a small file system of its own.
type box struct {
	*host
	target   string   // The address of its metrics.
	commands []string // The command lines of its readers.

	service *process
	readers []*process
}

func newBox(l lan, name string, number int) *box {
	addr := fmt.Sprint("10.9.0.", number)
	b := &box{host: l.host(name, addr+"/24"), target: addr + ":9464"}
	b.sh("mkdir /run/hearsay /run/disk; mount -n -t tmpfs -o size=100m tmpfs /run/disk")
	return b
}

// boot starts the peer, and then the readers.
func (b *box) boot() {
	b.t.Helper()
	b.service = b.peer(b.name, "--quiet", "--data", "/run/disk/data", "--metrics", b.target, "--socket", "/run/hearsay/peer.sock")
	testkit.Eventually(b.t, patience, b.name+" is ready", func() bool { return b.service.status().Ready })
	for i := range b.commands {
		b.startReader(i)
	}
}

// install starts a reader, now and at each boot.
func (b *box) install(command string) {
	b.commands = append(b.commands, strings.ReplaceAll(command, "%H", b.name))
	b.startReader(len(b.commands) - 1)
}

func (b *box) startReader(i int) {
	script := fmt.Sprintf("mkdir -p /run/reader-%[1]d; cd /run/reader-%[1]d; exec %[2]s", i, b.commands[i])
	b.readers = append(b.readers, b.start(b.commands[i], "sh", "-ec", script))
}

// shutDown stops the readers and then the peer, as After=hearsay.service makes systemd do.
func (b *box) shutDown() {
	for _, reader := range b.readers {
		reader.stop(syscall.SIGTERM)
	}
	b.readers = nil
	b.service.stop(syscall.SIGTERM)
}

// prints repeats a command until its output matches a regular expression.
func (b *box) prints(command, pattern string) {
	b.t.Helper()
	testkit.Succeeds(b.t, patience, command+" prints "+pattern, func() error {
		out, _ := b.run("sh", "-c", command)
		if !regexp.MustCompile(pattern).MatchString(out) {
			return fmt.Errorf("on %s it prints:\n%s", b.name, out)
		}
		return nil
	})
}

// readerOf returns the command line of a guide's service. Its handler fails while the file
// /run/broken exists.
func readerOf(t *testing.T, guide, service string) string {
	command := "peer " + fromGuide(t, guide, service+`\.service (?s:.*?)ExecStart=/usr/bin/hearsay ((?:.*\\\n)*.*)`)
	const handler = `--exec 'if test -e /run/broken; then echo no database >&2; exit 1; fi'`
	return regexp.MustCompile(`--exec \S+`).ReplaceAllString(command, handler)
}

// collector returns a command line that runs the program of the guide to events.
func collector(t *testing.T) string {
	return "python3 " + tempFile(t, projectFile(t, "docs/examples/collect-sales.py"))
}

// fromGuide returns the text that the first group of a regular expression matches in a guide.
func fromGuide(t *testing.T, guide, pattern string) string {
	t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(projectFile(t, "docs/guides/"+guide+".md"))
	if match == nil {
		t.Fatalf("nothing in the guide %q matches %s", guide, pattern)
	}
	return match[1]
}

func projectFile(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../..", path))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func tempFile(t *testing.T, text string) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}
