package cli

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

// The pause before each try to reach a peer again doubles from the first to the longest. A try costs next to nothing, and a
// peer that has restarted should not wait long for its reader.
const (
	reconnectFirst   = 50 * time.Millisecond
	reconnectLongest = time.Second
)

// source is the peer from which `peer listen` reads, across its restarts.
type source struct {
	asked  target      // as the user named it
	at     target      // where it was last
	client *api.Client // nil until the peer is found
	wait   bool        // for a peer that has never answered, too
	log    *slog.Logger
	opened bool // it has answered before
	down   bool // the log says that it is out of reach
}

// find looks for the peer for the first time.
func (s *source) find(ctx context.Context) error {
	for pause := reconnectFirst; ; pause = min(2*pause, reconnectLongest) {
		at, err := s.asked.resolve()
		if err == nil {
			s.at = at
			s.client, err = at.connect()
			return err
		}
		// A peer with the name may yet start beside the others.
		absent := errors.Is(err, api.ErrNoPeer) || errors.Is(err, errNoAPI) || s.asked.Via != ""
		if !s.wait || !absent {
			return err
		}
		s.lost(ctx, err)
		if err := sleep(ctx, pause); err != nil {
			return err
		}
	}
}

// open begins a feed. It waits for a peer that has answered before or says that it is busy, and with --wait for any.
func (s *source) open(ctx context.Context, options node.ListenOptions) (*api.Feed, error) {
	if s.client == nil {
		if err := s.find(ctx); err != nil {
			return nil, err
		}
	}
	for pause := reconnectFirst; ; pause = min(2*pause, reconnectLongest) {
		if s.down {
			if err := sleep(ctx, pause); err != nil {
				return nil, err
			}
			if !s.relocate() {
				continue
			}
		}
		feed, err := s.client.Subscribe(ctx, options)
		if err == nil {
			if s.down || !s.opened {
				s.log.Info("listening", "peer", cmp.Or(s.at.Socket, s.at.Via))
			}
			s.opened = true
			s.down = false
			return feed, nil
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if !s.mayPass(err) {
			return nil, err
		}
		s.lost(ctx, err)
	}
}

// mayPass reports whether an error is worth another try.
func (s *source) mayPass(err error) bool {
	if refusal, ok := errors.AsType[*api.Refusal](err); ok {
		return refusal.Status >= http.StatusInternalServerError
	}
	if failed, ok := errors.AsType[*net.OpError](err); ok && s.wait && failed.Op == "dial" {
		return true
	}
	return s.opened && !errors.Is(err, api.ErrNoTopics)
}

// lost says once that the peer is out of reach.
func (s *source) lost(ctx context.Context, err error) {
	switch {
	case s.down || ctx.Err() != nil:
	case s.wait && !s.opened:
		s.log.Warn("no peer answers yet; waiting for it", "err", err)
	default:
		s.log.Warn("no stream from the peer; trying again until it is back", "err", err)
	}
	s.down = true
}

// relocate looks for a peer that a search had found, since it may be back at another port or socket. It never turns to the
// system service meanwhile, which may be of another mesh. It reports whether there is a place to try.
func (s *source) relocate() bool {
	if s.at.found == "" {
		return true
	}
	peer, err := api.FindLocal(s.at.found)
	if err != nil && s.asked.Via == "" {
		peer, err = api.FindLocal("")
	}
	if err != nil {
		return false // another peer may have its socket now
	}
	at := s.asked.at(peer)
	client, err := at.connect()
	if err != nil {
		return false
	}
	s.at = at
	s.client = client
	return true
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
