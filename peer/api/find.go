package api

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"hearsay/peer/internal/sys/socket"
)

// answersWithin is how long a peer may take to accept a connection from its own machine.
const answersWithin = time.Second

// ErrNoPeer is what Find's error wraps if no peer of this user runs here.
var ErrNoPeer = errors.New("no running peer found on this machine; start one with `hearsay run`, or name the address of another with --via")

// Find returns the API address of the peer of this name that runs under this user on this machine, or of the only one if
// the name is empty. With none or several it says so, and what to do.
func Find(name string) (addr string, err error) {
	peer, err := FindLocal(name)
	if err == nil && peer.Addr == "" {
		err = fmt.Errorf("the peer %s has its API only on the socket %s", peer.Name, peer.Socket)
	}
	return peer.Addr, err
}

// FindLocal is Find for a caller that can use a Unix socket. Peers that were started as the caller was, in the same
// session or in none, come first.
func FindLocal(name string) (Local, error) {
	var others []Local
	none := ErrNoPeer
	for _, dir := range searchedFolders() {
		if err := checkPrivate(dir); err != nil {
			if errors.Is(err, errForeignFolder) {
				none = fmt.Errorf("%w: %w", ErrNoPeer, err)
			}
			continue
		}
		for _, running := range runningIn(dir) {
			found := slices.DeleteFunc(slices.Clone(running), func(p Local) bool { return name != "" && p.Name != name })
			if len(found) == 1 {
				return found[0], nil
			}
			if len(found) > 1 && name != "" {
				return Local{}, fmt.Errorf("%d peers called %s run here; give each its own --name, or choose one by address with --via: %s", len(found), name, list(found))
			}
			if len(found) > 1 {
				return Local{}, fmt.Errorf("several peers run here; choose one by name or address with --via: %s", list(running))
			}
			others = append(others, running...)
		}
	}
	if len(others) > 0 {
		return Local{}, fmt.Errorf("no peer called %s runs here; there are %s", name, list(others))
	}
	return Local{}, none
}

func list(peers []Local) string {
	var names []string
	for _, p := range peers {
		names = append(names, p.Name+" ("+cmp.Or(p.Addr, p.Socket)+")")
	}
	slices.Sort(names)
	return strings.Join(slices.Compact(names), ", ")
}

// runningIn returns the running peers of a folder: its own, and those of a session that has left copies there.
// It removes what killed peers have left.
func runningIn(dir string) [2][]Local {
	entries := readEntries(dir)
	// Of those that name one address, the latest has it now.
	slices.SortStableFunc(entries, func(a, b entry) int { return cmp.Compare(b.written, a.written) })
	var own, copies []Local
	for _, e := range entries {
		switch {
		case e.Session && inSession():
		case e.isNote() && slices.ContainsFunc(entries, e.hasCard):
		case !e.confirm():
			e.remove()
		case e.Session:
			copies = merge(copies, e.Local)
		default:
			own = merge(own, e.Local)
		}
	}
	// A cleaner of the temporary folder removes old files, and spares sockets that are in use.
	usual := filepath.Join(dir, SocketName)
	if !slices.ContainsFunc(own, func(p Local) bool { return p.Socket == usual }) {
		if peer, err := Identify(usual); err == nil && !slices.ContainsFunc(own, func(p Local) bool { return p.Name == peer.Name }) {
			own = append(own, peer)
		}
	}
	return [2][]Local{own, copies}
}

// merge adds a peer, unless a later entry has one of its addresses.
func merge(peers []Local, earlier Local) []Local {
	for _, p := range peers {
		if p.Addr != "" && p.Addr == earlier.Addr || p.Socket != "" && p.Socket == earlier.Socket {
			return peers
		}
	}
	return append(peers, earlier)
}

// confirm reports whether the entry's peer may be running. It drops a socket that is gone, as it is after a logout.
func (e *entry) confirm() bool {
	ctx, cancel := context.WithTimeout(context.Background(), answersWithin)
	defer cancel()
	if e.Socket != "" {
		conn, err := socket.Dial(ctx, e.Socket)
		if err == nil {
			_ = conn.Close() // nothing was sent
		}
		if !socket.Dead(err) {
			return true
		}
		if !errors.Is(err, os.ErrNotExist) { // its process was killed, and any program may have the port now
			socket.RemoveDead(e.Socket)
			return false
		}
		e.Socket = ""
	}
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", e.Addr)
	if err != nil {
		return false
	}
	_ = conn.Close()
	return true
}

// Identify returns the peer that listens on a socket. Its name is empty if it is too busy to tell.
func Identify(path string) (Local, error) {
	ctx, cancel := context.WithTimeout(context.Background(), answersWithin)
	defer cancel()
	conn, err := socket.Dial(ctx, path)
	if err != nil {
		return Local{}, err
	}
	_ = conn.Close() // nothing was sent
	client := NewSocketClient(path)
	defer client.http.CloseIdleConnections()
	var status struct{ Name string }
	if data, err := client.Status(ctx); err == nil {
		_ = json.Unmarshal(data, &status)
	}
	return Local{Name: status.Name, Socket: path}, nil
}
