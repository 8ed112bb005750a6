package api

import (
	"cmp"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A peer that serves its API leaves a note of its port where another command of
// the same user finds it: a file named after the process, which holds the peer's name and address.

// NoteDir is a folder of this user's alone, made if need be: what stands in it decides where `peer send` sends to,
// and which lab a command of the lab's speaks with.
func NoteDir() (string, error) {
	dir := os.Getenv("XDG_RUNTIME_DIR")
	if dir == "" {
		dir = filepath.Join(os.TempDir(), fmt.Sprintf("hearsay-%d", os.Getuid()))
	} else {
		dir = filepath.Join(dir, "hearsay")
	}
	made := os.MkdirAll(dir, 0o700)
	info, err := os.Lstat(dir)
	if err != nil {
		return "", cmp.Or(made, err)
	}
	if err := private(info); err != nil {
		return "", fmt.Errorf("%s %w; set XDG_RUNTIME_DIR to a folder of your own", dir, err)
	}
	return dir, made
}

// Note leaves a note that the peer of this name serves its API at addr, until the returned function is
// called. Where no note can be left, as in a read-only container, nothing happens.
func Note(name, addr string) (remove func()) {
	dir, err := NoteDir()
	if err != nil {
		return func() {}
	}
	path := filepath.Join(dir, "peer-"+strconv.Itoa(os.Getpid()))
	if os.WriteFile(path, []byte(name+" "+addr+"\n"), 0o600) != nil {
		return func() {}
	}
	return func() { os.Remove(path) }
}

// Forget removes the note of another process, which was killed and could not do so itself.
func Forget(pid int) {
	if dir, err := NoteDir(); err == nil {
		os.Remove(filepath.Join(dir, "peer-"+strconv.Itoa(pid)))
	}
}

// ErrNoPeer is what Find's error wraps if no peer of this user runs here.
var ErrNoPeer = errors.New("no running peer found on this machine; start one, or name the address of another with --via")

// Find returns the API address of the peer of this name that runs under this user on this machine, or of the only one if
// the name is empty. With none or several it says so, and what to do.
func Find(name string) (addr string, err error) {
	dir, err := NoteDir()
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrNoPeer, err)
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrNoPeer, err)
	}
	var all, found []string
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), "peer-") {
			continue // a lab's
		}
		path := filepath.Join(dir, e.Name())
		data, err := os.ReadFile(path)
		who, at, ok := strings.Cut(strings.TrimSpace(string(data)), " ")
		if err != nil || !ok {
			continue
		}
		c, err := net.DialTimeout("tcp", at, time.Second)
		if err != nil {
			os.Remove(path) // its peer was killed
			continue
		}
		c.Close()
		all = append(all, who+" ("+at+")")
		if name == "" || name == who {
			addr = at
			found = append(found, at)
		}
	}
	slices.Sort(all)
	switch {
	case len(found) == 1:
		return addr, nil
	case len(all) == 0:
		return "", ErrNoPeer
	case len(found) == 0:
		return "", fmt.Errorf("no peer called %s runs here; there are %s", name, strings.Join(all, ", "))
	default:
		return "", fmt.Errorf("several peers run here; choose one by name or address with --via: %s", strings.Join(all, ", "))
	}
}
