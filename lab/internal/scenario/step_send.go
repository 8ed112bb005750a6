package scenario

import (
	"context"
	"fmt"
	"strings"
	"time"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"hearsay/internal/core/wire"
	"hearsay/internal/quantity"
	"hearsay/lab/internal/fleet"
)

// What a send says if the file does not tell: a short line, often enough to show each moment of a fault.
const (
	sendRate = 20
	sendSize = 100
)

// leastSize is the room that a message's number and its publisher's name take.
const leastSize = 32

// sendStep has peers speak, one after the other, until they are stopped.
type sendStep struct {
	from  peers
	rate  quantity.Rate // of all of them together
	size  quantity.Bytes
	text  string
	count int // 0: until stopped

	topic   string // empty for plain messages
	headers []wire.Header
	keep    bool
	deletes bool // it keeps an empty text

	transient bool
	ttl       time.Duration // 0 is none
}

func readSend(r *reader, n *yaml.Node, kind string) action {
	s := &sendStep{from: "all", rate: sendRate, size: sendSize}
	if null(n) {
		return s
	}
	had := r.mapping(n, kind, fields{
		"from": &s.from, "rate": &s.rate, "size": &s.size, "text": &s.text, "count": whole{&s.count, 1, maxMessages},
		"topic": &s.topic, "headers": func(n *yaml.Node) { s.headers = r.readHeaders(n) }, "keep": &s.keep,
		"transient": &s.transient, "ttl": &s.ttl,
	})
	s.deletes = s.keep && had["text"] && s.text == ""
	hasText := s.text != "" || s.deletes
	if hasText && !had["rate"] && s.count == 0 {
		s.count = 1 // a text is said once, unless the file says how often
	}
	switch {
	case had["size"] && hasText:
		r.fail(n.Line, "send has both a size and a text", "remove one of them")
	case s.text == "" && (s.size < leastSize || s.size > wire.MaxBody):
		r.fail(n.Line, fmt.Sprintf("size is %v", s.size), "a message has from %dB, so that its number fits in, to %v", leastSize, quantity.Bytes(wire.MaxBody))
	case len(s.text) > wire.MaxBody-leastSize || !utf8.ValidString(s.text):
		r.fail(n.Line, fmt.Sprintf("the text has %d bytes", len(s.text)), "it has up to %d, in UTF-8", wire.MaxBody-leastSize)
	default:
		s.checkPost(r, n.Line)
	}
	return s
}

func (s *sendStep) String() string {
	what := s.size.String()
	if s.text != "" || s.deletes {
		what = fmt.Sprintf("%.20q", s.text)
	}
	return s.describe(what + s.destination() + s.kind())
}

func (s *sendStep) describe(what string) string {
	switch s.count {
	case 0:
	case 1:
		return fmt.Sprintf("send %s from %s", what, s.from)
	default:
		what += fmt.Sprintf(" %d times", s.count)
	}
	return fmt.Sprintf("send %s, %v from %s", what, s.rate, s.from)
}

func (s *sendStep) takes(n int) time.Duration {
	return time.Duration(min(float64(n)*s.rate.Gap().Seconds(), 2*maxFor.Seconds()) * float64(time.Second))
}

func (s *sendStep) check(c *checker) {
	c.exist(string(s.from))
	if s.takes(s.count) > maxFor {
		c.fail(fmt.Sprintf("%d messages at %v take longer than %v", s.count, s.rate, maxFor), "send fewer, or more often")
	}
	c.sent, c.sending = true, true
	if s.keep {
		c.kept = append(c.kept, s.topic)
	}
}

func (s *sendStep) do(_ context.Context, r *run) error {
	var from []int // nil: all that live
	if s.from != "all" {
		var err error
		if from, err = fleet.Select("", r.fleet.Peers(), string(s.from), r.rng); err != nil {
			return err
		}
	}
	r.speak(s, from)
	return nil
}

type stopSendStep struct{}

func readStop(r *reader, n *yaml.Node, kind string) action {
	switch {
	case n.Value == "send":
		return stopSendStep{}
	case null(n) || strings.HasPrefix(n.Value, "send"):
		r.fail(n.Line, "stop does not say what", "write stop: send, or which peers: stop: [1, 2]")
		return faultOf(fleet.Order{Fault: kind})
	}
	return ofPeers("")(r, n, kind)
}

func (stopSendStep) String() string                       { return "stop sending" }
func (stopSendStep) do(ctx context.Context, r *run) error { return r.hush(ctx) }

func (stopSendStep) check(c *checker) {
	if !c.sending {
		c.fail("nothing is being sent here", "put a send before it, or remove it")
	}
	c.sending = false
}
