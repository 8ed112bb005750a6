package target

import (
	"errors"
	"net/netip"
	"os"
	"strconv"
	"strings"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/consumer"
	"hearsay/peer/node"
)

// Locator finds the peer that `peer listen` reads from, and finds it again after that peer has
// restarted.
type Locator struct {
	Asked Peer        // the target that the user specified
	name  string      // the peer's name, if a search found the peer
	last  *api.Client // a client of the peer's last known address
}

func (l *Locator) Find() (*api.Client, error) {
	at, err := l.Asked.resolve()
	if err == nil {
		return l.connect(at)
	}
	// Other peers may be running, but one with the requested name may still start.
	if errors.Is(err, api.ErrNoPeer) || errors.Is(err, errNoAPI) || l.Asked.Via != "" {
		err = &consumer.AbsentError{Err: err}
	}
	return nil, err
}

// Relocate returns the peer's endpoint after a lost connection. If the user gave an address, that
// address is reused. If the peer was found by a local search, Relocate searches again, because it
// may have restarted at another port or socket. It never falls back to another peer, which may
// belong to another mesh.
func (l *Locator) Relocate() (*api.Client, error) {
	if l.name == "" {
		return l.last, nil
	}
	peer, err := api.FindLocal(l.name)
	if err != nil && l.Asked.Via == "" && isNamedByPort(l.name) {
		// A peer that picks any free port gets another default name at each start.
		if only, onlyErr := api.FindLocal(""); onlyErr == nil && isNamedByPort(only.Name) {
			peer, err = only, nil
		}
	}
	if err != nil {
		return nil, err // do not retry the old socket, which may now belong to another peer
	}
	return l.connect(l.Asked.at(peer))
}

// isNamedByPort reports whether name is the default name of a local peer on an unusual port.
func isNamedByPort(name string) bool {
	host, _ := os.Hostname() // The name is empty after an error.
	port, err := strconv.ParseUint(name[strings.LastIndex(name, "-")+1:], 10, 16)
	return err == nil && name == node.NameAt(host, netip.AddrPortFrom(netip.Addr{}, uint16(port)))
}

func (l *Locator) connect(at Peer) (*api.Client, error) {
	client, err := at.connect()
	if err != nil {
		return nil, err
	}
	l.name = at.found
	l.last = client
	return l.last, nil
}

// FindSame calls Find until it has succeeded once, and Relocate after that.
func (l *Locator) FindSame() (*api.Client, error) {
	if l.last == nil {
		return l.Find()
	}
	peer, err := l.Relocate()
	if err != nil {
		return peer, &consumer.AbsentError{Err: err}
	}
	return peer, nil
}
