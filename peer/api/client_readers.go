package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"

	"hearsay/peer/node"
)

// Handled is [node.Subscription.Handled], for a feed with Confirms. It may follow Close by a few seconds. At a peer of an earlier
// release it does nothing.
func (f *Feed) Handled(ctx context.Context, messages uint64, position string) error {
	if f.stream == "" {
		return nil
	}
	body, _ := json.Marshal(confirmation{f.stream, messages, position}) // strings and numbers cannot fail
	_, err := f.client.do(ctx, http.MethodPost, "/handled", nil, bytes.NewReader(body))
	return err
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
