package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"iter"
	"net/http"
	"net/url"
)

// Announce registers name as present, so that every peer lists it until ctx ends. It returns once
// the name is registered. When the registration ends, the channel receives one error: either ctx
// has ended, or the peer has gone away.
func (c *Client) Announce(ctx context.Context, name string, data []byte) (ended <-chan error, err error) {
	l, err := c.open(ctx, http.MethodPost, "/presence", url.Values{"name": {name}}, data, "")
	if err != nil {
		return nil, err
	}
	why := make(chan error, 1)
	go func() {
		defer l.close()
		for {
			if _, err := readLine[Token](l); err != nil {
				why <- c.streamEnded(err)
				return
			}
		}
	}()
	return why, nil
}

func (c *Client) streamEnded(err error) error {
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return fmt.Errorf("the peer at %s has ended the stream", c.where())
	}
	return err
}

func presenceQuery(filter string) url.Values {
	if filter == "" {
		return url.Values{}
	}
	return url.Values{"name": {filter}}
}

// Tokens returns the names that running programs currently announce (see [Client.Announce]) and
// that match filter, in sorted order. The empty filter matches all names. A non-empty warning says
// why the list may be misleading.
func (c *Client) Tokens(ctx context.Context, filter string) (tokens []Token, warning string, err error) {
	l, err := c.open(ctx, http.MethodGet, "/presence", presenceQuery(filter), nil, "")
	if err != nil {
		return nil, "", err
	}
	defer l.close()
	tokens, err = readLine[[]Token](l)
	return tokens, l.header.Get(warningHeader), err
}

// Presence watches the announced names that match filter. It yields one event for each name that is
// present now, then EventLive, and then an event whenever a name appears or disappears. The
// iteration always ends with an error: either ctx has ended, or the peer has gone away.
func (c *Client) Presence(ctx context.Context, filter string) iter.Seq2[PresenceEvent, error] {
	query := presenceQuery(filter)
	query.Set("watch", "true")
	query.Set("keepalive", "true")
	return func(yield func(PresenceEvent, error) bool) {
		l, err := c.open(ctx, http.MethodGet, "/presence", query, nil, "")
		if err != nil {
			yield(PresenceEvent{}, err)
			return
		}
		defer l.close()
		for ctx.Err() == nil {
			event, err := readLine[PresenceEvent](l)
			if !yield(event, c.streamEnded(err)) || err != nil {
				return
			}
		}
		yield(PresenceEvent{}, context.Cause(ctx))
	}
}
