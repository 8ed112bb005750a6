package api

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptrace"
	"slices"
	"sync/atomic"

	"hearsay/peer/node"
)

// Post publishes post as one message. It refuses Replaces, Async and Bulk, which need an embedded
// node, with an error that wraps [node.ErrBadPost]. If the message may have been published despite
// an error, the error says so.
//
// The message's parent is the span in ctx, unless traceparent names another in W3C format. The
// tracestate and the baggage come from ctx.
func (c *Client) Post(ctx context.Context, post node.Post, traceparent string) (Published, error) {
	if err := checkPost(&post); err != nil {
		return Published{}, err
	}
	query := queryOf(&post)
	path := "/messages"
	if len(query) > 0 {
		path = "/publish?" + encodeQuery(query)
	}
	var published Published
	body, header, err := c.post(ctx, path, &post, traceparent, "the message")
	if err != nil {
		return published, err
	}
	if err := json.Unmarshal(body, &published); err != nil {
		return published, err
	}
	published.NotSampled = header.Get(notSampledHeader)
	return published, c.checkKind(&post, published.Transient)
}

// TakesBatches reports whether the peer supports [Client.PostLines]. The peer advertises that in
// its response to a publish request, so the result is false until the client has published a
// message.
func (c *Client) TakesBatches() bool { return c.batches.Load() }

// PostLines publishes each line of post.Text as a message: see [LineText], [MaxBatchBytes] and [MaxBatchLines]. Even after
// an error, the returned Batch counts the lines that are known to be published. If ids is true, it also lists their IDs.
// It refuses what [Client.Post] refuses, and also Key and Single.
func (c *Client) PostLines(ctx context.Context, post node.Post, ids bool, traceparent string) (Batch, error) {
	if err := checkBatch(&post); err != nil {
		return Batch{}, err
	}
	query := queryOf(&post)
	if ids {
		query.Set("ids", "true")
	}
	// The peer strips one leading byte order mark. This text starts with one that belongs to the
	// payload, so add a second.
	if bytes.HasPrefix(post.Text, byteOrderMark) {
		post.Text = slices.Concat(byteOrderMark, post.Text)
	}
	var batch Batch
	body, _, err := c.post(ctx, "/publish/lines?"+encodeQuery(query), &post, traceparent, "this line and the following ones")
	if err != nil {
		_ = json.Unmarshal(body, &batch) // Without a response, no line is known to be published.
		return batch, err
	}
	if err := json.Unmarshal(body, &batch); err != nil || batch.Count == 0 {
		return batch, err
	}
	return batch, c.checkKind(&post, batch.Transient)
}

// checkKind returns an error if post asked for a transient message, but the peer's response says
// that it published an ordinary, stored one. That can happen if a proxy drops the query parameter
// "transient".
func (c *Client) checkKind(post *node.Post, transient bool) error {
	if post.Transient && !transient {
		return fmt.Errorf("the peer at %s has published an event, and no transient message: check that the query reaches it", c.where())
	}
	return nil
}

// post sends post.Text to path. It returns the response body even if the peer rejects the request.
func (c *Client) post(ctx context.Context, path string, post *node.Post, traceparent, what string) ([]byte, http.Header, error) {
	header := http.Header{"Content-Type": {"text/plain; charset=utf-8"}}
	if post.Key != "" {
		header.Set("Idempotency-Key", post.Key)
	}
	if post.Single {
		header.Set(singleHeader, "true")
	}
	ctx = withParent(ctx, traceparent)
	var sent atomic.Bool // sent is true while the request is sent but unanswered.
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		WroteHeaders:         func() { sent.Store(true) },
		GotFirstResponseByte: func() { sent.Store(false) },
	})
	ctx, stop := c.whilePeerAnswers(ctx)
	defer stop()
	patient := http.Client{Transport: c.http.Transport, Timeout: postFor}
	body, answered, err := c.doBy(ctx, &patient, http.MethodPost, path, header, bytes.NewReader(post.Text))
	if err != nil && sent.Load() {
		err = fmt.Errorf("%w; %s may still arrive", err, what)
	}
	return body, answered, err
}
