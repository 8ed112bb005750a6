package api

import (
	"context"
	"fmt"
	"net/http"
	"net/url"

	"hearsay/peer/internal/diag/unanswered"
	"hearsay/peer/node"
)

// WaitCaughtUp blocks until the peer has caught up. See [node.Node.WaitCaughtUp]. It calls options.Progress about once a
// second.
func (c *Client) WaitCaughtUp(ctx context.Context, options node.WaitOptions) error {
	query := url.Values{}
	if options.AllowAlone {
		query.Set("alone", "true")
	}
	return c.wait(ctx, "/wait/caught-up", query, options.Progress)
}

// WaitHandedOver blocks until a neighbor has a copy of all the peer's current messages and values,
// so that the peer can be retired. See [node.Node.WaitHandedOver]. It reports progress and errors
// like [Client.WaitCaughtUp].
func (c *Client) WaitHandedOver(ctx context.Context, options node.WaitOptions) error {
	return c.wait(ctx, "/wait/handed-over", url.Values{}, options.Progress)
}

func (c *Client) wait(ctx context.Context, path string, query url.Values, report func(node.WaitProgress)) error {
	query.Set("progress", "true")
	l, err := c.open(ctx, http.MethodGet, path, query, nil, "")
	if err != nil {
		return err
	}
	defer l.close()
	var why string
	for {
		line, err := readLine[waitLine](l)
		switch {
		case err != nil && ctx.Err() != nil:
			return unanswered.Explain(ctx, func() string { return why })
		case err != nil:
			return noAnswer{fmt.Errorf("the peer at %s has stopped answering: %w", c.where(), err)}
		case line.Error != "":
			return &Refusal{Status: http.StatusServiceUnavailable, text: fmt.Sprintf("the peer at %s: %s", c.where(), line.Error)}
		}
		if report != nil {
			report(line.WaitProgress)
		}
		if line.Done {
			return nil
		}
		why = line.Text + "; " + line.Remedy
	}
}
