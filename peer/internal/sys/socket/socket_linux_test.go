package socket

import (
	"errors"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"hearsay/internal/testkit"
)

var ownerOnly = Access{Mode: 0o600}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func listen(t *testing.T, path string) net.Listener {
	t.Helper()
	l, err := Listen(path, ownerOnly)
	must(t, err)
	t.Cleanup(func() { _ = l.Close() })
	return l
}

func wantAlive(t *testing.T, path string) {
	t.Helper()
	conn, err := Dial(t.Context(), path)
	must(t, err)
	must(t, conn.Close())
}

func TestALongPathWorksAndCloseRemovesIt(t *testing.T) {
	folder := filepath.Join(t.TempDir(), strings.Repeat("long", 50))
	must(t, os.Mkdir(folder, 0o700))
	path := filepath.Join(folder, "s")
	l := listen(t, path)
	wantAlive(t, path)
	info, err := os.Stat(path)
	must(t, err)
	if info.Mode() != fs.ModeSocket|0o600 || l.Addr().String() != path {
		t.Errorf("mode %v at %s", info.Mode(), l.Addr())
	}
	must(t, l.Close())
	if _, err := os.Lstat(path); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("after Close: %v", err)
	}
	if _, err := Listen(filepath.Join(folder, strings.Repeat("n", maxPath)), ownerOnly); err == nil || !strings.Contains(err.Error(), "limit") {
		t.Errorf("a name that cannot be shortened: %v", err)
	}
}

func TestOneOfManyReplacesAStaleSocket(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	must(t, listen(t, path).(*listener).Listener.Close()) // as by a kill
	var winners atomic.Int32
	var all sync.WaitGroup
	for range 4 {
		all.Go(func() {
			l, err := Listen(path, ownerOnly)
			if err == nil {
				winners.Add(1)
				t.Cleanup(func() { _ = l.Close() })
			} else if !errors.Is(err, ErrInUse) {
				t.Error(err)
			}
		})
	}
	all.Wait()
	if winners.Load() != 1 {
		t.Errorf("%d listen", winners.Load())
	}
	wantAlive(t, path)
}

func TestWhatIsNotOursStays(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	first := listen(t, path)
	must(t, os.Remove(path))
	listen(t, path)
	must(t, first.Close())
	wantAlive(t, path)

	must(t, os.WriteFile(path+".txt", []byte("precious"), 0o600))
	if _, err := Listen(path+".txt", ownerOnly); err == nil || !strings.Contains(err.Error(), "is not a socket") {
		t.Errorf("on a file: %v", err)
	}
	if data, err := os.ReadFile(path + ".txt"); string(data) != "precious" {
		t.Errorf("the file has %q (%v)", data, err)
	}
}

func TestAListenerThatEndsDuringTheProbeLeavesItsPathFree(t *testing.T) {
	path := filepath.Join(t.TempDir(), "s")
	stopping := listen(t, path)
	go func() {
		probing, err := stopping.Accept()
		_ = stopping.Close()
		if err == nil {
			_ = probing.Close()
		}
	}()
	testkit.Succeeds(t, time.Minute, "the path is free", func() error {
		l, err := Listen(path, ownerOnly)
		if errors.Is(err, ErrInUse) { // On a busy machine, the probe may end first.
			return err
		}
		must(t, err)
		return l.Close()
	})
}
