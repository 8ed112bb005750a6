package read

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"hearsay/peer/api"
	"hearsay/peer/cli/internal/alone"
	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/cli/internal/display"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/cli/internal/target"
)

// GetCmd prints kept values.
type GetCmd struct {
	target.Peer
	ValueFilters
	JSON bool `name:"json" help:"Print each value as a line of JSON."`
	Raw  bool `env:"-" help:"Print the one value that matches, byte for byte and without its topic."`
}

func (c *GetCmd) Run(s *iostreams.Streams) error {
	filters, err := c.Filters("as in `hearsay get prices/milk`; `hearsay get '#'` prints all values")
	if err != nil {
		return err
	}
	if c.Raw && c.JSON {
		return exit.UsageError{Err: errors.New("--raw and --json (PEER_JSON) are two forms of output: choose one")}
	}
	client, err := c.Client()
	if err != nil {
		return err
	}
	values, err := Values(client, filters, s)
	if err != nil {
		return err
	}
	switch {
	case len(values) == 0:
		return fmt.Errorf("no kept value matches %s", anyOf(filters))
	case c.Raw && len(values) > 1:
		return fmt.Errorf("--raw prints one value, and %d match: name one topic", len(values))
	case c.Raw:
		payload, err := client.WholePayload(context.Background(), &values[0])
		if err != nil {
			return err
		}
		return iostreams.WriteLines(s.Out, payload)
	case c.JSON:
		warnOfMissingParts(values, s)
	}
	return c.print(values, s.Out)
}

// print writes the values in batches, since one buffer for all would be copied each time it grows.
func (c *GetCmd) print(values []api.Message, out io.Writer) error {
	const batchSize = 256
	var lines bytes.Buffer
	for batch := range slices.Chunk(values, batchSize) {
		lines.Reset()
		for i := range batch {
			c.format(&lines, &batch[i])
		}
		if err := iostreams.WriteLines(out, lines.Bytes()); err != nil {
			return err
		}
	}
	return nil
}

func (c *GetCmd) format(lines *bytes.Buffer, value *api.Message) {
	if c.JSON {
		display.FormatJSON(lines, value)
		return
	}
	line := display.AppendEscaped(lines.AvailableBuffer(), []byte(value.Topic))
	line = display.AppendEscaped(append(line, ": "...), value.Payload())
	lines.Write(append(line, '\n'))
}

// Values returns the kept values that match the filters. It prints a warning if the peer has no
// neighbor, and a hint if a filter looks like a mistake.
func Values(client *api.Client, filters []string, s *iostreams.Streams) ([]api.Message, error) {
	snapshot, err := client.Snapshot(context.Background(), filters...)
	if err != nil {
		return nil, err
	}
	if snapshot.Alone {
		warnOfOlderValues(alone.CompanyOf(client), s)
	}
	values := snapshot.Values
	for _, filter := range filters {
		if !slices.ContainsFunc(values, func(m api.Message) bool { return m.Topic == filter }) {
			cmdflag.HintAtWildcards(filter, s)
		}
	}
	return values, nil
}

// warnOfOlderValues explains why a peer has marked its values as alone.
func warnOfOlderValues(peer alone.Company, s *iostreams.Streams) {
	if peer.Name != "" && peer.AloneMS == 0 {
		s.Sayf("warning: a machine that may have newer values, or more, has left during the catch-up; `%s members` lists the absent machines", s.Program)
		return
	}
	s.Sayf("warning: the peer has no neighbor, so other peers may have newer values, or more; %s", peer.Advice(s))
}
