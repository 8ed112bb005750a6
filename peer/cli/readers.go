package cli

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

// readersCmd lists who is behind.
type readersCmd struct {
	target
	JSON   bool    `name:"json" help:"Print each reader as a line of JSON."`
	Remove *string `env:"-" help:"Take this reader, which has stopped, off the list." placeholder:"NAME"`
}

func (c *readersCmd) Run(s *streams) error {
	client, err := c.client()
	if err != nil {
		return err
	}
	if c.Remove != nil {
		return client.RemoveReader(context.Background(), *c.Remove)
	}
	list, err := client.Readers(context.Background())
	if err != nil {
		return err
	}
	if len(list) == 0 {
		s.sayf("no reader has a name (listen --name), and there is no persistent MQTT session")
		return nil
	}
	if !c.JSON {
		return writeLines(s.out, readersTable(list))
	}
	var lines bytes.Buffer
	for _, r := range list {
		_ = api.NewEncoder(&lines).Encode(r) // into a buffer
	}
	return writeLines(s.out, lines.Bytes())
}

// shownFilters is how many filters of a reader the table has.
const shownFilters = 3

func readersTable(list []node.Reader) []byte {
	rows := [][]string{{"NAME", "KIND", "PEER", "STATE", "WAITING", "LAG", "FILTERS"}}
	for _, r := range list {
		kind, filters := "reader", "(all)"
		if r.MQTT {
			kind, filters = "mqtt", "(none)"
		}
		filters = cmp.Or(strings.Join(r.Filters[:min(len(r.Filters), shownFilters)], " "), filters)
		if more := len(r.Filters) - shownFilters; more > 0 {
			filters += fmt.Sprintf(" (and %d more)", more)
		}
		state := "stopped"
		if r.Connected {
			state = "connected"
		}
		waiting := strconv.FormatUint(r.Waiting, 10)
		if r.More {
			waiting += "+"
		}
		age := uptimeText(time.Duration(r.LagMS) * time.Millisecond)
		if r.AtRisk {
			age += " AT RISK"
		}
		if r.Missed > 0 {
			age += fmt.Sprintf(" (%d missed)", r.Missed)
		}
		rows = append(rows, []string{r.Name, kind, cmp.Or(r.Peer, "-"), state, waiting, age, filters})
	}
	return alignColumns(rows)
}
