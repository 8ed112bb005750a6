// Package send implements the commands that publish messages: send, ask and delete.
package send

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kong"

	"hearsay/internal/core/wire"
	"hearsay/internal/tracelabel"
	"hearsay/peer/api"
	"hearsay/peer/cli/internal/alone"
	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/cli/internal/target"
	"hearsay/peer/cli/internal/textinput"
	"hearsay/peer/cli/internal/traces"
	"hearsay/peer/internal/diag/hint"
	"hearsay/peer/internal/format/sendoption"
	"hearsay/peer/node"
)

// Cmd implements `hearsay send`, which publishes a message.
//
// The flags that define the message cannot be set by environment variables. Otherwise a script that
// `listen --exec` runs would inherit them, and send a message that it did not intend.
type Cmd struct {
	target.Peer
	Topic  cmdflag.ExactTexts `short:"t" env:"-" help:"The message's topic, such as prices/eu." placeholder:"TOPIC"`
	Header cmdflag.ExactTexts `env:"-" help:"A header of the message; needs --topic, and may be repeated." placeholder:"KEY=VALUE"`
	Keep   bool               `env:"-" help:"Make the text the topic's current value. An empty text is refused: use the delete command."`
	Jaeger string             `help:"URL of the Jaeger UI, such as http://127.0.0.1:16686. The command then prints a link to the trace." placeholder:"URL"`
	Title  bool               `env:"-" help:"Put the text's first words into the title of its trace, if the peer runs with PEER_TRACE_PAYLOADS. It is for messages that you send by hand."`
	JSON   bool               `name:"json" help:"Print each answer as JSON."`
	ID     string             `name:"id" help:"An idempotency key that no other message ever has, such as a UUID. If you send the message again with it, the peer publishes it only once, and the command reports the repeat. It cannot be combined with --once or --lines." placeholder:"ID"`
	Lines  bool               `help:"Send each line of standard input as a message."`
	Raw    bool               `help:"Send standard input as one message, byte for byte."`
	Import bool               `env:"-" help:"Read JSON lines from standard input, and send each as a message. A line can have its own topic, headers, keep and idempotency_key. The output of get --json and listen --json is valid input."`
	Once   bool               `help:"Send without a peer on this machine: join the mesh, hand the text to another peer, and leave."`
	Data   string             `hidden:"" env:"-" help:"Refused: a sender has no data folder."`
	Text   []string           `arg:"" optional:"" help:"The message's text. Write - to read the text from standard input, without its last newline."`

	Transient bool           `env:"-" help:"Send a transient message: it is not stored on disk, and does not push ordinary messages out of the log. A disconnected reader misses it."`
	TTL       *time.Duration `env:"-" name:"ttl" help:"Time to live, such as 30s. After that time the message is no longer delivered, and a kept value is deleted. The message must have a topic." placeholder:"DURATION"`
	Copies    cmdflag.Copies `env:"-" help:"When to acknowledge the message. 0: once the peer has it in memory. 1: once it is on the peer's disk, or without --data at a neighbor, for which it waits at most 3s. 2 or 3: once that many peers have it, on disk if the peer has --data. Default: the peer's --copies." placeholder:"N"`

	joining
}

// A sender publishes messages, through a running peer or through a node of its own.
type sender struct {
	one func(node.Post) (api.Published, error)
	// batch publishes each line of the post's text as a message. It is nil if the sender has no
	// batches.
	batch func(node.Post) (api.Batch, error)
	// imports publishes one message for each JSON line, and leaves the parsing to the peer. It is
	// nil if the sender has no such route.
	imports func(lines []byte, options api.ImportOptions) (api.Imported, error)
	leave   func() error // called after the last message
}

func (c *Cmd) Run(k *kong.Context, s *iostreams.Streams) error {
	if err := c.CheckFlags(s); err != nil {
		return exit.UsageError{Err: err}
	}
	isTimeout := func(step *kong.Path) bool { return step.Flag != nil && step.Flag.Name == "timeout" }
	if !c.Once && slices.ContainsFunc(k.Path, isTimeout) {
		s.Sayf("warning: --timeout has no effect without --once")
	}
	post, err := c.post()
	if err != nil {
		return exit.UsageError{Err: err}
	}
	send, err := c.open(s)
	if err != nil {
		return err
	}
	// Buffer the output, which says that the message was sent. With --once, that is certain only
	// after send.leave has succeeded.
	var result bytes.Buffer
	switch {
	case c.Import:
		err = c.sendImport(s, send, &result)
	case c.Lines:
		err = c.sendLines(s, send, post, &result)
	default:
		err = c.sendText(s, send, post, &result)
	}
	if unconfirmed := send.leave(); unconfirmed != nil {
		return errors.Join(err, unconfirmed)
	}
	_, unwritten := result.WriteTo(s.Out)
	return errors.Join(err, unwritten)
}

