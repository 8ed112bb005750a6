package cli

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"

	"hearsay/peer/api"
	"hearsay/peer/wire"
)

// sendCmd publishes a text at a running peer.
type sendCmd struct {
	target
	Jaeger string   `help:"Address of Jaeger's page, such as http://127.0.0.1:16686, to print where the trace is shown." placeholder:"URL"`
	JSON   bool     `name:"json" help:"Print each answer as JSON."`
	ID     string   `name:"id" help:"An id of your own. The peer publishes one message for it, however often it is sent. Not with --once or --lines." placeholder:"ID"`
	Lines  bool     `help:"Send each line of standard input as a message."`
	Raw    bool     `help:"Send standard input as one message, byte for byte."`
	Once   bool     `help:"Need no running peer: join the mesh, send the text and leave."`
	Text   []string `arg:"" optional:"" help:"The text; - reads it from standard input, without its last newline."`

	joining `group:"With --once:"`
}

func (c *sendCmd) Run(s *streams) (err error) {
	if c.Raw && (c.Lines || !c.readsInput()) {
		return usageError{errors.New("--raw sends standard input as one message: give no text, and no --lines")}
	}
	if c.Lines == (len(c.Text) > 0 || c.Raw) {
		return usageError{errors.New("send: give a text, or - for that on standard input, or --lines for a message from each of its lines")}
	}
	send, leave, err := c.open(s)
	if err != nil {
		return err
	}
	// The result says that the message was sent, so it waits for the confirmation.
	var result bytes.Buffer
	err = c.sendAll(s, send, &result)
	if unconfirmed := leave(); unconfirmed != nil {
		return errors.Join(err, unconfirmed)
	}
	_, unwritten := result.WriteTo(s.out)
	return errors.Join(err, unwritten)
}

// readsInput reports whether standard input is the one message.
func (c *sendCmd) readsInput() bool {
	return len(c.Text) == 1 && c.Text[0] == "-" || c.Raw && len(c.Text) == 0
}

// sendAll sends the text or the lines, and writes to result what is to be printed at the end.
func (c *sendCmd) sendAll(s *streams, send sender, result io.Writer) (err error) {
	if c.Lines {
		return c.sendLines(s, send, result)
	}
	text := joinWords(c.Text)
	if c.readsInput() {
		if text, err = readMessage(s.in, c.Raw); err != nil {
			return err
		}
	}
	if len(text) > wire.MaxBody {
		return errTooLong
	}
	sent, err := send(text)
	if err != nil {
		return err
	}
	if c.JSON {
		return json.NewEncoder(result).Encode(sent)
	}
	fmt.Fprintf(result, "id    %s\ntrace %s\n", sent.ID, sent.TraceID)
	if c.Jaeger != "" {
		fmt.Fprintln(result, traceURL(c.Jaeger, sent.TraceID))
	}
	return nil
}

// sendLines sends each line, as soon as it comes. One that is too long it names and leaves out, as a peer does with its own
// standard input.
func (c *sendCmd) sendLines(s *streams, send sender, result io.Writer) error {
	in := bufio.NewReader(decodeText(s.in))
	sent, number := 0, 1
	for ; ; number++ {
		line, size, end := readLine(in)
		if end != nil && !errors.Is(end, io.EOF) {
			return fmt.Errorf("standard input, after %d lines were sent: %w", sent, end)
		}
		if end != nil && size == 0 {
			break
		}
		if size > wire.MaxBody {
			fmt.Fprintf(s.err, "%s: line %d was not sent: it has %d bytes, the limit is %d\n", s.program, number, size, wire.MaxBody)
			continue
		}
		published, err := send(line)
		if err != nil {
			return fmt.Errorf("stopped at line %d: %w", number, err)
		}
		if sent++; c.JSON {
			json.NewEncoder(s.out).Encode(published)
		}
	}
	if !c.JSON {
		fmt.Fprintf(result, "%d sent\n", sent)
	}
	if left := number - 1 - sent; left > 0 {
		return fmt.Errorf("lines that were too long, and not sent: %d", left)
	}
	return nil
}

// A sender publishes one message.
type sender func(text []byte) (api.Published, error)

// open returns what sends, and what is to be done after the last message.
func (c *sendCmd) open(s *streams) (send sender, leave func() error, err error) {
	if c.ID != "" && c.ID == os.Getenv(envOf("id")) {
		fmt.Fprintf(s.err, "%s: %s is set, and counts as --id: a text that was sent with it before is not published again; unset it if it is meant for another program\n", s.program, envOf("id"))
	}
	if c.ID != "" && (c.Once || c.Lines) {
		return nil, nil, usageError{errors.New("--id is for one text, and for a running peer, which remembers it: not for --once or --lines")}
	}
	if c.Once && c.Via != "" {
		return nil, nil, usageError{errors.New("--via names a running peer, and --once needs none: leave one of them out")}
	}
	if c.Once {
		return c.join(c.KeyFile, s)
	}
	client, err := c.client()
	if err != nil {
		return nil, nil, err
	}
	send = func(text []byte) (api.Published, error) {
		return client.SendOnce(context.Background(), c.ID, text, os.Getenv("TRACEPARENT"))
	}
	return send, func() error { return nil }, nil
}

// statusCmd prints a peer's status.
type statusCmd struct {
	target
}

func (c *statusCmd) Run(s *streams) error {
	client, err := c.client()
	if err != nil {
		return err
	}
	status, err := client.Status(context.Background())
	if err != nil {
		return err
	}
	enc := json.NewEncoder(s.out)
	enc.SetIndent("", "  ")
	return enc.Encode(status)
}

// healthCmd says whether a peer is well.
type healthCmd struct {
	target
}

func (c *healthCmd) Run(s *streams) error {
	client, err := c.client()
	if err != nil {
		return err
	}
	warning, err := client.Health(context.Background())
	if err != nil {
		return err
	}
	if warning != "" {
		warning = ", but " + warning
	}
	fmt.Fprintln(s.out, "ok"+warning)
	return nil
}
