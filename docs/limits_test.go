package docs

import (
	"strconv"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/wire"
	"hearsay/peer/node"
)

// documentedLimit returns the number in a row of the manual's table of limits.
func documentedLimit(t *testing.T, row string) int {
	t.Helper()
	_, rest, found := strings.Cut(read(t, "docs/topics.md"), "\n| "+row+" | ")
	if !found {
		t.Fatalf("docs/topics.md has no row %q", row)
	}
	figure, _, _ := strings.Cut(rest, " ")
	limit, err := strconv.Atoi(strings.ReplaceAll(figure, ",", ""))
	if err != nil {
		t.Fatalf("the row %q does not begin with a number: %v", row, err)
	}
	return limit
}

func TestTheDocumentedSizeLimitsAreExact(t *testing.T) {
	// As the page counts them, the topic takes 2+3 bytes, and the header 1+2*3+2.
	const topic, topicSize, headerSize = "a b", 5, 9
	headers := []wire.Header{{Key: "k", Value: "%\n"}}
	filled := func(post node.Post) func(int) node.Post {
		return func(size int) node.Post {
			post.Text = make([]byte, size-topicSize-headerSize)
			return post
		}
	}
	const together = "topic, headers and payload together"
	const withRoom = together + ", with `--keep` or `--ttl`"
	for _, c := range []struct {
		row    string
		ofSize func(int) node.Post
	}{
		{"topic or filter", func(size int) node.Post {
			return node.Post{Topic: strings.Repeat("t", size)}
		}},
		{"payload of a message without a topic", func(size int) node.Post {
			return node.Post{Text: make([]byte, size)}
		}},
		{"topic and headers together", func(size int) node.Post {
			key := strings.Repeat("k", size-topicSize-2)
			return node.Post{Topic: topic, Headers: []wire.Header{{Key: key}}}
		}},
		{together, filled(node.Post{Topic: topic, Headers: headers})},
		{withRoom, filled(node.Post{Topic: topic, Headers: headers, Keep: true})},
		{withRoom, filled(node.Post{Topic: topic, Headers: headers, TTL: time.Minute})},
	} {
		limit := documentedLimit(t, c.row)
		largest := c.ofSize(limit)
		if err := largest.Check(); err != nil {
			t.Errorf("%s: %d bytes are refused: %v", c.row, limit, err)
		}
		tooLarge := c.ofSize(limit + 1)
		if tooLarge.Check() == nil {
			t.Errorf("%s: the limit is above %d bytes", c.row, limit)
		}
	}
}
