package hook

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"hearsay/internal/core/wire"
	"hearsay/internal/tracelabel"
	"hearsay/peer/api"
	"hearsay/peer/node"
)

// Values is the reply to DoValues: one page of a peer's kept values, sorted by topic.
type Values struct {
	List []api.Message `json:"list,omitempty"`
	More bool          `json:"more,omitempty"` // more values follow; request those after the last topic in List
}

// RequestFor returns the lab protocol request that makes a peer publish p.
func RequestFor(p node.Post) Request {
	return Request{Do: DoSend, Topic: p.Topic, Headers: p.Headers, Keep: p.Keep, Text: p.Text, Transient: p.Transient, TTL: p.TTL, Hidden: p.Hidden}
}

// IsPlain reports whether the message in r has nothing but a text.
func (r *Request) IsPlain() bool {
	return r.Topic == "" && len(r.Headers) == 0 && !r.Keep && !r.Transient && r.TTL == 0 && !r.Hidden
}

func (r *Request) post() node.Post {
	return node.Post{Topic: r.Topic, Headers: r.Headers, Keep: r.Keep, Text: r.Text, Transient: r.Transient, TTL: r.TTL, Hidden: r.Hidden}
}

// labelled returns a context that says who has sent the message in r.
func (r *Request) labelled(ctx context.Context) context.Context {
	return tracelabel.With(ctx, tracelabel.Sender(r.SentBy))
}

// publish publishes the message in r. On a peer with a data folder, it waits until the message is synced to disk, unless the
// message is transient.
func publish(n *node.Node, r *Request, reply *Reply) error {
	ctx, cancel := context.WithTimeout(context.Background(), publishFor)
	defer cancel()
	parent, _ := wire.ParseContext(r.Traceparent)
	post := r.post()
	post.Async = n.Copies() == 1 // The lab sends into its own faults, so it does not wait for a neighbor.
	receipt, err := n.Send(node.InTrace(r.labelled(ctx), parent), post)
	if err != nil {
		return err
	}
	saves := n.Saves() && !r.Transient
	if saves {
		if err := n.SyncMessages(ctx, receipt); err != nil {
			return fmt.Errorf("%w; the message may still arrive", err)
		}
	}
	reply.Published = &Published{ID: receipt.ID(), TraceID: receipt.TraceID(), Seq: receipt.Seq, Saved: saves}
	return nil
}

// valuesAfter returns one page of the kept values whose topics sort after topic. The page fits into one line of the lab
// protocol.
func valuesAfter(n *node.Node, topic string) (*Values, error) {
	ctx, cancel := context.WithTimeout(context.Background(), publishFor)
	defer cancel()
	all, err := n.Values(ctx)
	if err != nil {
		return nil, err
	}
	page := &Values{}
	size := 0
	for _, m := range slices.DeleteFunc(all, func(m node.Message) bool { return m.Topic <= topic }) {
		if size >= maxReadBytes {
			page.More = true
			break
		}
		page.List = append(page.List, api.ToMessage(&m))
		size += weight(&m)
	}
	return page, nil
}

// weight estimates how many bytes m adds to a JSON reply, before escaping. The sum is compared with
// maxReadBytes.
func weight(m *node.Message) int {
	size := len(m.Text) + len(m.Topic) + readOverhead
	for _, h := range m.Headers {
		size += 2 * (len(h.Key) + len(h.Value) + len("key value")) // the JSON may have each header twice: in an object and in a list
	}
	return size
}

// valuesAfter returns one page of the kept values whose topics sort after topic. It reads them through the peer's HTTP API.
func (o *Onlooker) valuesAfter(ctx context.Context, topic string) (*Values, error) {
	all, err := o.api.Values(ctx)
	if err != nil {
		return nil, err
	}
	page := &Values{}
	size := 0
	for _, m := range slices.DeleteFunc(all, func(m api.Message) bool { return m.Topic <= topic }) {
		if size >= maxReadBytes {
			page.More = true
			break
		}
		page.List = append(page.List, m)
		line, err := json.Marshal(&m)
		if err != nil {
			return nil, err
		}
		size += len(line)
	}
	return page, nil
}
