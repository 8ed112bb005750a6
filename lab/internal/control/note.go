package control

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"hearsay/peer/api"
)

// Note is how a lab is found by other commands of the same user: a file that nobody else can read.
type Note struct {
	Name   string `json:"name"`
	Addr   string `json:"addr"`
	Token  string `json:"token"`
	Engine string `json:"engine"`
	PID    int    `json:"pid"`
}

// leaveNote leaves a note until remove is called. Its file is named after the address, so that the next lab there replaces it.
func leaveNote(n Note) (remove func()) {
	dir, err := api.NoteDir()
	if err != nil {
		return func() {}
	}
	path := filepath.Join(dir, "lab-"+url.QueryEscape(n.Addr))
	data, err := json.Marshal(n)
	if err != nil || os.WriteFile(path, data, 0o600) != nil {
		return func() {}
	}
	return func() { os.Remove(path) }
}

var ErrNone = errors.New("no lab is running here: start one with `lab up`, in another shell")

// holds reports whether the lab that left the note still runs. A lab that does not answer in time is busy: it still runs.
func (n Note) holds() bool {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	s, err := newClient(n).Status(ctx)
	return err == nil && s.PID == n.PID || ctx.Err() != nil
}

// Find returns the note of the lab of that name or port, or of the only one if neither is given.
func Find(which string) (Note, error) {
	dir, err := api.NoteDir()
	if err != nil {
		return Note{}, err
	}
	files, _ := filepath.Glob(filepath.Join(dir, "lab-*"))
	var list []Note
	for _, path := range files {
		data, err := os.ReadFile(path)
		var n Note
		if err == nil && json.Unmarshal(data, &n) == nil && n.holds() {
			list = append(list, n)
		}
	}
	slices.SortFunc(list, func(a, b Note) int { return strings.Compare(a.Name, b.Name) })
	var names []string
	for _, n := range list {
		_, port, _ := net.SplitHostPort(n.Addr)
		if which != "" && (n.Name == which || port == which || n.Addr == which) {
			return n, nil
		}
		names = append(names, fmt.Sprintf("%s (%s, http://%s/)", n.Name, n.Engine, n.Addr))
	}
	switch {
	case len(list) == 0:
		return Note{}, ErrNone
	case which != "":
		return Note{}, fmt.Errorf("no lab %q is running; there is %s", which, strings.Join(names, ", "))
	case len(list) > 1:
		return Note{}, fmt.Errorf("several labs are running; choose one with --lab: %s", strings.Join(names, ", "))
	}
	return list[0], nil
}
