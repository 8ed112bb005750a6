// Package topic finds the filters that match a topic, in a large set of filters. Its memory use depends on the number of
// filters, not on their depth.
//
// Topics and filters follow MQTT's syntax, which package wire validates: / separates levels, + matches one level, and # matches
// all remaining levels. A [Set] contains the filters of one subscriber. A [Tree] contains the filters of all subscribers.
//
// Both may return false matches, because they ignore the rule that wildcards do not match topics that start with $. A Tree also
// returns a subscriber once for each of its filters. So they only narrow the search, and the caller must confirm each match
// with wire.Filter.
//
// The package is pure. It knows nothing about messages, and the subscriber's type is generic.
package topic
