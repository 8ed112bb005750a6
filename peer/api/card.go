package api

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// A running peer writes two kinds of discovery file, named after its process ID, so that the same user's commands can find
// it. A "card" has the peer's name and all its addresses. A "note" has only the name and the TCP address. A program
// that calls [Note] writes only that.
const (
	cardPrefix = "card-"
	notePrefix = "peer-"
)

// Local is a peer that runs on this machine.
type Local struct {
	Name   string `json:"name"`
	Addr   string `json:"addr,omitempty"`   // Addr is the TCP address of the peer's API, if it has one.
	Socket string `json:"socket,omitempty"` // Socket is the path of the peer's Unix socket, if it has one.
}

type card struct {
	Local
	// Session is true in the extra copy of the card that a peer writes to the temporary folder.
	// That copy lets commands without XDG_RUNTIME_DIR, such as cron jobs, find the peer. Commands
	// that have XDG_RUNTIME_DIR ignore it, because users set that variable to different folders to
	// keep their peers apart.
	Session bool `json:"session,omitempty"`
}

// Register writes the files that let this user's commands find the peer. The returned function removes them. If no file can
// be written, as in a read-only container, Register does nothing. A repeated call restores the files that were removed.
func Register(peer Local) (remove func()) {
	pid := os.Getpid()
	folders := ownFolders()
	copied := false
	for _, dir := range folders {
		if makePrivate(dir) != nil {
			continue
		}
		path := pidFile(dir, cardPrefix, pid)
		data, _ := json.Marshal(card{peer, copied}) // Encoding strings cannot fail.
		if hasContent(path, data) {
			copied = true
			continue
		}
		for _, old := range readEntries(dir) {
			if old.Socket != "" && old.Socket == peer.Socket {
				old.remove()
			}
		}
		copied = os.WriteFile(path, data, 0o600) == nil
	}
	removeNote := func() {}
	if peer.Addr != "" {
		removeNote = Note(peer.Name, peer.Addr)
	}
	return func() {
		removeNote()
		removeCards(folders, pid)
	}
}

// Note writes a file that tells this user's commands that the named peer serves its API at addr. The returned function
// removes the file. If no file can be written, as in a read-only container, Note does nothing.
func Note(name, addr string) (remove func()) {
	dir, err := NoteDir()
	if err != nil {
		return func() {}
	}
	path := pidFile(dir, notePrefix, os.Getpid())
	data := []byte(name + " " + addr + "\n")
	remove = func() { _ = os.Remove(path) }
	if hasContent(path, data) {
		return remove
	}
	for _, old := range readEntries(dir) {
		if old.Addr == addr && old.isNote() {
			_ = os.Remove(old.file) // The old note's peer was killed, and this peer now has its address.
		}
	}
	if os.WriteFile(path, data, 0o600) != nil {
		return func() {}
	}
	return remove
}

func hasContent(path string, want []byte) bool {
	data, err := os.ReadFile(path)
	return err == nil && bytes.Equal(data, want)
}

// Forget removes the files that [Register] or [Note] wrote for process pid. Use it after that process was killed.
func Forget(pid int) {
	if dir, err := NoteDir(); err == nil {
		_ = os.Remove(pidFile(dir, notePrefix, pid))
	}
	removeCards(ownFolders(), pid)
}

func removeCards(folders []string, pid int) {
	for _, dir := range folders {
		if checkPrivate(dir) == nil {
			_ = os.Remove(pidFile(dir, cardPrefix, pid)) // If this fails, a later command removes the file.
		}
	}
}

func pidFile(dir, prefix string, pid int) string {
	return filepath.Join(dir, prefix+strconv.Itoa(pid))
}

// entry is a file that a peer wrote so that local commands can find it. The file is either a "card"
// (JSON) or a "note" (the older, one-line format). The peer may no longer run.
type entry struct {
	card
	file    string
	written int64 // written is the file's modification time, in Unix nanoseconds.
}

func (e entry) isNote() bool { return strings.HasPrefix(filepath.Base(e.file), notePrefix) }

// noteFile returns the path of the old-format discovery file of the process that wrote e. For
// example, it maps card-123 to peer-123.
func (e entry) noteFile() string {
	dir, name := filepath.Split(e.file)
	return dir + strings.Replace(name, cardPrefix, notePrefix, 1)
}

// hasCard reports whether other is the JSON discovery file (card) of the same peer that wrote the
// old-format discovery file (note) e.
func (e entry) hasCard(other entry) bool {
	return !other.isNote() && other.noteFile() == e.file && other.Addr == e.Addr
}

// remove deletes the discovery files of a killed peer. If that fails, the next command tries again.
func (e entry) remove() {
	_ = os.Remove(e.file)
	note := entry{file: e.noteFile()}
	if note.read() && note.Addr == e.Addr {
		_ = os.Remove(note.file)
	}
}

// readEntries returns the valid peer discovery files in dir, in both formats.
func readEntries(dir string) []entry {
	files, _ := os.ReadDir(dir) // An unreadable folder has no entries.
	var entries []entry
	for _, file := range files {
		info, err := file.Info()
		if err != nil || !info.Mode().IsRegular() {
			continue
		}
		e := entry{file: filepath.Join(dir, file.Name()), written: info.ModTime().UnixNano()}
		if e.read() {
			entries = append(entries, e)
		}
	}
	return entries
}

// read loads e from e.file, and reports whether that is a completely written peer discovery file.
func (e *entry) read() bool {
	if !e.isNote() && !strings.HasPrefix(filepath.Base(e.file), cardPrefix) {
		return false // The lab, the test harness, keeps its own files in the same folder.
	}
	data, err := os.ReadFile(e.file)
	if err != nil {
		return false
	}
	if !e.isNote() {
		return json.Unmarshal(data, &e.card) == nil
	}
	var whole bool
	e.Name, e.Addr, whole = strings.Cut(strings.TrimSpace(string(data)), " ")
	return whole
}
