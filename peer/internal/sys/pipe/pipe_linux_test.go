package pipe

import (
	"io"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func wantText(t *testing.T, in io.ReadCloser, want string) {
	t.Helper()
	got, err := io.ReadAll(in)
	must(t, err)
	must(t, in.Close())
	if string(got) != want {
		t.Errorf("read %q, want %q", got, want)
	}
}

func TestAPipeIsPolledAndKeepsItsModeForOthers(t *testing.T) {
	var ends [2]int
	must(t, unix.Pipe2(ends[:], unix.O_CLOEXEC))
	inherited := os.NewFile(uintptr(ends[0]), "read end")
	writer := os.NewFile(uintptr(ends[1]), "write end")
	_, err := writer.WriteString("before ")
	must(t, err)

	in, ok := Pollable(inherited).(*os.File)
	if !ok {
		t.Fatal("the pipe was not opened again")
	}
	must(t, in.SetDeadline(time.Now().Add(time.Minute))) // Only a polled file has deadlines.
	go func() {
		_, _ = writer.WriteString("after")
		_ = writer.Close()
	}()
	wantText(t, in, "before after")
	wantText(t, Pollable(inherited), "")

	flags, err := unix.FcntlInt(uintptr(ends[0]), unix.F_GETFL, 0)
	must(t, err)
	if flags&unix.O_NONBLOCK != 0 {
		t.Error("the inherited pipe no longer blocks")
	}
	must(t, inherited.Close())
}

func TestAFileIsReadFromItsOffset(t *testing.T) {
	path := filepath.Join(t.TempDir(), "lines")
	must(t, os.WriteFile(path, []byte("heading\nline\n"), 0o600))
	file, err := os.Open(path)
	must(t, err)
	_, err = file.Seek(int64(len("heading\n")), io.SeekStart)
	must(t, err)
	wantText(t, Pollable(file), "line\n")
	must(t, file.Close())
}
