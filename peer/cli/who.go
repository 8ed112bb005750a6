package cli

import (
	"bytes"
	"context"
	"fmt"
	"os/signal"

	"hearsay/peer/api"
)

// whoCmd lists the names that are announced.
type whoCmd struct {
	target
	Watch  bool   `env:"-" help:"Go on with arrivals and departures."`
	JSON   bool   `name:"json" help:"Print each name or change as a line of JSON."`
	Filter string `arg:"" optional:"" help:"A name, or a filter with + for one level and # for all the rest. Default: all names."`
}

func (c *whoCmd) Run(s *streams) error {
	if c.Filter != "" {
		if err := checkFilters([]string{c.Filter}); err != nil {
			return err
		}
		hintAtWildcards(c.Filter, s)
	}
	client, err := c.client()
	if err != nil {
		return err
	}
	if c.Watch {
		return c.watch(client, s)
	}
	tokens, warning, err := client.Tokens(context.Background(), c.Filter)
	if err != nil {
		return err
	}
	if warning != "" {
		s.sayf("warning: %s", warning)
	}
	if len(tokens) == 0 {
		s.sayf("no announced name matches")
	}
	var lines bytes.Buffer
	for _, token := range tokens {
		if c.JSON {
			_ = api.NewEncoder(&lines).Encode(token) // into a buffer
		} else {
			lines.Write(appendToken(nil, &token))
		}
	}
	return writeLines(s.out, lines.Bytes())
}

// appendToken appends NAME at PEER, and after a colon the data if there is any.
func appendToken(line []byte, token *api.Token) []byte {
	line = appendEscaped(line, []byte(token.Name+" at "+token.PeerName))
	if data := token.Data(); len(data) > 0 {
		line = appendEscaped(append(line, ": "...), data)
	}
	return append(line, '\n')
}

func (c *whoCmd) watch(client *api.Client, s *streams) error {
	interrupted, stop := signal.NotifyContext(context.Background(), listenSignals()...)
	defer stop()
	ctx, end := context.WithCancel(interrupted)
	defer end()
	go whenClosed(ctx, s.out, end)
	for event, err := range client.Presence(ctx, c.Filter) {
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil:
			return err
		case c.JSON:
			err = api.NewEncoder(s.out).Encode(event)
		case event.Event == api.EventLive:
			s.sayf("watching for arrivals and departures")
		default:
			err = writeLines(s.out, appendToken(fmt.Appendf(nil, "%-8s ", event.Event), &event.Token))
		}
		if err != nil {
			return err
		}
	}
	return nil
}