func (c *Cmd) CheckFlags(s *iostreams.Streams) error {
	if c.ID != "" && c.ID == os.Getenv(cmdflag.EnvOf("id")) {
		s.Sayf("%s is set, and counts as --id: a text that was sent with it before is not published again; unset it if it is meant for another program", cmdflag.EnvOf("id"))
	}
	if c.Keep && len(c.Text) > 1 && (c.Text[0] == "true" || c.Text[0] == "false") {
		s.Sayf("warning: %q is the first word of the text, since --keep takes no value after a space", c.Text[0])
	}
	if sentence := hint.TopicAsWord(c.Text); sentence != "" && len(c.Topic) == 0 {
		s.Sayf("hint: %s", sentence)
	}
	for _, topic := range c.Topic {
		cmdflag.HintAtTopic(topic, s)
	}
	switch {
	case c.Import && (c.Lines || c.Raw || c.ID != "" || len(c.Text) > 0 && !c.readsInput()):
		return errors.New("--import reads standard input, as in --import < FILE: give no text, and no --lines, --raw or --id")
	case c.Import && (c.Keep || len(c.Topic) > 0 || len(c.Header) > 0):
		return errors.New("with --import each line has its own topic, headers and keep: leave --topic, --header and --keep out")
	case c.Raw && (c.Lines || !c.readsInput()):
		return errors.New("--raw sends standard input as one message: give no text, and no --lines")
	case !c.Import && c.Lines == (len(c.Text) > 0 || c.Raw):
		return errors.New("send: give a text, or - to read it from standard input, or --lines to send each line as a message")
	case c.Title && (c.Lines || c.Import):
		return errors.New("--title is for one text, since each title is one more operation in Jaeger: not for --lines or --import")
	case c.ID != "" && (c.Once || c.Lines):
		return errors.New("--id is for one text, and for a running peer, which remembers it: not for --once or --lines")
	case strings.ContainsFunc(c.ID, isUnsendable):
		return fmt.Errorf("--id %q has a control character, as a line of a file with CRLF does: take it out", c.ID)
	case c.Data != "":
		return errSendData
	case c.Once && c.Via != "" && c.Via == os.Getenv(cmdflag.EnvOf("via")):
		return fmt.Errorf("%s is set, and names a running peer as --via does, but --once needs none: unset it, or leave --once out", cmdflag.EnvOf("via"))
	case c.Once && c.Via != "":
		return errors.New("--via names a running peer, and --once needs none: leave one of them out")
	case len(c.Topic) > 1:
		return errors.New("a message has one topic: give --topic once")
	case len(c.Topic) == 0 && (c.Keep || len(c.Header) > 0):
		return errors.New("--keep and --header need a topic: add --topic")
	}
	return c.checkKind()
}

func (c *Cmd) checkKind() error {
	switch {
	case c.Transient && c.ID != "":
		return errors.New("a transient message is not stored on disk, so it cannot have an id: leave --transient or --id (PEER_ID) out")
	case c.Transient && c.Copies > 0:
		return errors.New("a transient message is not stored on disk, so it has no copies to wait for: leave --transient or --copies out")
	case c.TTL == nil:
		return nil
	case len(c.Topic) == 0 && !c.Import:
		return errors.New("--ttl needs a topic: add --topic")
	}
	if err := sendoption.CheckTTL(*c.TTL); err != nil {
		return fmt.Errorf("--ttl: %w", err)
	}
	return nil
}

// isUnsendable reports whether an HTTP header cannot carry r.
func isUnsendable(r rune) bool { return r < ' ' && r != '\t' || r == 0x7f }

// post builds the message from the flags and arguments. If the text comes from standard input, the
// caller must still fill it in.
func (c *Cmd) post() (node.Post, error) {
	if c.Import {
		return node.Post{}, nil
	}
	post := node.Post{Keep: c.Keep, Key: c.ID, Transient: c.Transient, TTL: cmdflag.OrZero(c.TTL), Copies: int(c.Copies)}
	if len(c.Topic) > 0 {
		post.Topic = c.Topic[0]
		if err := wire.CheckTopic(post.Topic); err != nil {
			return post, fmt.Errorf("--topic: %w", err)
		}
	}
	for _, pair := range c.Header {
		header, err := api.ParseHeader(pair)
		if err != nil {
			return post, fmt.Errorf("--header: %w", err)
		}
		post.Headers = append(post.Headers, header)
	}
	if c.readsInput() || c.Lines {
		sample := post
		// The input is not read yet, so validate with a dummy text. With --keep, an empty text
		// would mean a deletion.
		sample.Text = []byte("?")
		return post, sample.Check()
	}
	post.Text = cmdflag.JoinWords(c.Text)
	return post, checkPost(&post)
}

// errEmptyValue refuses what would delete a value at the whole site. Its usual cause is a command
// that has failed, or a shell variable that is not set.
var errEmptyValue = errors.New("the value is empty, so nothing is sent and the topic keeps its value; to delete that, run `hearsay delete`")

// checkPost validates a message whose text is known.
func checkPost(post *node.Post) error {
	if post.Keep && len(post.Text) == 0 {
		return errEmptyValue
	}
	return post.Check()
}

