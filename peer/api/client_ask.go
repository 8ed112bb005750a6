package api

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"iter"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"hearsay/peer/internal/format/correlation"
	"hearsay/peer/internal/format/tracing"
	"hearsay/peer/node"
)

// lineReader reads a stream of JSON lines. It cancels the request if the peer sends nothing, not even a keep-alive, for
// silentFor.
type lineReader struct {
	header  http.Header
	body    io.Closer
	lines   *bufio.Reader
	ctx     context.Context
	cancel  context.CancelCauseFunc
	silence *time.Timer
}

// open sends a request whose response may be slow, or may stream forever.
func (c *Client) open(ctx context.Context, method, path string, query url.Values, body []byte, traceparent string) (*lineReader, error) {
	l := new(lineReader)
	l.ctx, l.cancel = context.WithCancelCause(ctx)
	l.silence = time.AfterFunc(silentFor, func() { l.cancel(errSilent) })
	defer l.silence.Stop()
	resp, err := c.begin(l.ctx, method, path+"?"+encodeQuery(query), body, traceparent)
	if err != nil {
		l.cancel(err)
		return nil, err
	}
	l.header = resp.Header
	l.body = resp.Body
	l.lines = bufio.NewReader(resp.Body)
	return l, nil
}

func (c *Client) begin(ctx context.Context, method, target string, body []byte, traceparent string) (*http.Response, error) {
	req, err := c.newRequest(withParent(ctx, traceparent), method, target, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	endless := http.Client{Transport: c.http.Transport}
	resp, err := endless.Do(req)
	if err != nil {
		return nil, c.unanswered(err)
	}
	if resp.StatusCode == http.StatusOK {
		return resp, nil
	}
	defer func() { _ = resp.Body.Close() }()
	data, _ := io.ReadAll(io.LimitReader(resp.Body, maxAnswer))
	return nil, c.refusal(resp, data)
}

// readLine decodes the next non-empty line. The error is io.EOF if the peer has ended the stream normally.
func readLine[T streamed | askLine | node.MemberList | []Token](l *lineReader) (line T, err error) {
	defer l.silence.Stop()
	for {
		l.silence.Reset(silentFor)
		data, err := l.lines.ReadBytes('\n')
		if err != nil {
			return line, cmp.Or(context.Cause(l.ctx), err)
		}
		if len(data) > 1 {
			err = json.Unmarshal(data, &line)
			return line, err
		}
	}
}

func (l *lineReader) close() {
	l.cancel(context.Canceled)
	_ = l.body.Close() // Closing a response body cannot lose data.
}

// AskOptions configure [Client.Ask].
type AskOptions struct {
	// Timeout is the request's time to live, and how long Ask waits for replies. Zero means node.DefaultAskFor.
	Timeout time.Duration
	// All makes Ask collect replies until the timeout, instead of stopping at the first.
	All bool
	// Failures makes Ask yield each failure as soon as a responder reports it, as an error of the type *node.Failure. Such an
	// error does not end the iteration.
	Failures bool
	// Traceparent is the parent of the request in place of the span in the context, if it is valid.
	Traceparent string
}

// Ask publishes a request with the topic, headers and text of post, and yields the replies. The request is sent when the
// iteration begins. Ask yields at least one reply or an error, and an error ends the iteration. If no reply arrives in time,
// the error is a *Refusal with status 504. Ask refuses the other fields of post, except Transient.
//
// If responders have failed, the error wraps a *node.FailureError. Without All, it comes as soon as a consumer group has failed.
// With All, it comes after the timeout, even if other responders have replied.
func (c *Client) Ask(ctx context.Context, post node.Post, options AskOptions) iter.Seq2[Message, error] {
	query := queryOf(&node.Post{Topic: post.Topic, Headers: post.Headers})
	query.Set("timeout", cmp.Or(options.Timeout, node.DefaultAskFor).String())
	query.Set("all", strconv.FormatBool(options.All))
	return func(yield func(Message, error) bool) {
		if err := checkRequest(&post); err != nil {
			yield(Message{}, err)
			return
		}
		l, err := c.openAsk(ctx, query, post.Text, options.Traceparent)
		if err != nil {
			yield(Message{}, err)
			return
		}
		defer l.close()
		for answered := false; ; {
			line, err := readLine[askLine](l)
			switch {
			case errors.Is(err, io.EOF):
				return
			case err != nil || line.Error != "":
				yield(Message{}, cmp.Or(err, c.askError(&line.askReport, answered)))
				return
			case line.Failure != nil:
				if options.Failures && !yield(Message{}, line.Failure) {
					return
				}
			default:
				answered = true
				if !yield(line.Message, nil) {
					return
				}
			}
		}
	}
}

// askLine is a line of the response to POST /ask: either a reply or a report.
type askLine struct {
	Message
	askReport
}

// openAsk publishes a request, and asks for the responders' failures if the peer can report them.
func (c *Client) openAsk(ctx context.Context, query url.Values, text []byte, traceparent string) (*lineReader, error) {
	withFailures := maps.Clone(query)
	withFailures.Set("failures", "true")
	l, err := c.open(ctx, http.MethodPost, "/ask", withFailures, text, traceparent)
	if errors.Is(err, errors.ErrUnsupported) { // The peer has published nothing.
		return c.open(ctx, http.MethodPost, "/ask", query, text, traceparent)
	}
	return l, err
}

// askError converts the last line of a request that has failed.
func (c *Client) askError(last *askReport, answered bool) error {
	var failed error
	if len(last.Failures) > 0 {
		failed = &node.FailureError{Failures: last.Failures}
	}
	if answered && failed != nil {
		return failed
	}
	return &Refusal{Status: last.Status, text: fmt.Sprintf("the peer at %s: %s", c.where(), last.Error), cause: failed}
}

// Reply answers request with the headers and the text of post. traceparent is the parent span of the reply. If it is empty,
// the parent is the span in ctx if that is in the request's trace, and otherwise the request.
func (c *Client) Reply(ctx context.Context, request *Message, post node.Post, traceparent string) (Published, error) {
	if err := checkReply(&post); err != nil {
		return Published{}, err
	}
	post.Topic = node.ReplyTopic(request.AllHeaders())
	if post.Topic == "" {
		return Published{}, node.ErrNoRequest
	}
	post.Transient = true
	post.Headers = correlation.Answer(request.AllHeaders(), post.Headers)
	if traceparent == "" && !inSameTrace(ctx, request.Traceparent) {
		traceparent = request.Traceparent
	}
	if tracing.StateOf(ctx) == (tracing.State{}) {
		ctx = tracing.ContinueText(ctx, traceparent, tracing.StateIn(request.AllHeaders()))
	}
	return c.Post(ctx, post, traceparent)
}

// Members returns the peers that answer within timeout. A zero timeout means node.DefaultMembersFor.
func (c *Client) Members(ctx context.Context, timeout time.Duration) (node.MemberList, error) {
	l, err := c.open(ctx, http.MethodGet, "/members", url.Values{"timeout": {cmp.Or(timeout, node.DefaultMembersFor).String()}}, nil, "")
	if err != nil {
		return node.MemberList{}, err
	}
	defer l.close()
	return readLine[node.MemberList](l)
}
