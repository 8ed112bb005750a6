package target

import (
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"strings"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/settings"
)

// serviceAnswersWithin is how long the service may take to accept a connection from its own machine.
const serviceAnswersWithin = time.Second

// find locates a local peer, by name if one is given. The candidates are the user's own peers and the system service.
// It reaches the service by its socket, or by its address if this user may not use the socket.
func (t Peer) find() (Peer, error) {
	own, err := api.FindLocal(t.Via)
	if err == nil {
		return t.ownUnlessAmbiguous(own)
	}
	if t.Via == "" && !errors.Is(err, api.ErrNoPeer) {
		if service, running := t.runningService(own); running {
			err = fmt.Errorf("%w; or use %s", err, service)
		}
		return t, err
	}
	service, socketErr := api.Identify(settings.ServiceSocket)
	bySocket := Peer{Socket: settings.ServiceSocket}
	if t.Via != "" {
		if socketErr == nil && service.Name == t.Via {
			return bySocket, nil
		}
		return t, err
	}
	if socketErr == nil && t.KeyFile == nil {
		return bySocket, nil
	}
	byAddress, err := t.serviceAddress(err)
	switch {
	case err == nil:
		return byAddress, nil
	case socketErr == nil:
		return bySocket, nil
	case errors.Is(socketErr, fs.ErrPermission):
		return t, errServiceSocketDenied()
	}
	return t, err
}

// serviceAddress reads the service's address and key file from its settings file. The argument err is the error from the
// failed search for the user's own peers.
func (t Peer) serviceAddress(err error) (Peer, error) {
	variables, mistakes, readErr := settings.Read(settings.ServiceFile)
	if errors.Is(readErr, fs.ErrNotExist) {
		return t, err
	}
	if readErr != nil {
		return t, fmt.Errorf("%w. The service's address is not known: %w", err, readErr)
	}
	if len(mistakes) > 0 {
		err = fmt.Errorf("%w. %s", err, strings.Join(mistakes, ". "))
	}
	t.Via = variables["PEER_HTTP"]
	if _, port, _ := net.SplitHostPort(t.Via); port == "" || port == "0" {
		return t, fmt.Errorf("%w. To reach the service, give PEER_HTTP a fixed port in %s", err, settings.ServiceFile)
	}
	if !accepts(t.Via) {
		return t, fmt.Errorf("%w. The service does not answer at %s: see `systemctl status hearsay`", err, t.Via)
	}
	if path, keyed := variables["PEER_KEY_FILE"]; keyed && t.KeyFile == nil {
		t.KeyFile = &path
		return t, mayReadKey(path)
	}
	return t, nil
}

// accepts reports whether a program listens at a TCP address.
func accepts(addr string) bool {
	conn, err := net.DialTimeout("tcp", addr, serviceAnswersWithin)
	if err != nil {
		return false
	}
	_ = conn.Close() // Nothing was sent.
	return true
}

func mayReadKey(path string) error {
	f, err := os.Open(path)
	if errors.Is(err, fs.ErrPermission) {
		return fmt.Errorf("the service has a key, and this user cannot read %s: use sudo, or name your own copy with --key-file", path)
	}
	if err != nil {
		return fmt.Errorf("the service's key: %w", err)
	}
	return f.Close()
}
