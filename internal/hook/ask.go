package hook

import (
	"context"
	"errors"
	"net/http"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

// ask publishes r as a request message and returns the first reply. It returns nil if no reply arrives within r.Patience.
func ask(n *node.Node, r *Request) (*api.Message, error) {
	ctx, cancel := context.WithTimeout(context.Background(), r.Patience)
	defer cancel()
	answers, err := n.Ask(ctx, r.post())
	if err != nil {
		return nil, err
	}
	defer answers.Close()
	first, err := answers.Next()
	if errors.Is(err, context.DeadlineExceeded) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return new(api.ToMessage(&first)), nil
}

// ask publishes r as a request message through the peer's HTTP API, and returns the first reply. It returns nil on a timeout.
func (o *Onlooker) ask(ctx context.Context, r *Request) (*api.Message, error) {
	for first, err := range o.api.Ask(ctx, r.post(), api.AskOptions{Timeout: r.Patience}) {
		if refusal, ok := errors.AsType[*api.Refusal](err); ok && refusal.Status == http.StatusGatewayTimeout {
			break
		}
		return &first, err
	}
	return nil, nil
}