// readsInput reports whether all of standard input is sent as one message.
func (c *Cmd) readsInput() bool {
	return len(c.Text) == 1 && c.Text[0] == "-" || c.Raw && len(c.Text) == 0
}

// sendText sends one message. It writes the message's ID and trace ID to result, which the caller
// prints once the send is confirmed.
func (c *Cmd) sendText(s *iostreams.Streams, send sender, post node.Post, result *bytes.Buffer) (err error) {
	if c.readsInput() {
		if post.Text, err = textinput.ReadMessage(s.In, c.Raw); err != nil {
			return err
		}
		if err := checkPost(&post); err != nil {
			return exit.UsageError{Err: err}
		}
	}
	post.Single = true
	sent, err := send.one(post)
	if err != nil {
		return err
	}
	if sent.Repeated {
		s.Sayf("this is a repeat: the peer has already published the message with --id %q, and does not publish it again; a new message needs a new --id", post.Key)
	}
	traces.SayNotSampled(s, sent.NotSampled, c.Jaeger != "")
	if err := post.CheckKey(); err != nil {
		s.Sayf("warning: %v", err)
	}
	if c.JSON {
		return json.NewEncoder(result).Encode(sent)
	}
	fmt.Fprintf(result, "id    %s\ntrace %s\n", sent.ID, sent.TraceID)
	if sent.Transient {
		fmt.Fprintln(result, "kind  transient")
	}
	if c.Jaeger != "" {
		fmt.Fprintln(result, traces.URL(c.Jaeger, sent.TraceID))
	}
	return nil
}

// traceContext returns a context that continues the caller's trace, and asks for any title.
func (c *Cmd) traceContext() context.Context {
	if c.Title {
		return tracelabel.With(traces.OfCaller(), tracelabel.Person)
	}
	return traces.OfCaller()
}

func (c *Cmd) open(s *iostreams.Streams) (sender, error) {
	if c.Once {
		return c.join(c.traceContext(), c.KeyFile, c.Keep || c.Import || c.Copies > 1, c.Copies, s)
	}
	client, err := c.Client()
	if errors.Is(err, api.ErrNoPeer) && c.Via == "" && c.ID == "" { // --once takes neither of these flags
		return sender{}, fmt.Errorf("%w; to send without a peer on this machine, add --once", err)
	}
	if err != nil {
		return sender{}, err
	}
	return senderThrough(c.traceContext(), client, c.JSON).warningIfAlone(client, s), nil
}

// senderThrough returns a sender that publishes through a running peer. If ids is true, a batch's result lists its message
// IDs.
func senderThrough(ctx context.Context, client *api.Client, ids bool) sender {
	parent := os.Getenv("TRACEPARENT")
	return sender{
		one: func(post node.Post) (api.Published, error) {
			return untilItsTurn(func() (api.Published, error) { return client.Post(ctx, post, parent) })
		},
		batch: func(post node.Post) (api.Batch, error) {
			return untilItsTurn(func() (api.Batch, error) { return client.PostLines(ctx, post, ids, parent) })
		},
		imports: func(lines []byte, options api.ImportOptions) (api.Imported, error) {
			return untilItsTurn(func() (api.Imported, error) { return client.ImportWith(ctx, lines, options, parent) })
		},
		leave: func() error { return nil },
	}
}

// warningIfAlone returns a sender that warns after its first success if the peer has no neighbor. It also
// warns whenever the neighbors stop confirming its messages.
func (through sender) warningIfAlone(client *api.Client, s *iostreams.Streams) sender {
	first := true
	wasUnconfirmed := false
	check := func(unconfirmed bool) {
		lapsed := unconfirmed && !wasUnconfirmed
		consequence := "no other peer of this site gets this until one links to it"
		if unconfirmed {
			consequence += ", and it is lost if the peer stops before that"
		}
		warned := (first || lapsed) && alone.Warn(client, s, consequence)
		if lapsed && !warned {
			s.Sayf("warning: no neighbor has confirmed this, so it is lost if the peer stops before one gets it; check the links with `%s status`", s.Program)
		}
		first = false
		wasUnconfirmed = unconfirmed
	}
	warning := through
	warning.one = func(post node.Post) (api.Published, error) {
		sent, err := through.one(post)
		if err == nil {
			check(sent.Unconfirmed)
		}
		return sent, err
	}
	warning.batch = func(post node.Post) (api.Batch, error) {
		sent, err := through.batch(post)
		if sent.Count > 0 {
			check(sent.Unconfirmed)
		}
		return sent, err
	}
	warning.imports = func(lines []byte, options api.ImportOptions) (api.Imported, error) {
		done, err := through.imports(lines, options)
		if done.Count > 0 {
			check(done.Unconfirmed)
		}
		return done, err
	}
	return warning
}

// errSendData is the error for `hearsay send --data`.
var errSendData = errors.New("--data is for a peer that keeps running: start one with it, and send through that without --once")
