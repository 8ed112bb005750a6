package target

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/settings"
)

// FindSocket returns the socket path of a peer on this machine. The argument via is the peer's name,
// the socket's path, or empty.
func FindSocket(via string) (string, error) {
	if path, ok := socketPath(via); ok {
		return path, nil
	}
	if path := os.Getenv("PEER_SOCKET"); via == "" && path != "" && path != "none" {
		return path, nil
	}
	found, err := Peer{Via: via, needsSocket: true}.find()
	if err == nil && found.Socket != "" {
		return found.Socket, nil
	}
	if errors.Is(err, errAmbiguous) {
		return "", err
	}
	if _, denied := api.Identify(settings.ServiceSocket); found.found == "" && errors.Is(denied, fs.ErrPermission) {
		return "", errServiceSocketDenied()
	}
	if err == nil {
		return "", fmt.Errorf("the peer at %s has no socket: start it with --socket PATH", found.Via)
	}
	if errors.Is(err, api.ErrNoPeer) && via == "" {
		return "", errors.New("no running peer found on this machine; start one with `hearsay run`, or name its socket with --via")
	}
	return "", err
}

func errServiceSocketDenied() error {
	return fmt.Errorf("this user may not use the service's socket %s: use sudo, or join its group (sudo usermod -aG hearsay $USER) and log in again", settings.ServiceSocket)
}
