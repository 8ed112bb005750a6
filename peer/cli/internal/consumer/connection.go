package consumer

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

// The reconnect delay doubles from reconnectFirst to reconnectLongest. Both are short, because an attempt is cheap and a
// restarted peer should not wait long for its reader.
const (
	reconnectFirst   = 50 * time.Millisecond
	reconnectLongest = time.Second
)

// A Locator finds the peer to read from.
type Locator interface {
	// Find looks for the peer for the first time. An [AbsentError] means that the peer may still start.
	Find() (Endpoint, error)
	// Relocate looks for the peer again after it was unreachable. An error means that there is no address to try now.
	Relocate() (Endpoint, error)
}

// An Endpoint is the API of a peer.
type Endpoint struct {
	Client  *api.Client
	Address string // for the log
}

// An AbsentError says that the peer does not run yet.
type AbsentError struct{ Err error }

func (e *AbsentError) Error() string { return e.Err.Error() }
func (e *AbsentError) Unwrap() error { return e.Err }

// connection opens the subscription to the peer, and opens it again after the peer has restarted.
type connection struct {
	locator Locator
	wait    bool               // also wait for a peer that has never responded
	group   *node.GroupOptions // the consumer group that each feed joins; may be nil
	log     *slog.Logger

	// prepare adjusts the options before the first subscription, once a peer is found. The field is
	// set to nil after a successful call.
	prepare func(context.Context, *api.Client, *node.ListenOptions) error

	peer   Endpoint // the peer's last known endpoint; zero until it is found
	opened bool     // the peer has answered before
	down   bool     // the peer is unreachable, and that has been logged

	standBy time.Duration // after the next join, how long this member leaves the work to other members
}

// find looks for the peer for the first time.
func (c *connection) find(ctx context.Context) (err error) {
	for pause := reconnectFirst; ; pause = min(2*pause, reconnectLongest) {
		c.peer, err = c.locator.Find()
		if _, absent := errors.AsType[*AbsentError](err); !absent || !c.wait {
			return err
		}
		c.lost(ctx, err)
		if err := sleep(ctx, pause); err != nil {
			return err
		}
	}
}

// open subscribes at the peer. After an error it retries with backoff if the peer has responded
// before, or if it returns a 5xx status. With --wait it also retries if the peer has never
// responded.
func (c *connection) open(ctx context.Context, options node.ListenOptions) (*api.Feed, error) {
	if c.peer.Client == nil {
		if err := c.find(ctx); err != nil {
			return nil, err
		}
	}
	for pause := reconnectFirst; ; pause = min(2*pause, reconnectLongest) {
		if c.down {
			if err := sleep(ctx, pause); err != nil {
				return nil, err
			}
			peer, err := c.locator.Relocate()
			if err != nil {
				continue
			}
			c.peer = peer
		}
		feed, err := c.subscribe(ctx, &options)
		if err == nil {
			if c.down || !c.opened {
				c.log.Info("listening", "peer", c.peer.Address)
			}
			c.opened = true
			c.down = false
			return feed, nil
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if !c.isTemporary(err) {
			return nil, err
		}
		c.lost(ctx, err)
	}
}

// subscribe opens a feed or joins the consumer group.
func (c *connection) subscribe(ctx context.Context, options *node.ListenOptions) (*api.Feed, error) {
	if c.prepare != nil {
		if err := c.prepare(ctx, c.peer.Client, options); err != nil {
			return nil, err
		}
		c.prepare = nil
	}
	if c.group != nil {
		member := *c.group
		member.StandBy = c.standBy
		// Use StandBy only once. If this join fails, the other members have their turn during the reconnect.
		c.standBy = 0
		return join(ctx, c.peer.Client, &member)
	}
	return c.peer.Client.Subscribe(ctx, *options)
}

// call runs request, and retries it with backoff while the peer is unreachable or returns a 5xx
// status. Use it only after open has succeeded once.
func (c *connection) call(ctx context.Context, request func(*api.Client) error) error {
	err := request(c.peer.Client)
	for pause := reconnectFirst; err != nil && c.isTemporary(err); pause = min(2*pause, reconnectLongest) {
		if pause == reconnectFirst && ctx.Err() == nil {
			c.log.Warn("a request to the peer has failed; trying again until it succeeds", "err", err)
		}
		if err := sleep(ctx, pause); err != nil {
			return err
		}
		if peer, absent := c.locator.Relocate(); absent == nil {
			c.peer = peer
			err = request(peer.Client)
		}
	}
	return err
}

// noAnswer matches the errors with which api.Client reports that a peer is unreachable, has timed
// out or has closed the connection.
type noAnswer interface {
	error
	NoAnswer()
}

// isTemporary reports whether an error is worth another try.
func (c *connection) isTemporary(err error) bool {
	if refusal, ok := errors.AsType[*api.Refusal](err); ok {
		return refusal.Status >= http.StatusInternalServerError
	}
	// Retry a dropped connection if we are waiting for the peer anyway. A starting peer drops its
	// connections once, when it has finished loading its data folder.
	if _, ok := errors.AsType[noAnswer](err); ok && (c.wait || c.down) {
		return true
	}
	return c.opened
}

// lost logs that the peer is unreachable, once per outage.
func (c *connection) lost(ctx context.Context, err error) {
	switch {
	case c.down || ctx.Err() != nil:
	case errors.Is(err, node.ErrIncomplete):
		c.log.Warn("waiting until the peer has all kept values", "err", err)
	case c.wait && !c.opened:
		c.log.Warn("no peer answers yet; waiting for it", "err", err)
	default:
		c.log.Warn("no stream from the peer; trying again until it is back", "err", err)
	}
	c.down = true
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(d):
		return nil
	}
}
