package target

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"strings"

	"hearsay/internal/core/wire"
	"hearsay/internal/paste"
	"hearsay/peer/api"
	"hearsay/peer/cli/internal/settings"
	"hearsay/peer/internal/sys/socket"
)

// A peer of the user and the system service may belong to different meshes, and only one of them
// may have a key. So a command never chooses between the two.

var errAmbiguous = errors.New("several peers run here")

// choice is a running peer, as an error offers it to the user.
type choice struct {
	kind  string // whose peer it is
	name  string
	flags string // the flags that select it
}

func (c choice) String() string { return fmt.Sprintf("%s %s with %s", c.kind, c.name, c.flags) }

// ownUnlessAmbiguous returns the target for a peer of the user, unless t also matches the service.
func (t Peer) ownUnlessAmbiguous(own api.Local) (Peer, error) {
	at := t.at(own)
	if isServiceSocket(own.Socket) { // The service runs as this user.
		if at.Socket != "" {
			at.found = "" // A reader returns to this socket, since another peer may take the name.
		}
		return at, nil
	}
	service, running := t.runningService(own)
	if !running || t.Via != "" && t.Via != service.name {
		return at, nil
	}
	via := own.Name
	if via == "" || via == service.name || strings.ContainsAny(via, ":/") {
		via = cmp.Or(own.Socket, own.Addr)
	}
	mine := choice{kind: "your own peer", name: own.Name, flags: "--via " + paste.Word(via, "PEER")}
	return t, fmt.Errorf("%w; use %s, or %s", errAmbiguous, service, mine)
}

func isServiceSocket(path string) bool {
	own, ownErr := os.Stat(path)
	service, serviceErr := os.Stat(settings.ServiceSocket)
	return ownErr == nil && serviceErr == nil && os.SameFile(own, service)
}

// runningService describes the system service, and reports whether it runs. The user's own peer may
// have the port of a service that is stopped.
func (t Peer) runningService(own api.Local) (service choice, running bool) {
	found, socketErr := api.Identify(settings.ServiceSocket)
	variables, _, _ := settings.Read(settings.ServiceFile) // Without the file, only the socket counts.
	host, _ := os.Hostname()                               // The name is empty after an error.
	service = choice{
		kind: "the system service", name: cmp.Or(found.Name, variables["PEER_NAME"], wire.SanitizeName(host)),
		flags: "--via " + settings.ServiceSocket,
	}
	if socketErr == nil {
		return service, true
	}
	_, hasOtherSocket := variables["PEER_SOCKET"]
	if socket.Dead(socketErr) && !hasOtherSocket {
		return service, false // Another program may have its port.
	}
	if errors.Is(socketErr, fs.ErrPermission) {
		service.flags += " (as root, or as a member of the group hearsay)"
	}
	addr := variables["PEER_HTTP"]
	if port := portOf(addr); port == "" || port == portOf(own.Addr) || !accepts(addr) {
		// A killed service leaves its socket, which denies this user just as a live one does.
		return service, !socket.Dead(socketErr) && socket.IsListening(settings.ServiceSocket)
	}
	key := variables["PEER_KEY_FILE"]
	isUsable := !t.needsSocket && (key == "" || mayReadKey(key) == nil)
	if isUsable || socket.Dead(socketErr) {
		service.flags = "--via " + paste.Word(addr, "ADDR")
		if key != "" {
			service.flags += " --key-file " + paste.Word(key, "FILE")
		}
	}
	return service, true
}

// portOf returns the port of a TCP address, or "" if addr is none.
func portOf(addr string) string {
	_, port, _ := net.SplitHostPort(addr)
	return port
}
