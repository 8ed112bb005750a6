package doctor

import (
	"context"
	"encoding/json"
	"errors"
	"path/filepath"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/target"
)

// keyedPeer returns a running peer whose key the doctor needs and was not given. Without that key, the doctor and every
// peer of the mesh would take each other for strangers. running is the status of the peer that `hearsay status` finds, if any.
func (c *Cmd) keyedPeer(ctx context.Context, running runningStatus) (peer runningStatus, found bool) {
	if c.KeyFile != nil {
		return peer, false
	}
	candidates := []runningStatus{running}
	if running.Name == "" && c.Socket == "" {
		candidates = severalPeers(ctx)
	}
	for _, candidate := range candidates {
		switch {
		case c.Name != "" && c.Name != candidate.Name: // The flags are those of another peer.
		case len(candidate.Keys) == 0: // The doctor can check this one.
			return peer, false
		case !found:
			peer, found = candidate, true
		}
	}
	return peer, found
}

// severalPeers returns the status of this user's peers that have a default socket, if more than one peer runs here.
func severalPeers(ctx context.Context) (peers []runningStatus) {
	if _, err := (target.Peer{}).Client(); err == nil || errors.Is(err, api.ErrNoPeer) {
		return nil
	}
	dir, err := api.NoteDir()
	if err != nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, statusFor)
	defer cancel()
	sockets, _ := filepath.Glob(filepath.Join(dir, "peer*.sock")) // A folder whose name is a bad pattern has no matches.
	for _, socket := range sockets {
		var status runningStatus
		if answer, err := api.NewSocketClient(socket).Status(ctx); err == nil && json.Unmarshal(answer, &status) == nil {
			peers = append(peers, status)
		}
	}
	return peers
}
