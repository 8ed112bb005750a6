// Package topic finds the filters that match a topic among many. Its memory depends on their number, and not on their depth.
//
// Topics and filters are those of MQTT, which package wire checks: levels that / divides, + for one level, and # for all that
// remain. A [Set] is the filters of one subscriber, and a [Tree] those of all.
//
// Both may name more than match: they do not know that wildcards pass over topics that begin with $, and a Tree names a
// subscriber once for each of its filters. So they narrow the search, and wire.Filter has the last word.
//
// The package is pure. It knows nothing of messages, and is generic in the subscriber.
package topic
