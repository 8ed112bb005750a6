package api

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

// A running peer leaves two kinds of file, named after its process, for commands of the same user. A card says all that
// there is to know. A note has only the name and the TCP address, and is what earlier releases write and read.
const (
	cardPrefix = "card-"
	notePrefix = "peer-"
)

// Local is a peer that runs on this machine.
type Local struct {
	Name   string `json:"name"`
	Addr   string `json:"addr,omitempty"`   // of its API by TCP, if it has that
	Socket string `json:"socket,omitempty"` // the path of its Unix socket, if it has one
}

type card struct {
	Local
	// Session marks a copy, for commands outside the peer's session. Other sessions pass over it: a user who sets
	// XDG_RUNTIME_DIR to another folder wants to keep peers apart.
	Session bool `json:"session,omitempty"`
}

// Register lets commands of this user find the peer, until the returned function is called. Where no file can be left,
// as in a read-only container, nothing happens.
func Register(peer Local) (remove func()) {
	pid := os.Getpid()
	folders := ownFolders()
	copied := false
	for _, dir := range folders {
		if makePrivate(dir) != nil {
			continue
		}
		for _, old := range readEntries(dir) {
			if old.Socket != "" && old.Socket == peer.Socket {
				old.remove()
			}
		}
		data, _ := json.Marshal(card{peer, copied}) // strings cannot fail
		copied = os.WriteFile(pidFile(dir, cardPrefix, pid), data, 0o600) == nil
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

// Note leaves a note that the peer of this name serves its API at addr, until the returned function is
// called. Where no note can be left, as in a read-only container, nothing happens.
func Note(name, addr string) (remove func()) {
	dir, err := NoteDir()
	if err != nil {
		return func() {}
	}
	for _, old := range readEntries(dir) {
		if old.Addr == addr && old.isNote() {
			_ = os.Remove(old.file) // its peer was killed, and this one has its address
		}
	}
	path := pidFile(dir, notePrefix, os.Getpid())
	if os.WriteFile(path, []byte(name+" "+addr+"\n"), 0o600) != nil {
		return func() {}
	}
	return func() { _ = os.Remove(path) }
}

// Forget removes the note and the cards of another process, which was killed and could not do so itself.
func Forget(pid int) {
	if dir, err := NoteDir(); err == nil {
		_ = os.Remove(pidFile(dir, notePrefix, pid))
	}
	removeCards(ownFolders(), pid)
}

func removeCards(folders []string, pid int) {
	for _, dir := range folders {
		if checkPrivate(dir) == nil {
			_ = os.Remove(pidFile(dir, cardPrefix, pid)) // a command removes what is left
		}
	}
}

func pidFile(dir, prefix string, pid int) string {
	return filepath.Join(dir, prefix+strconv.Itoa(pid))
}

// entry is a card or a note, whose peer may be gone.
type entry struct {
	card
	file    string
	written int64 // in nanoseconds
}

func (e entry) isNote() bool { return strings.HasPrefix(filepath.Base(e.file), notePrefix) }

// noteFile is the file of the note of the same process.
func (e entry) noteFile() string {
	dir, name := filepath.Split(e.file)
	return dir + strings.Replace(name, cardPrefix, notePrefix, 1)
}

// hasCard reports whether other is the card of this note's peer.
func (e entry) hasCard(other entry) bool {
	return !other.isNote() && other.noteFile() == e.file && other.Addr == e.Addr
}

// remove removes what a killed peer has left. If that fails, the next command tries again.
func (e entry) remove() {
	_ = os.Remove(e.file)
	note := entry{file: e.noteFile()}
	if note.read() && note.Addr == e.Addr {
		_ = os.Remove(note.file)
	}
}

// readEntries returns the cards and notes in a folder.
func readEntries(dir string) []entry {
	files, _ := os.ReadDir(dir) // then there are none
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

// read reports whether the file is a whole card or note.
func (e *entry) read() bool {
	if !e.isNote() && !strings.HasPrefix(filepath.Base(e.file), cardPrefix) {
		return false // a lab's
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
