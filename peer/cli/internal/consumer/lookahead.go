package consumer

import (
	"context"
	"slices"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

const (
	// maxLookahead is how many lines one request for values covers. Later lines get the next request.
	maxLookahead = 256
	// maxTopicBytes limits the topics of one request, so that a proxy accepts its URL even if every byte is escaped.
	maxTopicBytes = 2 << 10
	// valuesFreshFor is how long the answer to such a request is used. After a wait for its output,
	// the reader asks again, because the values may have been replaced meanwhile.
	valuesFreshFor = 100 * time.Millisecond
)

// lookahead lets --latest check many printed values with one request. It reads the lines that the
// feed has already buffered, and never waits for one.
type lookahead struct {
	feed  *api.Feed
	lines []feedLine // read from the feed, and not yet handled

	current currentValues
	fetched time.Time // when current was requested
	covered int       // how many lines current is valid for, from the one that is being handled
}

// next moves on to the next line, and returns it if it was read early.
func (a *lookahead) next() (line feedLine, ok bool) {
	a.covered = max(0, a.covered-1)
	if len(a.lines) == 0 {
		return feedLine{}, false
	}
	line = a.lines[0]
	a.lines = a.lines[1:]
	return line, true
}

// isReplaced is like the function isReplaced, for the line that is being handled.
func (a *lookahead) isReplaced(ctx context.Context, conn *api.Reconnector, m *api.Message) (replaced bool, err error) {
	if !m.Kept {
		return false, nil
	}
	if a.covered == 0 || time.Since(a.fetched) > valuesFreshFor {
		topics := a.cover(m.Topic)
		a.fetched = time.Now()
		if a.current, err = fetchValues(ctx, conn, topics); err != nil {
			return false, err
		}
	}
	return a.current.replace(ctx, conn, m), nil
}

// cover returns the topics for one request: the given one, and those of the values that follow it.
func (a *lookahead) cover(first string) []string {
	topics := []string{first}
	size := len(first)
	for a.covered = 1; a.covered < maxLookahead && a.has(a.covered); a.covered++ {
		line := &a.lines[a.covered-1]
		if !line.Kept || slices.Contains(topics, line.Topic) {
			continue
		}
		size += len(line.Topic)
		if len(topics) == node.MaxFilters || size > maxTopicBytes {
			break
		}
		topics = append(topics, line.Topic)
	}
	return topics
}

// has reports whether count lines have been read early. It reads one more if that needs no wait.
func (a *lookahead) has(count int) bool {
	if len(a.lines) < count && a.feed.Ready() {
		line, err := a.feed.Next()
		a.lines = append(a.lines, feedLine{line, err})
	}
	return len(a.lines) >= count
}
