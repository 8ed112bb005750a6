package node

import (
	"context"
	"fmt"
	"time"

	"hearsay/internal/readers"
	"hearsay/peer/wire"
)

// Feed is a subscription for a program that passes messages on to a client of its own. Its filters can change, and its position
// moves only when a message is confirmed. It includes what this node publishes, and without filters it gets nothing.
//
// One goroutine at a time may call Next. Any may call the other methods.
type Feed struct {
	sub *Subscription
}

// FeedOptions say where a Feed begins. The zero value is now, without filters.
type FeedOptions struct {
	// Topics are its first filters. Each costs memory, and their number has no limit.
	Topics []string
	// Resumable has it keep a position. Its reader must then confirm each message.
	Resumable bool
	// Position is where an earlier feed ended, at any node of the mesh. It implies Resumable.
	Position string
	// Gap is for a reader that has lost its position. It is told of a gap.
	Gap bool
}

// Feed begins a feed. The error says what is wrong with the options. Close the feed when done with it.
func (n *Node) Feed(options FeedOptions) (*Feed, error) {
	filters, err := parseManyFilters(options.Topics)
	if err != nil {
		return nil, err
	}
	wanted := readers.Options{Feed: true, Filters: filters, Own: true, Resumable: options.Resumable, Gap: options.Gap}
	if options.Position != "" {
		if wanted.From, err = n.reading.parsePosition(options.Position); err != nil {
			return nil, err
		}
	}
	return &Feed{n.reading.begin(wanted, nil)}, nil
}

func parseManyFilters(texts []string) (filters []wire.Filter, err error) {
	filters = make([]wire.Filter, len(texts))
	for i, text := range texts {
		if filters[i], err = wire.ParseFilter(text); err != nil {
			return nil, err
		}
	}
	return filters, nil
}

// Next is [Subscription.Next], but also returns messages that have expired meanwhile: see [Node.TimeLeft].
func (f *Feed) Next(ctx context.Context) ([]Message, error) {
	batch, err := f.sub.take(ctx)
	f.sub.give(len(batch))
	return batch, err
}

// Confirm moves the position behind a message of Next. Confirm them in their order. Transient ones may be left out.
func (f *Feed) Confirm(m *Message) {
	if !f.sub.reader.Located() {
		return
	}
	f.sub.mu.Lock()
	defer f.sub.mu.Unlock()
	f.sub.reader.Confirm(m)
}

// Position is behind the last confirmed message, and empty unless the feed is resumable. With atEnd, no message that the node has
// lies beyond it.
func (f *Feed) Position() (position string, atEnd bool) {
	shell := f.sub.reading.shell
	_ = shell.Call(context.Background(), func(time.Time) { atEnd = f.catchUp() }) // after Close, it stays where it is
	f.sub.mu.Lock()
	defer f.sub.mu.Unlock()
	return f.sub.reader.Position(shell.Now()), atEnd
}

// catchUp reports whether the reader is done with all that the node has, and then moves the position over what did not match.
func (f *Feed) catchUp() bool {
	s := f.sub
	s.reading.fill(s)
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.reader.Settle() && s.reader.AtEnd()
}

// Add adds filters, and returns the kept values that match any of them, in no stated order. Nothing is missed between those and
// the messages that follow. It waits as [Node.Snapshot] does.
//
// A feed that lags may also get earlier messages for the new filters, now or when it is resumed. Then ends has the number of each
// publisher's last earlier message. Otherwise it is nil.
func (f *Feed) Add(ctx context.Context, filters ...string) (values []Message, ends map[wire.Origin]uint64, err error) {
	parsed, err := parseManyFilters(filters)
	if err != nil {
		return nil, nil, err
	}
	r := f.sub.reading
	err = r.withAllValues(ctx, func(time.Time) {
		r.sender.Publish()
		if !f.catchUp() {
			ends = r.shell.Mesh.Log().Ends()
		}
		f.sub.reader.Refilter(parsed, nil)
		values = r.shell.Mesh.Log().ValuesOfMany(parsed)
	})
	return values, ends, err
}

// Remove removes filters. Messages that the feed has taken from the log for them still come.
func (f *Feed) Remove(ctx context.Context, filters ...string) error {
	parsed, err := parseManyFilters(filters)
	if err != nil {
		return err
	}
	return f.sub.reading.shell.Call(ctx, func(time.Time) { f.sub.reader.Refilter(nil, parsed) })
}

// Lost returns [Subscription.Missed] and [Subscription.Gaps].
func (f *Feed) Lost() (missed, gaps uint64) { return f.sub.Missed(), f.sub.Gaps() }

// Close ends the feed.
func (f *Feed) Close() { f.sub.Close() }

// Earlier returns the last messages that the publisher of m sent before it, and whose topics match the filter: so many at most, in
// order, and only those that this node still keeps. It is for a payload that was sent in parts.
func (n *Node) Earlier(ctx context.Context, m *Message, filter string, most int) (list []Message, err error) {
	parsed, err := wire.ParseFilter(filter)
	if err != nil {
		return nil, fmt.Errorf("earlier messages: %w", err)
	}
	err = n.shell.Call(ctx, func(time.Time) { list = n.shell.Mesh.Log().Earlier(m, parsed, most) })
	if err == nil && n.Saves() && len(list) < most {
		return n.folder.AddEarlier(ctx, list, m, parsed, most)
	}
	return list, err
}
