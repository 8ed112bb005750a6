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
	// maxLine limits the length of a line in a stream. The largest message needs half of that, with every byte escaped and a
	// base64 copy.
	maxLine = 1 << 20
	// silentFor is how long a stream may go without a keep-alive before the client treats the peer as gone.
	silentFor = 3 * keepAliveEvery
)

var errSilent = fmt.Errorf("the peer has been silent for %v", silentFor)

// Line is one line of a stream. A line with an ID is a message. Any other line is a notice, which sets Position, Missed,
// Gap, Live, State, Incomplete, Warning or End.
type Line struct {
	Message
	// Live says that the current values are complete, and that changes follow.
	Live bool `json:"live,omitempty"`
	// End says that the stream has reached the requested end.
	End bool `json:"end,omitempty"`
	// Incomplete is the reason why a read by time may lack messages: see [node.Subscription.Incomplete]. It is sent with
	// End. The reason "expired" is also sent when the stream begins. Warning then explains the reason and the remedy. A peer
	// before release 0.6.0 sends neither field.
	Incomplete string `json:"incomplete,omitempty"`
	Warning    string `json:"warning,omitempty"`
	// State says that the peer is alone, is catching up, or has caught up again: see [node.Node.WatchState].
	State node.LogState `json:"state,omitempty"`
	// Working says whether a member of a consumer group is now active (true) or on standby (false). It is nil in other
	// lines.
	Working *bool `json:"working,omitempty"`
	// Forgotten is sent together with Live: see [node.Subscription.Forgotten].
	Forgotten string `json:"forgotten,omitempty"`
	// Expires is when the message's time to live ends, or zero. It may have passed while the line waited for its reader.
	Expires time.Time `json:"-"`
}

// Feed is a subscription over HTTP: a stream of messages and notices.
type Feed struct {
	// Start is the position at which the feed begins. It is empty if the position was too long to pass through a proxy.
	Start string
	// Alone says that the peer had no neighbor when it sent the current values. Other peers may have newer values.
	Alone bool

	client  *Client
	stream  string // stream identifies the feed in POST /handled. It is empty if the peer accepts no acknowledgements for it.
	ctx     context.Context
	cancel  context.CancelCauseFunc
	body    io.Closer
	lines   *bufio.Reader
	clock   streamClock
	silence *time.Timer // silence cancels ctx when it fires. It is nil if the peer sends no keep-alives.
}

// Subscribe opens a feed, which ends when ctx does. The feed always includes the peer's own messages, whatever the options
// say. With options.Current, Subscribe waits and fails as [Client.Snapshot] does. If the peer's release lacks one of the
// options, the error wraps [errors.ErrUnsupported].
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
	if options.Current { // A peer sends nothing while it loads its values.
		silence.Stop()
		stop := c.watchLoad(f.ctx, f.cancel)
		defer stop()
	}
	resp, err := c.getWith(f.ctx, "/subscribe", query, http.Header{confirmHeader: {strconv.FormatBool(options.Confirms)}})
	if errors.Is(err, errors.ErrUnsupported) && options.NoTransient { // Such an old peer has no transient messages anyway.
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

// begin makes the feed read from the peer's response.
func (f *Feed) begin(resp *http.Response) {
	f.Start = resp.Header.Get("Last-Event-ID")
	f.Alone = resp.Header.Get(valuesHeader) == valuesAlone
	f.clock = f.client.newStreamClock(time.Now())
	f.body = resp.Body
	f.stream = resp.Header.Get(streamHeader)
	f.lines = bufio.NewReaderSize(resp.Body, maxLine)
}

// Next waits for the next line. It returns the zero Line for a keep-alive.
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

// Ready reports whether a whole line is buffered, so that Next will not block.
func (f *Feed) Ready() bool {
	buffered, _ := f.lines.Peek(f.lines.Buffered())
	return bytes.IndexByte(buffered, '\n') >= 0
}

// Close ends the feed.
func (f *Feed) Close() {
	f.cancel(context.Canceled)
	_ = f.body.Close() // Closing a response body cannot lose data.
}
