package cli

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

// errCounted ends a reader that has had its --count.
var errCounted = errors.New("all messages were read")

// reader is the work of `peer listen`. It takes lines from one feed after another, and moves its position behind each line
// that it has dealt with.
type reader struct {
	source  *source
	options node.ListenOptions // of the next feed
	left    int                // messages until the end; negative without --count
	log     *slog.Logger

	command *command // runs for each message; nil prints them
	out     io.Writer
	asJSON  bool
	lines   bytes.Buffer // not yet printed

	file   *resumeFile
	saved  string // the position in the file
	values *valuesSeen
}

// Position is behind all messages that were handled, and those in lines.
func (r *reader) Position() string { return r.options.Position }

// run returns nil after the last message of --count.
func (r *reader) run(ctx context.Context) error {
	for {
		r.options.Current = r.values.pending
		feed, err := r.source.open(ctx, r.options)
		if err != nil {
			return err
		}
		err = r.follow(ctx, feed)
		feed.Close()
		if errors.Is(err, errCounted) {
			return r.flush()
		}
		if err == nil {
			err = r.flush()
		}
		if err != nil {
			return err
		}
	}
}

// follow reads a feed. It returns nil if another one must follow.
func (r *reader) follow(ctx context.Context, feed *api.Feed) error {
	r.moveTo(feed.Start)
	for ctx.Err() == nil {
		if !feed.Ready() || r.lines.Len() >= linesAtOnce {
			if err := r.flush(); err != nil {
				return err
			}
		}
		// The notice that follows the last value is read too, so that the next run does not ask for the values.
		if r.left == 0 && !feed.Ready() {
			return errCounted
		}
		line, err := feed.Next()
		switch {
		case r.left == 0 && (err != nil || !line.Live):
			return errCounted
		case err != nil:
			r.source.lost(ctx, err)
			return nil
		case line.ID != "":
			err = r.take(ctx, &line.Message)
		case line.Live:
			if err = r.flush(); err == nil {
				err = r.values.complete()
			}
		case line.Missed > 0 || line.Gap:
			r.warnOfLoss(&line.Message)
			if r.values.current && !r.options.Current { // changes may be among what is lost
				if err := r.flush(); err != nil {
					return err
				}
				return r.values.wantAgain()
			}
		default:
			r.moveTo(line.Position)
		}
		if err != nil {
			return err
		}
	}
	return ctx.Err()
}

func (r *reader) moveTo(position string) {
	if position != "" {
		r.options.Position = position
	}
}

func (r *reader) warnOfLoss(notice *api.Message) {
	if notice.Missed > 0 {
		r.log.Warn("messages were gone before they could be read, and may be of any topic; see the peer's --retain and --retain-bytes", "missed", notice.Missed)
	}
	if notice.Gap {
		r.log.Warn("gap: messages may be missing, and their number is unknown; the peer's log says why")
	}
}

// take deals with a message.
func (r *reader) take(ctx context.Context, m *api.Message) error {
	if r.values.has(m) {
		r.moveTo(m.Position)
		return nil
	}
	switch {
	case r.command != nil:
		if err := r.flush(); err != nil {
			return err
		}
		if err := r.command.runUntilDone(ctx, m); err != nil {
			return err
		}
	case r.asJSON:
		_ = api.NewEncoder(&r.lines).Encode(m) // into a buffer
	default:
		shown := node.Message{Name: m.Name, Topic: m.Topic, Headers: m.AllHeaders(), Text: m.Payload()}
		r.lines.Write(appendLine(r.lines.AvailableBuffer(), &shown))
	}
	r.moveTo(m.Position)
	r.values.add(m)
	if r.left > 0 {
		r.left--
	}
	if r.command != nil {
		return r.flush()
	}
	return nil
}

// flush prints the lines, and saves the position behind them.
func (r *reader) flush() error {
	if r.lines.Len() > 0 || r.saved != r.Position() {
		if err := r.file.print(r.out, r.lines.Bytes(), r); err != nil {
			return err
		}
		r.lines.Reset()
		r.saved = r.Position()
	}
	return r.values.save()
}
