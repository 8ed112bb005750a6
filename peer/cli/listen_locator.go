package cli

import (
	"cmp"
	"errors"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/consumer"
)

// locator finds the peer from which `peer listen` reads, across its restarts.
type locator struct {
	asked target            // the target that the user specified
	name  string            // the peer's name, if a search found the peer
	last  consumer.Endpoint // the peer's last known endpoint
}

func (l *locator) Find() (consumer.Endpoint, error) {
	at, err := l.asked.resolve()
	if err == nil {
		return l.connect(at)
	}
	// Other peers may be running, but one with the requested name may still start.
	if errors.Is(err, api.ErrNoPeer) || errors.Is(err, errNoAPI) || l.asked.Via != "" {
		err = &consumer.AbsentError{Err: err}
	}
	return consumer.Endpoint{}, err
}

// Relocate searches again for a peer that a search found earlier, because the peer may restart at another port or socket. It
// never falls back to the system service, which may belong to another mesh.
func (l *locator) Relocate() (consumer.Endpoint, error) {
	if l.name == "" {
		return l.last, nil
	}
	peer, err := api.FindLocal(l.name)
	if err != nil && l.asked.Via == "" {
		peer, err = api.FindLocal("")
	}
	if err != nil {
		return consumer.Endpoint{}, err // another peer may have its socket now
	}
	return l.connect(l.asked.at(peer))
}

func (l *locator) connect(at target) (consumer.Endpoint, error) {
	client, err := at.connect()
	if err != nil {
		return consumer.Endpoint{}, err
	}
	l.name = at.found
	l.last = consumer.Endpoint{Client: client, Address: cmp.Or(at.Socket, at.Via)}
	return l.last, nil
}

// findSame calls Find until it has succeeded once, and Relocate after that.
func (l *locator) findSame() (consumer.Endpoint, error) {
	if l.last.Client == nil {
		return l.Find()
	}
	peer, err := l.Relocate()
	if err != nil {
		return peer, &consumer.AbsentError{Err: err}
	}
	return peer, nil
}
