package send

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"hearsay/internal/textfile"
	"hearsay/peer/api"
	"hearsay/peer/cli/internal/cmd/read"
	"hearsay/peer/cli/internal/cmdflag"
	"hearsay/peer/cli/internal/display"
	"hearsay/peer/cli/internal/exit"
	"hearsay/peer/cli/internal/iostreams"
	"hearsay/peer/cli/internal/target"
	"hearsay/peer/cli/internal/textinput"
	"hearsay/peer/cli/internal/traces"
	"hearsay/peer/internal/format/sendoption"
)

const (
	// deletionsAtOnce is the number of deletions in one request. It keeps the request below api.MaxBatchBytes, even if all
	// topics have the maximum length and every byte is escaped.
	deletionsAtOnce = 512
	// topicsShown is how many topics the confirmation prompt lists.
	topicsShown = 5
)

// DeleteCmd deletes kept values.
type DeleteCmd struct {
	target.Peer
	read.ValueFilters
	Yes    bool           `env:"-" help:"Do not ask for confirmation, even if a filter has a wildcard."`
	JSON   bool           `name:"json" help:"Print the result as JSON."`
	Copies cmdflag.Copies `env:"-" help:"When to acknowledge the deletion. The values are the same as for send --copies." placeholder:"N"`
}

// deletion is a JSON line for POST /import that deletes a topic's kept value: Keep is true, and
// Text is empty.
type deletion struct {
	Topic string `json:"topic"`
	Text  string `json:"text"`
	Keep  bool   `json:"keep"`
}

// Run lists the topics that match the filters and have a value, asks for confirmation if needed,
// and deletes exactly those values. A topic that gets its first value after the listing is not
// deleted.
func (c *DeleteCmd) Run(s *iostreams.Streams) error {
	filters, err := c.Filters("as in `hearsay delete prices/milk`")
	if err != nil {
		return err
	}
	client, err := c.Client()
	if err != nil {
		return err
	}
	values, err := read.Values(client, filters, s)
	if err != nil {
		return err
	}
	if len(values) > 0 && !c.Yes && slices.ContainsFunc(filters, hasWildcard) {
		if err := confirmDeletion(values, s); err != nil {
			return err
		}
	}
	im := importer{send: senderThrough(traces.OfCaller(), client, false)}
	if links, _ := client.Ready(context.Background()); links > 0 { // Otherwise the read has warned already.
		im.send = im.send.warningIfAlone(client, s)
	}
	im.done.Defaults.Copies = int(c.Copies)
	for part := range slices.Chunk(values, deletionsAtOnce) {
		var lines bytes.Buffer
		enc := json.NewEncoder(&lines)
		for _, value := range part {
			_ = enc.Encode(deletion{Topic: value.Topic, Keep: true}) // encoding into a buffer cannot fail
		}
		if err := im.add(lines.Bytes()); err != nil {
			return deletionStopped(err, im.done.Deleted, len(values))
		}
	}
	if c.JSON {
		return json.NewEncoder(s.Out).Encode(api.Imported{Count: im.done.Count, Deleted: im.done.Deleted})
	}
	return iostreams.WriteLines(s.Out, fmt.Appendf(nil, "%d deleted\n", im.done.Deleted))
}

// deletionStopped explains a failure after which only some of the total deletions are acknowledged.
func deletionStopped(err error, acknowledged, total int) error {
	// The peer's advice is on repeating an import. A repeated delete finds only the values that remain.
	cause, _, tooFewCopies := strings.Cut(err.Error(), sendoption.BeforeAdvice)
	switch {
	case tooFewCopies && total == 1:
		return fmt.Errorf("%s; the value stays deleted", cause)
	case tooFewCopies:
		return fmt.Errorf("%s; what was deleted stays deleted, so run this again only if values remain", cause)
	}
	return fmt.Errorf("%w; %d of %d are known to be deleted, so run this again for the rest", err, acknowledged, total)
}

func hasWildcard(filter string) bool { return strings.ContainsAny(filter, "+#") }

// confirmDeletion asks on standard error, and returns an error unless the answer is yes.
func confirmDeletion(values []api.Message, s *iostreams.Streams) error {
	var question []byte
	for _, value := range values[:min(len(values), topicsShown)] {
		question = display.AppendEscaped(append(question, "  "...), []byte(value.Topic))
		question = append(question, '\n')
	}
	if len(values) > topicsShown {
		question = fmt.Appendf(question, "  and %d more\n", len(values)-topicsShown)
	}
	what := fmt.Sprintf("these %d values", len(values))
	if len(values) == 1 {
		what = "this value"
	}
	_, _ = fmt.Fprintf(s.Err, "%sDelete %s on all peers? [y/N] ", question, what) // read the answer even if the prompt cannot be written
	answer, _, err := textinput.ReadLine(bufio.NewReader(textfile.NewReader(s.In)))
	switch word := strings.ToLower(strings.TrimSpace(string(answer))); {
	case word == "y" || word == "yes":
		return nil
	case word == "" && err != nil:
		_, _ = fmt.Fprintln(s.Err)
		return exit.UsageError{Err: errors.New("nothing was deleted, since standard input has no answer; with a wildcard, a script needs --yes")}
	}
	return errors.New("nothing was deleted")
}
