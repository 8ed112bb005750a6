package cli

import (
	"fmt"
	"strings"

	"github.com/alecthomas/kong"

	"hearsay/internal/core/wire"
	"hearsay/peer/internal/diag/hint"
	"hearsay/peer/node"
)

// exactTexts holds the values of a repeatable flag, unchanged. Kong's own lists split values at commas and replace invalid
// UTF-8 with U+FFFD. Either would silently change a topic.
type exactTexts []string

// Decode adds one value.
func (t *exactTexts) Decode(ctx *kong.DecodeContext) error {
	token, err := ctx.Scan.PopValue("text")
	if err != nil {
		return err
	}
	*t = append(*t, token.String())
	return nil
}

// checkFilters rejects filters that every peer would reject, before the command looks for a peer.
func checkFilters(filters []string) error {
	if len(filters) > node.MaxFilters {
		return usageError{fmt.Errorf("%d filters, the limit is %d: use wildcards", len(filters), node.MaxFilters)}
	}
	for _, filter := range filters {
		if _, err := wire.ParseFilter(filter); err != nil {
			return usageError{err}
		}
	}
	return nil
}

// hintAtWildcards prints a hint if a filter is valid but probably a mistake. For example, NATS's *
// and > are ordinary characters here.
func hintAtWildcards(filter string, s *streams) {
	if sentence := hint.SharedSubscription(filter); sentence != "" {
		s.sayf("hint: %s", sentence)
	}
	hintAtSpaces(filter, s)
	if hasForeignWildcard(filter) {
		s.sayf("hint: * and > are not wildcards, so %q matches only that exact topic; / separates levels, + is one level and # all the rest, as in 'prices/#'", filter)
	}
}

func hasForeignWildcard(text string) bool {
	return strings.Contains(text, "*") || strings.HasSuffix(text, ">")
}

// hintAtTopic warns about a publish topic that is valid but probably unintended.
func hintAtTopic(topic string, s *streams) {
	hintAtSpaces(topic, s)
	if hasForeignWildcard(topic) {
		s.sayf("hint: * and > are not wildcards, and a message has one topic, so this goes only to the exact topic %q", topic)
	}
}

// hintAtSpaces warns of white space at the ends of a topic or filter, which is hard to see.
func hintAtSpaces(text string, s *streams) {
	if trimmed := strings.TrimSpace(text); trimmed != text {
		s.sayf("hint: %q begins or ends with white space, so it is not the same as %q", text, trimmed)
	}
}

// appendLine appends a message in human-readable form: NAME: TEXT, or NAME [TOPIC KEY=VALUE]: TEXT. A name contains no
// space, so the two forms cannot be confused.
func appendLine(dst []byte, m *node.Message) []byte {
	dst = appendEscaped(dst, []byte(m.Name))
	if m.Topic != "" {
		dst = appendEscaped(append(dst, " ["...), []byte(m.Topic))
		for _, h := range m.Headers {
			if isBookkeeping(h.Key) {
				continue
			}
			dst = appendEscaped(append(dst, ' '), []byte(h.Key+"="+h.Value))
		}
		dst = append(dst, ']')
	}
	dst = appendEscaped(append(dst, ": "...), m.Text)
	return append(dst, '\n')
}
