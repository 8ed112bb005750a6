package cmdflag

import (
	"fmt"
	"strings"

	"github.com/alecthomas/kong"

	"hearsay/internal/core/wire"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/internal/diag/hint"
	"hearsay/peer/node"
)

// ExactTexts holds the values of a repeatable flag, unchanged. Kong's own lists split values at commas and replace invalid
// UTF-8 with U+FFFD. Either would silently change a topic.
type ExactTexts []string

// Decode adds one value.
func (t *ExactTexts) Decode(ctx *kong.DecodeContext) error {
	token, err := ctx.Scan.PopValue("text")
	if err != nil {
		return err
	}
	*t = append(*t, token.String())
	return nil
}

// CheckFilters rejects filters that every peer would reject, before the command looks for a peer.
func CheckFilters(filters []string) error {
	if len(filters) > node.MaxFilters {
		return exit.UsageError{Err: fmt.Errorf("%d filters, the limit is %d: use wildcards", len(filters), node.MaxFilters)}
	}
	for _, filter := range filters {
		if _, err := wire.ParseFilter(filter); err != nil {
			return exit.UsageError{Err: err}
		}
	}
	return nil
}

// HintAtWildcards prints a hint if a filter is valid but probably a mistake. For example, NATS's *
// and > are ordinary characters here.
func HintAtWildcards(filter string, s *iostreams.Streams) {
	if sentence := hint.SharedSubscription(filter); sentence != "" {
		s.Sayf("hint: %s", sentence)
	}
	hintAtSpaces(filter, s)
	if hasForeignWildcard(filter) {
		s.Sayf("hint: * and > are not wildcards, so %q matches only that exact topic; / separates levels, + is one level and # all the rest, as in 'prices/#'", filter)
	}
}

func hasForeignWildcard(text string) bool {
	return strings.Contains(text, "*") || strings.HasSuffix(text, ">")
}

// HintAtTopic warns about a publish topic that is valid but probably unintended.
func HintAtTopic(topic string, s *iostreams.Streams) {
	hintAtSpaces(topic, s)
	if hasForeignWildcard(topic) {
		s.Sayf("hint: * and > are not wildcards, and a message has one topic, so this goes only to the exact topic %q", topic)
	}
}

// hintAtSpaces warns of white space at the ends of a topic or filter, which is hard to see.
func hintAtSpaces(text string, s *iostreams.Streams) {
	if trimmed := strings.TrimSpace(text); trimmed != text {
		s.Sayf("hint: %q begins or ends with white space, so it is not the same as %q", text, trimmed)
	}
}
