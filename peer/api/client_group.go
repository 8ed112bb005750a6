package api

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"hearsay/peer/internal/lag"
	"hearsay/peer/node"
)

// Join is [node.Node.Join] at the peer. The member leaves when the feed is closed, or its context ends, so confirm first: by
// [Feed.Handled], with the count of all messages of the feed that are handled, and without a position. Each such call is also a sign
// of life. A peer of a release before 0.6.0 gives an error that wraps [errors.ErrUnsupported].
func (c *Client) Join(ctx context.Context, options node.GroupOptions) (*Feed, error) {
	if options.Patience != 0 || options.SaveEvery != 0 || options.Temporary {
		return nil, errors.New("a member that joins by the API cannot choose Patience, SaveEvery or Temporary: leave them out, or embed a node")
	}
	query := url.Values{"consumer_group": {options.Name}, "topic": options.Topics, "notices": {"true"}, "keepalive": {"true"}}
	if options.Share {
		query.Set("share", "true")
	}
	if options.History {
		query.Set("history", "true")
	}
	if options.Window != 0 {
		query.Set("window", strconv.Itoa(options.Window))
	}
	if options.Label != "" {
		query.Set("label", options.Label)
	}
	if options.StandBy != 0 {
		query.Set("standby", options.StandBy.String())
	}
	f := c.newFeed(ctx)
	defer f.silence.Stop()
	resp, err := c.getWith(f.ctx, "/subscribe", query, http.Header{})
	if err != nil {
		f.cancel(err)
		return nil, c.needsTopics(err)
	}
	f.begin(resp)
	return f, nil
}

// Attempt is Handled for a member of a consumer group, and then [node.Worker.Attempt] for the next message. The error is a *Refusal
// with status 410 if the member has ended, so that the message belongs to another.
func (f *Feed) Attempt(ctx context.Context, messages uint64) (count int, err error) {
	data, err := f.post(ctx, confirmation{Messages: messages, Attempt: attemptBegin})
	if err != nil {
		return 0, err
	}
	var counted attemptAnswer
	err = json.Unmarshal(data, &counted)
	return counted.Attempt, err
}

// Fail is NoteError for a member of a consumer group, and then [node.Worker.Others]. A peer of release 0.6.0 always answers 0.
func (f *Feed) Fail(ctx context.Context, messages uint64, text string) (others int, err error) {
	data, err := f.post(ctx, confirmation{Messages: messages, Error: lag.NewFailure(text, time.Time{}).Text})
	if err != nil {
		return 0, err
	}
	var counted attemptAnswer
	err = json.Unmarshal(data, &counted)
	return counted.Others, err
}

// Withdraw is [node.Worker.Withdraw] for a member of a consumer group.
func (f *Feed) Withdraw(ctx context.Context) error {
	return f.confirm(ctx, confirmation{Attempt: attemptWithdraw})
}

// newFeed returns a feed whose peer has yet to answer. The caller stops its timer then.
func (c *Client) newFeed(ctx context.Context) *Feed {
	f := &Feed{client: c}
	f.ctx, f.cancel = context.WithCancelCause(ctx)
	f.silence = time.AfterFunc(silentFor, func() { f.cancel(errSilent) })
	return f
}
