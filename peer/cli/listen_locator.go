package cli

import (
	"cmp"
	"errors"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/consumer"
)

// locator finds the peer from which `peer listen` reads, across its restarts.
type locator struct {
	asked target            // as the user named it
	name  string            // of the peer, if a search has found it
	last  consumer.Endpoint // where it was last
}

func (l *locator) Find() (consumer.Endpoint, error) {
	at, err := l.asked.resolve()
	if err == nil {
		return l.connect(at)
	}
	// A peer with the name may yet start beside the others.
	if errors.Is(err, api.ErrNoPeer) || errors.Is(err, errNoAPI) || l.asked.Via != "" {
		err = &consumer.AbsentError{Err: err}
	}
	return consumer.Endpoint{}, err
}

// Relocate looks for a peer that a search had found, since it may be back at another port or socket. It never turns to the
// system service meanwhile, which may be of another mesh.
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

// findSame is Find until that has succeeded, and then Relocate.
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
