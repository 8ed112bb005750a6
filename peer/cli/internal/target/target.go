// Package target chooses the running peer that a command talks to, and finds that peer again after
// it has restarted.
package target

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/cli/internal/exit"
)

// Peer holds the flags with which client commands, such as send and status, select the peer to
// talk to.
type Peer struct {
	Via     string  `aliases:"to" help:"The peer to use. Give the name of a peer on this machine, the address of a peer's HTTP API, or the path of its socket. An IP address without a port means port 7070. Default: --socket, then PEER_HTTP, then the only peer running on this machine, which may be the system service." placeholder:"NAME|ADDR"`
	Socket  string  `help:"Path of the peer's Unix socket, which needs no key." placeholder:"PATH"`
	KeyFile *string `help:"The peer's key file. It is needed only if the peer has a key and you connect to it by its TCP address." placeholder:"FILE"`

	found       string // the name of the user's own peer, if a search found it
	needsSocket bool   // the caller cannot use a TCP address
}

var errNoAPI = errors.New("PEER_HTTP is none, and no socket was found: the peer has no API to talk to; name one with --via")

// Client finds the peer that t selects, and returns an API client for it.
func (t Peer) Client() (*api.Client, error) {
	t, err := t.resolve()
	if err != nil {
		return nil, err
	}
	return t.connect()
}

// resolve returns a target that has either an address or a socket.
func (t Peer) resolve() (Peer, error) {
	if path, ok := socketPath(t.Via); ok {
		return Peer{Socket: path}, nil
	}
	if t.Via == "" && t.Socket != "" && t.Socket != "none" {
		return Peer{Socket: t.Socket}, nil
	}
	t.Socket = ""
	if t.Via == "" {
		// In a container, PEER_HTTP is set for the peer, so commands that run in the same container see it too.
		t.Via = os.Getenv("PEER_HTTP")
	}
	noTCP := t.Via == "none"
	if noTCP || strings.HasSuffix(t.Via, ":0") {
		t.Via = ""
	}
	addr, bare := withUsualPort(t.Via)
	if strings.Contains(t.Via, ":") && !bare {
		return t, nil
	}
	found, err := t.find()
	if err != nil && bare { // No peer has this name, so treat it as an address.
		t.Via = addr
		return t, nil
	}
	if err != nil && strings.Contains(t.Via, ".") {
		err = fmt.Errorf("%w; for another machine add the port of its API, as in --via %s", err, net.JoinHostPort(t.Via, usualPort))
	}
	if noTCP && errors.Is(err, api.ErrNoPeer) {
		err = errNoAPI
	}
	if err != nil {
		return t, exit.UsageError{Err: err}
	}
	return found, nil
}

// usualPort is the API port of the packaged service and of the container image.
const usualPort = "7070"

// withUsualPort adds usualPort to "localhost" or to an IP address without a port.
func withUsualPort(via string) (addr string, ok bool) {
	host := strings.TrimSuffix(strings.TrimPrefix(via, "["), "]")
	_, err := netip.ParseAddr(host)
	return net.JoinHostPort(host, usualPort), err == nil || host == "localhost"
}

// socketPath returns the socket path in via. It reports false if via is a name or an address.
func socketPath(via string) (path string, ok bool) {
	if path, ok := strings.CutPrefix(via, "unix://"); ok {
		return path, true
	}
	if path, ok := strings.CutPrefix(via, "unix:/"); ok {
		return "/" + path, true
	}
	return via, filepath.IsAbs(via) || strings.HasPrefix(via, "./") || strings.HasPrefix(via, "../")
}

// at returns the target for a local peer that a search has found. It normally uses the peer's
// socket. With --key-file it prefers the TCP address, because only a TLS handshake can verify that
// the peer has that key.
func (t Peer) at(peer api.Local) Peer {
	if peer.Socket == "" || t.KeyFile != nil && peer.Addr != "" {
		return Peer{Via: peer.Addr, KeyFile: t.KeyFile, found: peer.Name}
	}
	return Peer{Socket: peer.Socket, found: peer.Name}
}

// connect returns the client of a resolved target.
func (t Peer) connect() (*api.Client, error) {
	if t.Socket != "" {
		return api.NewSocketClient(t.Socket), nil
	}
	ring, err := cmdflag.OpenKeys(t.KeyFile)
	if err != nil {
		return nil, err
	}
	return api.NewClient(t.Via).Keyed(ring), nil
}
