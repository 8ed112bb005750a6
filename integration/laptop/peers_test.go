package laptop

import (
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"time"

	"hearsay/internal/testkit"
)

// ownGroup keeps other peers of this machine out.
func ownGroup() string {
	return fmt.Sprintf("239.255.%d.%d:%d", rand.IntN(256), 1+rand.IntN(254), 20000+rand.IntN(12000))
}

// startPeer starts one with a data folder, and waits until it answers.
func (l *laptop) startPeer(name, group string) *process {
	l.Helper()
	p := l.start(name, "peer", "--name", name, "--interface", "lo", "--group", group, "--data", name+" data")
	l.awaitOutput(`"name"`, "peer", "status", "--via", name)
	return p
}

func TestTwoPeersFindEachOtherAndAFolderOutlivesAKill(t *testing.T) {
	l := newLaptop(t)
	group := ownGroup()
	office := l.startPeer("office", group)
	till := l.startPeer("till", group)
	l.awaitOutput(`"dir":`, "peer", "status", "--via", "till")
	l.wantText(l.run("peer", "status", "--via", "till"), `"127.0.0.1:`)
	l.run("peer", "send", "--via", "office", "--topic", "prices/milk", "--keep", "1.09")
	l.awaitFile("till.out", "1.09")

	office.kill()
	till.kill()
	l.startPeer("office", group)
	l.wantText(l.run("peer", "get", "--via", "office", "prices/#"), "prices/milk: 1.09")
}

func TestAReaderRunsACommand(t *testing.T) {
	l := newLaptop(t)
	l.startPeer("office", "none")
	l.run("peer", "send", "sale-1")
	l.run("peer", "listen", "--history", "--count", "1", "--resume", "position", "--exec", "echo handled> receipt")
	l.wantText(l.read("receipt"), "handled")
}

func (l *laptop) startReader() *process {
	l.Helper()
	return l.start("reader", "peer", "listen", "--history", "--resume", "position")
}

// sendAndRead publishes a text, and waits until the reader has printed it.
func (l *laptop) sendAndRead(text string) {
	l.Helper()
	l.run("peer", "send", text)
	l.awaitFile("reader.out", text)
}

// holdPosition opens the resume file, as a virus scanner or a backup does.
func (l *laptop) holdPosition() (release func()) {
	l.Helper()
	var file *os.File
	testkit.Eventually(l.T, patience, "the resume file opens", func() bool {
		file, _ = os.Open(l.path("position")) // nil if it does not
		return file != nil
	})
	return func() { noError(l.T, file.Close()) }
}

func (l *laptop) wantRead(want string) {
	l.Helper()
	got := regexp.MustCompile(`sale-\d`).FindAllString(l.read("reader.out"), -1)
	if strings.Join(got, " ") != want {
		l.Errorf("the reader has printed %q, want %s", got, want)
	}
}

func TestAReaderResumesAfterAKillAndWaitsForItsFile(t *testing.T) {
	l := newLaptop(t)
	l.startPeer("office", "none")
	reader := l.startReader()
	l.sendAndRead("sale-1")

	release := l.holdPosition()
	l.sendAndRead("sale-2")
	time.Sleep(300 * time.Millisecond) // the reader tries to replace the file
	release()
	l.sendAndRead("sale-3")

	reader.kill()
	l.run("peer", "send", "sale-4")
	l.startReader()
	l.sendAndRead("sale-5")
	l.wantRead("sale-1 sale-2 sale-3 sale-4 sale-5")
}

func TestAReaderWhoseFileStaysOpenSaysSoAndLosesNothing(t *testing.T) {
	if runtime.GOOS != "windows" {
		t.Skip("only Windows cannot replace an open file")
	}
	l := newLaptop(t)
	l.startPeer("office", "none")
	reader := l.startReader()
	l.sendAndRead("sale-1")

	release := l.holdPosition()
	l.run("peer", "send", "sale-2")
	testkit.Eventually(l.T, patience, "the reader ends", reader.hasEnded)
	l.wantText(l.read("reader.log"), "another program has kept the file open")
	release()

	l.startReader()
	l.sendAndRead("sale-3")
	l.wantRead("sale-1 sale-2 sale-3")
}
