package bookmark

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"
)

// A quietFile is the store of a reader with --exec, or behind a pipe.
type quietFile struct {
	*File
	t *testing.T
}

func openQuiet(t *testing.T, path string, synced bool) quietFile {
	t.Helper()
	f, err := OpenFile(path, io.Discard)
	must(t, err)
	if synced {
		f.SyncEachWrite()
	}
	t.Cleanup(f.Close)
	return quietFile{f, t}
}

// withQuietFile runs a test on a fake clock, with a synced and with an unsynced store.
func withQuietFile(t *testing.T, test func(t *testing.T, f quietFile, interval time.Duration)) {
	t.Helper()
	for interval, synced := range map[time.Duration]bool{refreshSynced: true, refreshUnsynced: false} {
		synctest.Test(t, func(t *testing.T) {
			test(t, openQuiet(t, filepath.Join(t.TempDir(), "position"), synced), interval)
		})
	}
}

func (f quietFile) handle(positions ...string) {
	f.t.Helper()
	for _, position := range positions {
		must(f.t, f.Print(nil, fixedPosition(position)))
	}
}

// content returns the resume file or a file beside it. A missing file is empty.
func (f quietFile) content(suffix string) []byte {
	data, _ := os.ReadFile(f.path + suffix)
	return data
}

// layOut writes a resume file and its idle file to a new folder.
func layOut(t *testing.T, resume, idle []byte) (path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "position")
	must(t, os.WriteFile(path, resume, 0o600))
	must(t, os.WriteFile(path+idleSuffix, idle, 0o600))
	return path
}

// startOf returns the position at which a run with these files begins.
func startOf(t *testing.T, resume, idle []byte) string {
	t.Helper()
	f, err := OpenFile(layOut(t, resume, idle), io.Discard)
	must(t, err)
	return f.found
}

// want checks the resume file, and where the next run would begin if this one were killed now.
func (f quietFile) want(inFile, afterKill string) {
	f.t.Helper()
	if got := string(f.content("")); got != inFile+"\n" {
		f.t.Errorf("the resume file has %q, want %q", got, inFile)
	}
	if got := startOf(f.t, f.content(""), f.content(idleSuffix)); got != afterKill {
		f.t.Errorf("after a kill the next run begins at %q, want %q", got, afterKill)
	}
}

func wait(d time.Duration) {
	time.Sleep(d)
	synctest.Wait()
}

func TestABusyReaderSavesInPlaceAndTheResumeFileFollows(t *testing.T) {
	withQuietFile(t, func(t *testing.T, f quietFile, interval time.Duration) {
		f.handle("first")
		for _, position := range []string{"the-longest", "shorter", "short", "last"} {
			f.handle(position)
			f.want("first", position)
		}
		wait(interval)
		f.want("last", "last")
		f.handle("more")
		f.want("last", "more")
		wait(2 * interval)
		f.handle("rare")
		f.want("rare", "rare")
		f.handle("end")
		f.Close()
		f.want("end", "end")
		if left := f.content(idleSuffix); left != nil {
			t.Errorf("after a stop the idle file has %q", left)
		}
	})
}

// A power cut leaves any subset of the sectors that were written since the last handled message.
func TestATornSlotRepeatsOnlyTheLastMessage(t *testing.T) {
	const sector = 512
	long := func(i int) string { return strings.Repeat(fmt.Sprint(i), 1000+10*(i%3)) }
	synctest.Test(t, func(t *testing.T) {
		f := openQuiet(t, filepath.Join(t.TempDir(), "position"), true)
		f.handle(long(0))
		for i := 1; i < 5; i++ {
			before := f.content(idleSuffix)
			must(t, f.Pass(fixedPosition("skipped")))
			f.handle(long(i))
			after := f.content(idleSuffix)
			before = append(before, make([]byte, len(after)-len(before))...)
			var changed []int
			for at := 0; at < len(after); at += sector {
				end := min(at+sector, len(after))
				if !bytes.Equal(before[at:end], after[at:end]) {
					changed = append(changed, at)
				}
			}
			for subset := range 1 << len(changed) {
				torn := slices.Clone(before)
				for bit, at := range changed {
					if subset>>bit&1 == 1 {
						copy(torn[at:], after[at:min(at+sector, len(after))])
					}
				}
				got := startOf(t, f.content(""), torn)
				if got != long(i-1) && got != long(i) {
					t.Errorf("with the sectors %b of write %d, the next run begins at %.10q", subset, i, got)
				}
			}
			f.want(long(0), long(i))
		}
	})
}

