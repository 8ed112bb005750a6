// Package hint recognizes input that is valid, but is written for another message bus and does not do here what it does there.
// Each function returns a sentence for the user, or "".
package hint

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
)

var (
	sharedFilter = pattern(`^\$(?:share/[^/]+|queue)/(.+)$`)
	// Both begin with a letter, which leaves out paths, dates and numbers.
	slashedTopic = pattern(`^\pL[\pL\pN_.-]*(/[\pL\pN_.:-]+)+$`)
	dottedTopic  = pattern(`^\pL[\pL\pN_-]*(\.[\pL\pN_-]+)+$`)
	oneLevel     = pattern(`^\pL[\pL\pN_-]*$`)
)

// pattern compiles an expression at its first use. Those with classes of Unicode take 400 KB, and few commands need them.
func pattern(expression string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expression) })
}

// SharedSubscription is for a filter in the form by which MQTT divides messages among readers. The sentence is ASCII.
func SharedSubscription(filter string) string {
	match := sharedFilter().FindStringSubmatch(filter)
	if match == nil {
		return ""
	}
	return fmt.Sprintf("only MQTT has shared subscriptions, so here %+q matches only topics that begin so; to share %+q, join a consumer group", filter, match[1])
}

// TopicAsWord is for the words of a plain message, if the first looks like a topic, as `nats pub` takes it.
func TopicAsWord(words []string) string {
	if len(words) < 2 {
		return ""
	}
	first := words[0]
	twoWords := len(words) == 2
	beforeJSON := strings.HasPrefix(words[1], "{") || strings.HasPrefix(words[1], "[")
	if slashedTopic().MatchString(first) || twoWords && dottedTopic().MatchString(first) || beforeJSON && oneLevel().MatchString(first) {
		return fmt.Sprintf("%q is the first word of the text, and the message has no topic; for a topic, write --topic %s", first, first)
	}
	return ""
}
