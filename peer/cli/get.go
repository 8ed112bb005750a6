package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"hearsay/peer/api"
)

// getCmd prints kept values.
type getCmd struct {
	target
	valueFilters
	JSON bool `name:"json" help:"Print each value as a line of JSON."`
	Raw  bool `env:"-" help:"Print the one value that matches, byte for byte and without its topic."`
}

func (c *getCmd) Run(s *streams) error {
	filters, err := c.filters("as in `hearsay get prices/milk`; `hearsay get '#'` prints all values")
	if err != nil {
		return err
	}
	if c.Raw && c.JSON {
		return usageError{errors.New("--raw and --json (PEER_JSON) are two forms of output: choose one")}
	}
	client, err := c.client()
	if err != nil {
		return err
	}
	values, err := readValues(client, filters, s)
	if err != nil {
		return err
	}
	switch {
	case len(values) == 0:
		return fmt.Errorf("no kept value matches %s", anyOf(filters))
	case c.Raw && len(values) > 1:
		return fmt.Errorf("--raw prints one value, and %d match: name one topic", len(values))
	case c.Raw:
		payload, err := wholePayload(client, &values[0])
		if err != nil {
			return err
		}
		return writeLines(s.out, payload)
	case c.JSON:
		warnOfMissingParts(values, s)
	}
	var lines bytes.Buffer
	enc := api.NewEncoder(&lines)
	for _, value := range values {
		if c.JSON {
			_ = enc.Encode(value) // encoding into a buffer cannot fail
			continue
		}
		line := appendEscaped(lines.AvailableBuffer(), []byte(value.Topic))
		line = appendEscaped(append(line, ": "...), value.Payload())
		lines.Write(append(line, '\n'))
	}
	return writeLines(s.out, lines.Bytes())
}

// readValues returns the kept values that match the filters. It prints a warning if the peer has no
// neighbor, and a hint if a filter looks like a mistake.
func readValues(client *api.Client, filters []string, s *streams) ([]api.Message, error) {
	snapshot, err := client.Snapshot(context.Background(), filters...)
	if err != nil {
		return nil, err
	}
	if snapshot.Alone {
		warnOfOlderValues(companyOf(client), s)
	}
	values := snapshot.Values
	for _, filter := range filters {
		if !slices.ContainsFunc(values, func(m api.Message) bool { return m.Topic == filter }) {
			hintAtWildcards(filter, s)
		}
	}
	return values, nil
}

// warnOfOlderValues explains why a peer has marked its values as alone.
func warnOfOlderValues(peer company, s *streams) {
	if peer.Name != "" && peer.AloneMS == 0 {
		s.sayf("warning: a machine that may have newer values, or more, has left during the catch-up; `%s members` lists the absent machines", s.program)
		return
	}
	s.sayf("warning: the peer has no neighbor, so other peers may have newer values, or more; %s", peer.advice(s))
}