func TestARestoredResumeFileWinsOverTheSlots(t *testing.T) {
	withQuietFile(t, func(t *testing.T, f quietFile, interval time.Duration) {
		f.handle("copied", "a", "b")
		backup := f.content("")
		if got := startOf(t, []byte("edited\n"), f.content(idleSuffix)); got != "edited" {
			t.Errorf("after an edit the next run begins at %q", got)
		}
		wait(interval)
		if got := startOf(t, backup, f.content(idleSuffix)); got != "copied" {
			t.Errorf("after a restore the next run begins at %q", got)
		}
	})
}

func TestAReaderThatStartsOverIgnoresTheOldSlots(t *testing.T) {
	withQuietFile(t, func(t *testing.T, f quietFile, _ time.Duration) {
		f.handle("oldest", "a", "b")
		path := layOut(t, nil, f.content(idleSuffix))
		must(t, os.Remove(path))
		next := openQuiet(t, path, f.synced)
		next.handle("oldest")
		next.want("oldest", "oldest")
	})
}

func TestARunAfterAKillIsNotOvertakenByTheOldSlots(t *testing.T) {
	withQuietFile(t, func(t *testing.T, f quietFile, _ time.Duration) {
		f.handle("first", "a", "b", "c")
		next := openQuiet(t, layOut(t, f.content(""), f.content(idleSuffix)), f.synced)
		next.handle("d", "e")
		next.want("d", "e")
		if got := startOf(t, f.content(""), next.content(idleSuffix)); got != "first" {
			t.Errorf("with the first run's resume file, the next run begins at %q", got)
		}
	})
}

func TestAFullDiskEndsTheRunAndKeepsTheSlots(t *testing.T) {
	withQuietFile(t, func(t *testing.T, f quietFile, interval time.Duration) {
		f.handle("first")
		f.write = func(string, []byte, fs.FileMode) error { return syscall.ENOSPC }
		f.handle("second")
		wait(interval)
		if err := f.Print(nil, fixedPosition("third")); !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("the run goes on with %v", err)
		}
		f.Close()
		f.want("first", "second")
	})
}

func TestAPositionWithoutASlotGoesToTheResumeFile(t *testing.T) {
	withQuietFile(t, func(t *testing.T, f quietFile, _ time.Duration) {
		huge := strings.Repeat("x", slotSize)
		f.handle("first", "second", huge)
		f.want(huge, huge)
		must(t, os.Remove(f.path+idleSuffix))
		must(t, os.Mkdir(f.path+idleSuffix, 0o700))
		f.handle("third")
		f.want("third", "third")
	})
}

func TestTheNextMessageBringsARemovedFileBack(t *testing.T) {
	for _, suffix := range []string{"", idleSuffix} {
		withQuietFile(t, func(t *testing.T, f quietFile, _ time.Duration) {
			f.handle("a", "b")
			must(t, os.Remove(f.path+suffix))
			f.handle("c", "d")
			f.want("c", "d")
		})
	}
}

func TestRemovedFilesReturnAndARemovedFolderIsLogged(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("Windows does not remove an open file.")
	}
	withQuietFile(t, func(t *testing.T, f quietFile, interval time.Duration) {
		var log bytes.Buffer
		f.Log = slog.New(slog.NewTextHandler(&log, nil))
		f.handle("first", "second")
		must(t, errors.Join(os.Remove(f.path), os.Remove(f.path+idleSuffix)))
		wait(interval)
		f.handle("third")
		f.want("second", "third")
		must(t, os.RemoveAll(filepath.Dir(f.path)))
		wait(interval)
		f.handle("fourth")
		if strings.Count(log.String(), "cannot be written") != 1 {
			t.Errorf("the log has %q", log.String())
		}
	})
}

func TestTheIdleFileOfAnEarlierReleaseOpens(t *testing.T) {
	const idle = "# a later position than that of the resume file\nlater 2874973327\n345 6789\n"
	if got := startOf(t, []byte("base\n"), []byte(idle)); got != "later" {
		t.Errorf("the run begins at %q", got)
	}
}

func TestCloseDoesNotWaitForABlockedOutput(t *testing.T) {
	terminal, out := io.Pipe()
	f, err := OpenFile(filepath.Join(t.TempDir(), "position"), out)
	must(t, err)
	printed := make(chan error)
	go func() { printed <- f.Print([]byte("line\n"), fixedPosition("behind")) }()
	_, err = terminal.Read(make([]byte, 1))
	must(t, err)
	f.Close()
	must(t, terminal.Close())
	if err := <-printed; !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("the blocked write ends with %v", err)
	}
}
