package scenario

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"go.yaml.in/yaml/v3"

	"hearsay/internal/quantity"
	"hearsay/lab/internal/kit/framelog"
)

// maxCaption is the longest caption, in characters, that fits above the diagram of the mesh on the web page.
const maxCaption = 200

// captionStep shows a text on the web page that explains the steps after it. It does not affect the peers, and takes no
// time.
type captionStep struct {
	text   string
	frames []string // the kinds of protocol frames that the caption talks about
}

func readCaption(r *reader, n *yaml.Node, kind string) action {
	s := &captionStep{}
	before := len(r.errs)
	if n.Kind == yaml.MappingNode {
		r.mapping(n, kind, fields{"text": &s.text, "frames": func(n *yaml.Node) { s.readFrames(r, n) }})
	} else {
		r.value(n, kind, &s.text)
	}
	s.text = quantity.Plain(strings.Join(strings.Fields(s.text), " "))
	length := utf8.RuneCountInString(s.text)
	switch {
	case length == 0 && len(r.errs) == before:
		r.fail(n.Line, "the caption has no text", "write caption: TEXT, or caption: {text: TEXT, frames: [messages]}")
	case length > maxCaption:
		r.fail(n.Line, fmt.Sprintf("the caption has %d characters", length), "shorten it to %d, or split it and put a sleep between the parts", maxCaption)
	}
	return s
}

// readFrames reads one kind of frames, or a list of them.
func (s *captionStep) readFrames(r *reader, n *yaml.Node) {
	names := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode {
		names = n.Content
	}
	for _, name := range names {
		if name.Kind != yaml.ScalarNode || !slices.Contains(framelog.Kinds, name.Value) {
			r.fail(name.Line, fmt.Sprintf("%q is not a kind of frame", name.Value), "there are %s", strings.Join(framelog.Kinds, ", "))
		}
		s.frames = append(s.frames, name.Value)
	}
}

func (s *captionStep) String() string { return s.text }
func (s *captionStep) check(*checker) {}

func (s *captionStep) do(_ context.Context, r *run) error {
	if r.cfg.Caption == nil {
		r.say("# %s", s.text)
		return nil
	}
	r.cfg.Caption(s.text, slices.Clone(s.frames))
	return nil
}
