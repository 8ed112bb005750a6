package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"hearsay/peer/internal/lag"
	"hearsay/peer/node"
)

// Handled is [node.Subscription.Handled], for a feed with Confirms. It may follow Close by a few seconds. At a peer of an earlier
// release it does nothing. For a member of a consumer group, see [Client.Join].
func (f *Feed) Handled(ctx context.Context, messages uint64, position string) error {
	return f.confirm(ctx, confirmation{Messages: messages, Position: position})
}

// NoteError is Handled, and then [node.Subscription.NoteError] for the next message. A peer of release 0.5.0 refuses it.
func (f *Feed) NoteError(ctx context.Context, messages uint64, position, text string) error {
	text = lag.NewFailure(text, time.Time{}).Text // so that the request has room for it
	return f.confirm(ctx, confirmation{Messages: messages, Position: position, Error: text})
}

func (f *Feed) confirm(ctx context.Context, c confirmation) error {
	if f.stream == "" {
		return nil
	}
	_, err := f.post(ctx, c)
	return err
}

func (f *Feed) post(ctx context.Context, c confirmation) (answer []byte, err error) {
	c.Stream = f.stream
	body, _ := json.Marshal(c) // strings and numbers cannot fail
	return f.client.do(ctx, http.MethodPost, "/handled", nil, bytes.NewReader(body))
}

// Readers is [node.Node.Readers] at the peer.
func (c *Client) Readers(ctx context.Context) ([]node.Reader, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*callFor) // the peer may wait for its neighbors' names and values
	defer cancel()
	resp, err := c.get(ctx, "/readers", nil)
	if err != nil {
		return nil, c.needsReaders(err)
	}
	defer func() { _ = resp.Body.Close() }()
	var list readerList
	err = json.NewDecoder(resp.Body).Decode(&list)
	return list.Readers, err
}

// RemoveReader is [node.Node.RemoveReader] at the peer.
func (c *Client) RemoveReader(ctx context.Context, name string) error {
	_, err := c.do(ctx, http.MethodDelete, "/readers?"+encodeQuery(url.Values{"name": {name}}), nil, nil)
	return c.needsReaders(err)
}

func (c *Client) needsReaders(err error) error {
	if refusal, ok := errors.AsType[*Refusal](err); ok && refusal.Status == http.StatusNotFound {
		return fmt.Errorf("the peer at %s is of a release before 0.5.0, and lists no readers: upgrade it (%w)", c.where(), errors.ErrUnsupported)
	}
	return err
}
