// Package topic finds the subscribers of a topic among many, in a time that depends on the topic and not on their number.
//
// Topics and filters are those of MQTT, which package wire checks: levels that / divides, + for one level, and # for all that
// remain. A [Tree] has one node for each level of a filter, and a subscriber hangs at the node where its filter ends. To match a
// topic, it follows the level's name and + at each step, and collects the subscribers of # on the way.
//
// A Tree may name more subscribers than match: it does not know that wildcards pass over topics that begin with $, and it names a
// subscriber once for each of its filters. So it narrows the search, and wire.Filter has the last word.
//
// The package is pure. It knows nothing of messages, and is generic in the subscriber.
package topic
