package api

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
)

// A user has up to two folders for notes and sockets. A login session names one by XDG_RUNTIME_DIR. Cron and system
// services have none, and use one in the temporary folder, which a session knows too.

// sessionRoot is where logind keeps the users' runtime folders. It is a variable for tests.
var sessionRoot = "/run/user"

// errForeignFolder is what an error wraps if another user could change what is in a folder.
var errForeignFolder = errors.New("set XDG_RUNTIME_DIR to a folder of your own")

// NoteDir is a folder of this user's alone, made if need be: what stands in it decides where `peer send` sends to,
// and which lab a command of the lab's speaks with.
func NoteDir() (string, error) {
	dir := ownFolders()[0]
	if err := makePrivate(dir); err != nil {
		return "", err
	}
	return dir, nil
}

func inSession() bool { return os.Getenv("XDG_RUNTIME_DIR") != "" }

// ownFolders are those in which a peer of this process leaves its card, the preferred one first.
func ownFolders() []string {
	temporary := filepath.Join(os.TempDir(), fmt.Sprintf("hearsay-%d", os.Getuid()))
	if !inSession() {
		return []string{temporary}
	}
	return []string{filepath.Join(os.Getenv("XDG_RUNTIME_DIR"), "hearsay"), temporary}
}

// searchedFolders are those in which a command looks for a peer, in order.
func searchedFolders() []string {
	if inSession() {
		return ownFolders()
	}
	return append(ownFolders(), filepath.Join(sessionRoot, strconv.Itoa(os.Getuid()), "hearsay"))
}

func makePrivate(dir string) error {
	made := os.MkdirAll(dir, 0o700)
	err := checkPrivate(dir)
	if errors.Is(err, errForeignFolder) {
		return err
	}
	return cmp.Or(made, err)
}

func checkPrivate(dir string) error {
	info, err := os.Lstat(dir)
	if err != nil {
		return err
	}
	if err := private(info); err != nil {
		return fmt.Errorf("%s %w; %w", dir, err, errForeignFolder)
	}
	return nil
}
