package scenario

import (
	"fmt"
	"strings"

	"go.yaml.in/yaml/v3"

	"hearsay/internal/core/wire"
	"hearsay/internal/quantity"
	"hearsay/lab/internal/fleet"
)

// readHeaders reads `{unit: EUR}`. Headers keep their order, and a key may repeat.
func (r *reader) readHeaders(n *yaml.Node) (list []wire.Header) {
	r.pairs(n, "headers", "{unit: EUR}", func(key string, value *yaml.Node) {
		h := wire.Header{Key: key}
		r.value(value, "the header "+quantity.Quote(key, 40), &h.Value)
		list = append(list, h)
	})
	return list
}

// pairs calls read for each entry of a YAML mapping with arbitrary keys, such as message headers. what and example
// appear in the error message if n is not a mapping.
func (r *reader) pairs(n *yaml.Node, what, example string, read func(key string, value *yaml.Node)) {
	if n.Kind != yaml.MappingNode {
		r.fail(n.Line, what+" is not written as NAME: VALUE", "write %s: %s", what, example)
		return
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		if r.alias(key) || r.alias(value) {
			continue
		}
		if cutByComma(n, i) {
			r.failWithoutValue(key)
			continue
		}
		var name string
		r.value(key, "a name in "+what, &name)
		read(name, value)
	}
}

// post returns the message that this step publishes for a text.
func (s *sendStep) post(text string) fleet.Post {
	return fleet.Post{Topic: s.topic, Headers: s.headers, Keep: s.keep, Text: []byte(text), Transient: s.transient, TTL: s.ttl}
}

// checkPost reports an error for a message that every peer would reject.
func (s *sendStep) checkPost(r *reader, line int) {
	if s.topic == "" && (s.keep || len(s.headers) > 0) {
		r.fail(line, "headers and keep need a topic", "add topic: prices/eu")
		return
	}
	if s.topic == "" && s.ttl > 0 {
		r.fail(line, "ttl needs a topic", "add topic: sensors/hall")
		return
	}
	post := s.post(s.words(1, 1))
	if err := post.Check(); err != nil {
		what, remedy, has := strings.Cut(err.Error(), ": ")
		if !has {
			remedy = "see the limits in docs/topics.md"
		}
		r.fail(line, quantity.Plain(what), "%s", quantity.Plain(remedy))
	}
}

// destination describes the topic of the step's messages, as a suffix for their text. It is empty without a topic.
func (s *sendStep) destination() string {
	switch {
	case s.topic == "":
		return ""
	case s.keep:
		return fmt.Sprintf(" kept on %q", s.topic)
	}
	return fmt.Sprintf(" on %q", s.topic)
}

// canPost returns an error, as FILE:LINE: cause, if the fleet cannot run the scenario's sends with a topic or check its
// values.
func (s *Scenario) canPost(f fleet.Fleet) error {
	_, posts := f.(fleet.Poster)
	_, keeps := f.(fleet.Keeper)
	for _, st := range s.Steps {
		send, is := st.action.(*sendStep)
		if is && send.transient && (!posts || fleet.Foreign(f)) {
			return fleet.Cannot("%s:%d: these peers do not support transient messages; remove transient", s.File, st.Line)
		}
		if is && send.topic != "" && (!posts || fleet.Foreign(f)) {
			return fleet.Cannot("%s:%d: these peers do not support topics; remove topic, headers and keep", s.File, st.Line)
		}
	}
	if line := s.valuesLine(); line > 0 && (!keeps || fleet.Foreign(f)) {
		return fleet.Cannot("%s:%d: these peers cannot be asked for kept values; remove the expectation", s.File, line)
	}
	return nil
}
