package hook

import (
	"context"
	"errors"
	"net/http"

	"hearsay/peer/api"
	"hearsay/peer/node"
)

// ask publishes a request, and returns its first answer, or nil if none comes within its Patience.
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

// ask is the function of that name for a peer that is asked by its API.
func (o *Onlooker) ask(ctx context.Context, r *Request) (*api.Message, error) {
	for first, err := range o.api.Ask(ctx, r.post(), api.AskOptions{Timeout: r.Patience}) {
		if refusal, ok := errors.AsType[*api.Refusal](err); ok && refusal.Status == http.StatusGatewayTimeout {
			break
		}
		return &first, err
	}
	return nil, nil
}
