package node

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"hearsay/peer/journal"
	"hearsay/peer/wire"
)

// MaxFilters is the most filters of one reader or one call of Values. Each costs a look at every message.
const MaxFilters = 64

// ValueStatus counts kept values.
type ValueStatus = journal.ValueStats

// values is the loop's part in kept values.
type values struct {
	known   chan struct{} // closed once the node has the values of the mesh
	isKnown bool
	dropped uint64 // the table's count, when the log was last told
}

// Values returns the kept values whose topics match one of the filters, or all without a filter, sorted by topic. Each is the
// message that set it. A node that has just started first waits until it has the values of its neighbors: a moment in a
// running mesh, a second if it finds none, and ten seconds at most.
func (n *Node) Values(ctx context.Context, filters ...string) ([]Message, error) {
	parsed, err := parseFilters(filters)
	if err != nil {
		return nil, err
	}
	if err := n.awaitValues(ctx); err != nil {
		return nil, err
	}
	var list []Message
	err = n.call(ctx, func(time.Time) {
		n.publishQueued() // so that the caller finds what it has just set
		list = n.mesh.Log().Values(parsed)
	})
	if err != nil {
		return nil, err
	}
	slices.SortFunc(list, func(a, b Message) int { return strings.Compare(a.Topic, b.Topic) })
	return list, nil
}

func parseFilters(texts []string) ([]wire.Filter, error) {
	if len(texts) > MaxFilters {
		return nil, fmt.Errorf("%w: %d filters, the limit is %d: use wildcards", ErrBadTopic, len(texts), MaxFilters)
	}
	var filters []wire.Filter
	for _, text := range texts {
		f, err := wire.ParseFilter(text)
		if err != nil {
			return nil, err
		}
		filters = append(filters, f)
	}
	return filters, nil
}

func (n *Node) awaitValues(ctx context.Context) error {
	if n.cfg.SendOnly {
		return errNoValues
	}
	select {
	case <-n.values.known:
		return nil
	case <-n.stop:
		return ErrClosed
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// tendValues runs after each turn. It queues the copies that are due, and tells of the table's state.
func (n *Node) tendValues() {
	v := &n.values
	if !v.isKnown && n.mesh.KnowsValues() {
		v.isKnown = true
		close(v.known)
	}
	if n.mesh.CopiesDue() {
		n.outgoing.addCopies(n.mesh.AppendCopy)
	}
	if dropped := n.mesh.Log().ValueStats().Dropped; dropped > v.dropped {
		v.dropped = dropped
		n.warn("the table of kept values is full, so this peer lacks some that others have: give all peers the same --retain-bytes")
	}
}
