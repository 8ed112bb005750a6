package api

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"time"

	"hearsay/peer/node"
)

const (
	// maxLine bounds a line of a stream. The longest message, with every byte escaped and also in base64, has half of it.
	maxLine = 1 << 20
	// silentFor is how long a stream may lack its keep-alive, before the peer counts as gone.
	silentFor = 3 * keepAliveEvery
)

var errSilent = fmt.Errorf("the peer has been silent for %v", silentFor)

// Line is a line of a stream: a message, or if it has no ID a notice with Position, Missed, Gap, Live, State, Incomplete, Warning or End.
type Line struct {
	Message
	// Live says that the current values are complete, and that changes follow.
	Live bool `json:"live,omitempty"`
	// End says that the stream has come to the end that was asked for.
	End bool `json:"end,omitempty"`
	// Incomplete is the cause for which a read by time may lack messages: see [node.Subscription.Incomplete]. It comes with End, and
	// for expired also when the stream begins. Warning then has it in words, with the remedy. A peer before release 0.6.0 sends neither.
	Incomplete string `json:"incomplete,omitempty"`
	Warning    string `json:"warning,omitempty"`
	// State says that the peer is alone, is catching up, or has caught up again: see [node.Node.WatchState].
	State node.LogState `json:"state,omitempty"`
	// Working says whether a member of a consumer group has work from now on, or stands by. It is nil in other lines.
	Working *bool `json:"working,omitempty"`
	// Forgotten comes with Live: see [node.Subscription.Forgotten].
	Forgotten string `json:"forgotten,omitempty"`
	// Expires is when the message's time to live ends, or zero. It may have passed while the line waited for its reader.
	Expires time.Time `json:"-"`
}

// Feed is a stream with notices.
type Feed struct {
	// Start is the position at which it begins. It is empty if a proxy has left that out.
	Start string
	// Alone says that the current values are those of a peer without a neighbor. Other peers may have newer ones.
	Alone bool

	client  *Client
	stream  string // its name for Handled; empty if the peer takes no such word
	ctx     context.Context
	cancel  context.CancelCauseFunc
	body    io.Closer
	lines   *bufio.Reader
	clock   streamClock
	silence *time.Timer // ends ctx; nil if the peer sends no keep-alive
}

// Subscribe begins a feed, which ends with the context. It has the peer's own messages, whatever the options say.
// With Current it waits and fails as [Client.Snapshot] does. A peer of a release without one of the options gives an error that
// wraps [errors.ErrUnsupported].
func (c *Client) Subscribe(ctx context.Context, options node.ListenOptions) (*Feed, error) {
	query := url.Values{"topic": options.Topics, "notices": {"true"}, "keepalive": {"true"}}
	if options.Position != "" || options.Gap {
		query.Set("after", options.Position)
	}
	history := options.History && options.Position == ""
	if history {
		query.Set("history", "true")
	}
	if options.Current {
		query.Set("current", "true")
	}
	if options.Current && options.Deletions {
		query.Set("deletions", "true")
	}
	if options.Current && options.CatchUp {
		query.Set("catchup", "true")
	}
	if options.NoTransient {
		query.Set("transient", "false")
	}
	setWindow(query, &options)
	if options.Name != "" {
		query.Set("name", options.Name)
	}
	f := c.newFeed(ctx)
	silence := f.silence
	defer silence.Stop()
	if options.Current { // a peer that loads its values sends nothing yet
		silence.Stop()
		stop := c.watchLoad(f.ctx, f.cancel)
		defer stop()
	}
	resp, err := c.getWith(f.ctx, "/subscribe", query, http.Header{confirmHeader: {strconv.FormatBool(options.Confirms)}})
	if errors.Is(err, errors.ErrUnsupported) && options.NoTransient { // such a peer has no transient messages to leave out
		query.Del("transient")
		resp, err = c.get(f.ctx, "/subscribe", query)
	}
	err = c.needsTopics(err)
	if errors.Is(err, ErrNoTopics) && len(options.Topics) == 0 && !options.Current && !history && !slices.ContainsFunc([]string{"since", "until", "name"}, query.Has) {
		f.silence = nil
		resp, err = c.get(f.ctx, "/messages", query)
	}
	if err != nil {
		f.cancel(err)
		return nil, err
	}
	f.begin(resp)
	return f, nil
}

// begin has the feed read the peer's answer.
func (f *Feed) begin(resp *http.Response) {
	f.Start = resp.Header.Get("Last-Event-ID")
	f.Alone = resp.Header.Get(valuesHeader) == valuesAlone
	f.clock = f.client.newStreamClock(time.Now())
	f.body = resp.Body
	f.stream = resp.Header.Get(streamHeader)
	f.lines = bufio.NewReaderSize(resp.Body, maxLine)
}

// Next waits for the next line. That of a keep-alive is the zero Line.
func (f *Feed) Next() (line Line, err error) {
	if f.silence != nil && !f.Ready() {
		f.silence.Reset(silentFor)
		defer f.silence.Stop()
	}
	data, err := f.lines.ReadSlice('\n')
	switch {
	case err != nil && f.ctx.Err() != nil:
		return line, context.Cause(f.ctx)
	case errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF):
		return line, errors.New("the peer has ended the stream")
	case err != nil || len(data) == 1:
		return line, err
	}
	err = json.Unmarshal(data, &line)
	if line.TTLMS > 0 {
		f.clock.date(&line, time.Now())
	}
	return line, err
}

// Ready reports whether Next has a line at hand.
func (f *Feed) Ready() bool {
	buffered, _ := f.lines.Peek(f.lines.Buffered())
	return bytes.IndexByte(buffered, '\n') >= 0
}

// Close ends the feed.
func (f *Feed) Close() {
	f.cancel(context.Canceled)
	_ = f.body.Close() // nothing was written
}
