package send

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"time"

	"hearsay/internal/core/doctor"
	"hearsay/internal/lazy"
	"hearsay/peer/api"
	"hearsay/peer/cli/internal/alone"
	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/cli/internal/display"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/cli/internal/target"
	"hearsay/peer/cli/internal/textinput"
	"hearsay/peer/cli/internal/traces"
	"hearsay/peer/node"
)

// AskCmd implements `hearsay ask`, which publishes a request and prints the replies.
//
// The flags that define the request cannot be set by environment variables. Otherwise a script that
// `listen --exec` runs would inherit them, and send a request that it did not intend.
type AskCmd struct {
	target.Peer
	Topic   cmdflag.ExactTexts `short:"t" env:"-" help:"The request's topic, such as till/3/drawer." placeholder:"TOPIC"`
	Header  cmdflag.ExactTexts `env:"-" help:"A header of the request. May be repeated." placeholder:"KEY=VALUE"`
	All     bool               `env:"-" help:"Print every answer that arrives within --timeout, and not only the first. Exit 1 if any responder fails."`
	Timeout time.Duration      `env:"-" default:"2s" help:"How long to wait for an answer, at most 30s. After this time the request expires, so no responder begins to handle it. Time in a bridge to another broker, or to 0.12.0 or earlier, does not count. Default: ${default}." placeholder:"DURATION"`
	JSON    bool               `name:"json" help:"Print each answer as a line of JSON."`
	Raw     bool               `env:"-" help:"Print only the answer, byte for byte. If the text is -, also send standard input byte for byte. It cannot be combined with --all."`
	Jaeger  string             `help:"URL of the Jaeger UI, such as http://127.0.0.1:16686. The command then prints a link to the trace on standard error." placeholder:"URL"`
	Text    []string           `arg:"" optional:"" help:"The message's text. Write - to read the text from standard input, without its last newline."`

	bridged bool // an answer has come from another site
}

func (c *AskCmd) Run(s *iostreams.Streams) error {
	post, err := c.request(s)
	if err != nil {
		return exit.UsageError{Err: err}
	}
	client, err := c.Client()
	if err != nil {
		return err
	}
	trace, err := c.ask(client, post, s)
	refusal, refused := errors.AsType[*api.Refusal](err)
	unexplained := refused && refusal.Status == http.StatusGatewayTimeout && !saysWhyAlone(err)
	if err == nil && !c.bridged || unexplained {
		alone.Warn(client, s, "only its own responders can answer, or those beyond a bridge")
	}
	// Print the trace URL to stderr. Standard output must have only the replies, even if a script inherits PEER_JAEGER.
	if c.Jaeger != "" && trace != "" {
		_, _ = fmt.Fprintln(s.Err, traces.URL(c.Jaeger, trace))
	}
	return err
}

func saysWhyAlone(err error) bool { return strings.Contains(err.Error(), doctor.NoLink) }

// ask prints the answers as they come. It returns the request's trace, if the request was published.
func (c *AskCmd) ask(client *api.Client, post node.Post, s *iostreams.Streams) (trace string, err error) {
	options := api.AskOptions{Timeout: c.Timeout, All: c.All, Failures: true, Traceparent: os.Getenv("TRACEPARENT")}
	answers := 0
	for answer, err := range client.Ask(traces.OfCaller(), post, options) {
		if failure, ok := errors.AsType[*node.Failure](err); ok {
			s.Sayf("%v", failure)
			continue
		}
		if failed, ok := errors.AsType[*node.FailureError](err); ok && answers > 0 {
			return trace, fmt.Errorf("%d of %d responders failed; see their logs", len(failed.Failures), len(failed.Failures)+answers)
		}
		if err != nil {
			return cmp.Or(trace, unansweredTrace(err)), err
		}
		answers++
		c.bridged = c.bridged || answer.From.ID != ""
		trace = cmp.Or(trace, answer.TraceID)
		if err := iostreams.WriteLines(s.Out, c.format(&answer)); err != nil {
			return trace, err
		}
	}
	return trace, nil
}

var traceSuffix = lazy.Regexp(`\(trace ([0-9a-f]{32})\)$`)

// unansweredTrace extracts the trace ID from the peer's error for a request that timed out. That
// error ends with "(trace ID)". The result is empty for other errors.
func unansweredTrace(err error) string {
	found := traceSuffix().FindStringSubmatch(err.Error())
	if found == nil {
		return ""
	}
	return found[1]
}

func (c *AskCmd) request(s *iostreams.Streams) (post node.Post, err error) {
	switch {
	case len(c.Topic) == 0 && len(c.Text) > 0 && !strings.ContainsAny(c.Text[0], " \t\n") && c.Text[0] != "-":
		return post, fmt.Errorf("a request needs a topic, and %.64q counts as its text: if that is the topic, write --topic before it", c.Text[0])
	case len(c.Topic) == 0:
		return post, errors.New("a request needs a topic: add --topic")
	case len(c.Topic) > 1:
		return post, errors.New("a request has one topic: give --topic once")
	case c.Raw && c.JSON:
		return post, errors.New("--raw and --json (PEER_JSON) are two forms of output: choose one")
	case c.Raw && c.All:
		return post, errors.New("--raw prints one answer, and --all several: use --all --json")
	}
	if err := cmdflag.CheckTimeout(c.Timeout); err != nil {
		return post, err
	}
	cmdflag.HintAtTopic(c.Topic[0], s)
	message := Cmd{Topic: c.Topic, Header: c.Header, Text: c.Text}
	if post, err = message.post(); err == nil && message.readsInput() {
		post.Text, err = textinput.ReadMessage(s.In, c.Raw)
	}
	if err != nil {
		return post, err
	}
	return post, post.CheckRequest()
}

// format returns the text to print for a reply. Most commands end their output with a newline, which is not printed twice.
func (c *AskCmd) format(answer *api.Message) []byte {
	switch {
	case c.Raw:
		return answer.Payload()
	case c.JSON:
		var line bytes.Buffer
		display.FormatJSON(&line, answer)
		return line.Bytes()
	}
	text := bytes.TrimSuffix(bytes.TrimSuffix(answer.Payload(), []byte("\n")), []byte("\r"))
	return display.AppendLine(nil, &node.Message{Name: cmp.Or(answer.From.Name, answer.Name), Text: text})
}
