package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptrace"
	"slices"
	"sync/atomic"

	"hearsay/peer/node"
)

// ErrNoTopics is what an error wraps if the peer lacks the routes for topics, values and batches.
var ErrNoTopics = errors.New("it is of an earlier release, which has no topics: upgrade it")

// Post publishes a message, with all that the post has but Hidden. An error says so if the message may have been published
// all the same. A peer of a release without transient messages or a time to live refuses such a post. The tracestate and the
// baggage of ctx go with the traceparent.
func (c *Client) Post(ctx context.Context, post node.Post, traceparent string) (Published, error) {
	path := "/messages" // which every release has
	if query := queryOf(&post); len(query) > 0 {
		path = "/publish?" + encodeQuery(query)
	}
	var published Published
	body, header, err := c.post(ctx, path, &post, traceparent, "the message")
	if err != nil && path != "/messages" {
		err = c.needsTopics(err)
	}
	if err != nil {
		return published, err
	}
	if err := json.Unmarshal(body, &published); err != nil {
		return published, err
	}
	published.NotSampled = header.Get(notSampledHeader)
	return published, c.checkKind(&post, published.Transient)
}

// TakesBatches reports whether the peer has said, in its answer to a message, that it takes [Client.PostLines].
func (c *Client) TakesBatches() bool { return c.batches.Load() }

// PostLines publishes each line of the post's text as a message: see [LineText], [MaxBatchBytes] and [MaxBatchLines].
// Also after an error, the batch counts the lines that are known to be published. With ids it names them.
func (c *Client) PostLines(ctx context.Context, post node.Post, ids bool, traceparent string) (Batch, error) {
	query := queryOf(&post)
	if ids {
		query.Set("ids", "true")
	}
	if bytes.HasPrefix(post.Text, byteOrderMark) { // the peer drops one, and this one is text
		post.Text = slices.Concat(byteOrderMark, post.Text)
	}
	var batch Batch
	body, _, err := c.post(ctx, "/publish/lines?"+encodeQuery(query), &post, traceparent, "this line and the following ones")
	if err != nil {
		_ = json.Unmarshal(body, &batch) // without an answer none is known to be
		return batch, c.needsTopics(err)
	}
	if err := json.Unmarshal(body, &batch); err != nil || batch.Count == 0 {
		return batch, err
	}
	return batch, c.checkKind(&post, batch.Transient)
}

// checkKind makes sure that a transient message has not become an event. Every release refuses a parameter that it lacks, but a
// proxy may drop one.
func (c *Client) checkKind(post *node.Post, transient bool) error {
	if post.Transient && !transient {
		return fmt.Errorf("the peer at %s has published an event, and no transient message: check that the query reaches it, and upgrade it", c.where())
	}
	return nil
}

// post sends the post's text. It returns the body of a refusal too.
func (c *Client) post(ctx context.Context, path string, post *node.Post, traceparent, what string) ([]byte, http.Header, error) {
	header := http.Header{"Content-Type": {"text/plain; charset=utf-8"}}
	if post.Key != "" {
		header.Set("Idempotency-Key", post.Key)
	}
	if post.Single {
		header.Set(singleHeader, "true")
	}
	setTraceHeaders(ctx, header, traceparent)
	var sent atomic.Bool // and not answered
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

// needsTopics explains a 404 from a route with topics.
func (c *Client) needsTopics(err error) error {
	if refusal, ok := errors.AsType[*Refusal](err); ok && refusal.Status == http.StatusNotFound {
		return fmt.Errorf("the peer at %s: %w", c.where(), ErrNoTopics)
	}
	return err
}
