package api

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"hearsay/internal/core/read/lag"
	"hearsay/peer/node"
)

// Join joins a consumer group through the peer, like [node.Node.Join]. The member leaves the group when the feed is closed
// or ctx ends, so acknowledge messages before that.
//
// To acknowledge, call [Feed.Handled] with the total number of the feed's messages handled so far, and an empty position.
// Each such call also counts as a heartbeat.
func (c *Client) Join(ctx context.Context, options node.GroupOptions) (*Feed, error) {
	if err := checkMember(&options); err != nil {
		return nil, err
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
	resp, err := c.getWith(f.ctx, "/subscribe", query, http.Header{binaryHeader: {onlyBase64}})
	if err != nil {
		f.cancel(err)
		return nil, err
	}
	f.begin(resp)
	return f, nil
}

// checkMember refuses the options that the API cannot carry.
func checkMember(options *node.GroupOptions) error {
	if options.Patience != 0 || options.SaveEvery != 0 || options.Temporary {
		return errors.New("a member that joins by the API cannot choose Patience, SaveEvery or Temporary: leave them out, or embed a node")
	}
	return nil
}

// Attempt is for members of a consumer group. It acknowledges messages like [Feed.Handled]. It then
// records that the member starts to process the next message, and returns how many attempts all
// members have made at that message. See [node.Worker.Attempt].
//
// If the membership has ended, the message belongs to another member, and the error is a *Refusal
// with status 410. After an error, the caller of a feed that reconnects counts the message without
// processing it, because it is delivered again.
func (f *Feed) Attempt(ctx context.Context, messages uint64) (count int, err error) {
	data, err := f.post(ctx, confirmation{Messages: messages, Attempt: attemptBegin})
	if err != nil {
		return 0, err
	}
	var counted attemptAnswer
	err = json.Unmarshal(data, &counted)
	return counted.Attempt, err
}

// Fail reports that a member of a consumer group has failed to process a message, like
// [Feed.NoteError]. It returns how many other members could take that message over, like
// [node.Worker.Others].
func (f *Feed) Fail(ctx context.Context, messages uint64, text string) (others int, err error) {
	data, err := f.post(ctx, confirmation{Messages: messages, Error: lag.NewFailure(text, time.Time{}).Text})
	if err != nil || data == nil {
		return 0, err
	}
	var counted attemptAnswer
	err = json.Unmarshal(data, &counted)
	return counted.Others, err
}

// Withdraw undoes the last call of [Feed.Attempt], so that the attempt does not count against the
// message. See [node.Worker.Withdraw].
func (f *Feed) Withdraw(ctx context.Context) error {
	return f.confirm(ctx, confirmation{Attempt: attemptWithdraw})
}

// newFeed returns a feed whose context is canceled after silentFor, unless the timer f.silence is
// stopped. The caller must stop that timer once the peer has responded.
func (c *Client) newFeed(ctx context.Context) *Feed {
	f := &Feed{client: c}
	f.ctx, f.cancel = context.WithCancelCause(ctx)
	f.silence = time.AfterFunc(silentFor, func() { f.cancel(errSilent) })
	return f
}
