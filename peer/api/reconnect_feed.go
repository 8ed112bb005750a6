package api

import (
	"context"
	"errors"
	"net/http"
	"sync"

	"hearsay/peer/node"
)

// Subscribe is like [Client.Subscribe], but the feed resumes after each outage, behind the last line
// that [Feed.Next] has returned. With options.Current, it then gets the current values again, and
// the deletions of values.
func (r *Reconnector) Subscribe(ctx context.Context, options node.ListenOptions) (*Feed, error) {
	return r.begin(ctx, &resuming{options: options})
}

// Join is like [Client.Join], but the member joins again after each outage, and after it has lost
// its place. The messages that it had not acknowledged are then delivered again, to any member.
func (r *Reconnector) Join(ctx context.Context, options node.GroupOptions) (*Feed, error) {
	if err := checkMember(&options); err != nil {
		return nil, err
	}
	return r.begin(ctx, &resuming{group: &options})
}

func (r *Reconnector) begin(ctx context.Context, s *resuming) (*Feed, error) {
	s.reconnector = r
	s.ctx, s.cancel = context.WithCancel(ctx)
	feed, err := s.connect()
	if err != nil {
		s.cancel()
		return nil, err
	}
	return &Feed{Start: feed.Start, Alone: feed.Alone, resuming: s}, nil
}

// resuming is the state of a feed that reconnects. It opens a plain feed for each connection.
type resuming struct {
	reconnector *Reconnector
	ctx         context.Context
	cancel      context.CancelFunc
	group       *node.GroupOptions // nil unless the feed is that of a group's member

	// Only the goroutine that calls Next accesses these fields.
	options  node.ListenOptions // the options for the next connection
	returned uint64             // the number of messages that Next has returned
	broken   bool               // Next has reported the end of the connection
	ended    bool               // Next has returned the line with End

	mu           sync.Mutex // guards the fields below; the goroutine that calls Next reads feed without it
	feed         *Feed      // the current connection, or the last one during an outage
	before       uint64     // how many of the returned messages came from earlier connections
	acknowledged uint64     // the highest count that has reached the peer, or that no longer can
}

// connect opens the next connection.
func (s *resuming) connect() (*Feed, error) {
	feed, err := s.reconnector.open(s.ctx, func(peer *Client) (*Feed, error) {
		if s.group == nil {
			return peer.Subscribe(s.ctx, s.options)
		}
		options := *s.group
		s.group.StandBy = 0 // If this join fails, the other members have their turn during the outage.
		return peer.Join(s.ctx, options)
	})
	if err != nil {
		return nil, err
	}
	s.moveTo(feed.Start)
	if s.options.Position == "" && !s.options.History && s.options.Since.IsZero() {
		s.options.Gap = true // Until a line has a position, a new connection would skip the outage.
	}
	s.broken = false
	s.mu.Lock()
	defer s.mu.Unlock()
	s.feed = feed
	s.before = s.returned
	s.acknowledged = s.returned
	return feed, nil
}

func (s *resuming) moveTo(position string) {
	if position != "" {
		s.options.Position = position
		s.options.Gap = false // The connection that gave the position has reported the gap.
	}
}

func (s *resuming) next() (Line, error) {
	if s.broken {
		feed, err := s.connect()
		if err != nil {
			return Line{}, err
		}
		return Line{Message: Message{Position: feed.Start}, Resumed: true}, nil
	}
	line, err := s.feed.Next()
	if err != nil && s.ctx.Err() == nil && !s.ended {
		s.feed.Close()
		s.broken = true
		s.reconnector.noteOutage(err)
		return Line{Outage: err}, nil
	}
	if err == nil {
		s.note(&line)
	}
	return line, err
}

// note prepares the next connection to continue behind line.
func (s *resuming) note(line *Line) {
	if line.ID != "" {
		s.returned++
	}
	s.moveTo(line.Position)
	s.ended = s.ended || line.End
	// A position is not enough for a copy of the values, because the values that the peer has copied
	// from a neighbor do not appear in its log. So each connection repeats the current ones.
	s.options.Deletions = s.options.Deletions || line.Kept
	s.options.CatchUp = s.options.CatchUp || line.Live
}

func (s *resuming) ready() bool { return !s.broken && s.feed.Ready() }

func (s *resuming) close() {
	s.cancel()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.feed.Close()
}

// errEarlierConnection refuses a report about a message whose connection has ended.
var errEarlierConnection = &Refusal{Status: http.StatusGone, text: "the message came before an outage, so it is delivered again"}

// post sends c over the current connection. c.Messages counts the messages of all connections.
func (s *resuming) post(ctx context.Context, c confirmation) (answer []byte, err error) {
	s.mu.Lock()
	feed := s.feed
	total := c.Messages
	isEarlier := total < s.before
	isNews := total > s.acknowledged || c.Attempt == attemptBegin
	c.Messages -= min(total, s.before)
	s.mu.Unlock()
	if isEarlier && s.group != nil && (c.Attempt == attemptBegin || c.Error != "") {
		return nil, s.excuse(ctx, &c, errEarlierConnection) // The peer would blame another message.
	}
	answer, err = feed.post(ctx, c)
	if err == nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.acknowledged = max(s.acknowledged, total)
		return answer, nil
	}
	refusal, refused := errors.AsType[*Refusal](err)
	isGone := refused && refusal.Status == http.StatusGone
	if !isGone && !s.reconnector.isTemporary(err) || errors.Is(ctx.Err(), context.Canceled) {
		return nil, err
	}
	// The peer would wait for this acknowledgement before it sends more, so join again. A plain
	// subscription keeps its connection, whose buffered messages may have left the log.
	if s.group != nil && (isGone || isNews) && feed.ctx.Err() == nil {
		s.reconnector.noteOutage(err)
		feed.cancel(err)
	}
	return nil, s.excuse(ctx, &c, err)
}

// excuse returns what the caller is told if an outage has kept c from the peer.
func (s *resuming) excuse(ctx context.Context, c *confirmation, err error) error {
	if s.reconnector.StrictAcks || c.Attempt == attemptBegin || ctx.Err() != nil {
		return err
	}
	return nil
}
