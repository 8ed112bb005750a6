package mqtt

import (
	"slices"
	"strings"

	"hearsay/peer/journal"
	"hearsay/peer/mqtt/internal/packet"
	"hearsay/peer/node"
	"hearsay/peer/wire"
)

const (
	// maxFilters bounds those of one client. A further one is refused.
	maxFilters = packet.MaxFilters
	// maxBarriers bounds a client's. Beyond it the oldest is dropped, and its filters may match older messages.
	maxBarriers = 64
	// maxRetainedWaiting bounds the retained messages that wait for a client: all that a node can have. A client that asks for more
	// without reading is disconnected.
	maxRetainedWaiting = 2 * journal.MaxValues
)

// retained is the values that matched some filters when the client subscribed to them.
type retained struct {
	filters filters
	values  []node.Message
}

func (c *client) onSubscribe(p *packet.Packet) error {
	if err := acquire(c.ctx, c.session.lock); err != nil {
		return err
	}
	defer func() { <-c.session.lock }()
	// Until the filters are known and SUBACK is on its way, no message may be taken for them.
	c.outbound.pause(true)
	defer c.outbound.pause(false)

	suback := packet.Packet{Type: packet.Suback, ID: p.ID, Reasons: make([]packet.Reason, len(p.Filters))}
	var wanted []*subscription
	full := c.checkRoom(p.Filters)
	for i, f := range p.Filters {
		s, r := subscriptionOf(f, p.Properties.Number(packet.SubscriptionID, 0))
		if r == nil && c.outbound.filters.byText[f.Text] == nil {
			r = full
		}
		if r != nil {
			c.refused(r)
			suback.Reasons[i] = r.reason
			continue
		}
		suback.Reasons[i] = packet.Reason(s.options.QoS())
		wanted = append(wanted, s)
	}
	if len(wanted) > 0 {
		if err := c.subscribe(wanted); err != nil {
			return refusalOf(err)
		}
		if err := c.saveSession(); err != nil {
			return refusalOf(err)
		}
	}
	c.answer(&suback, nil)
	return nil
}

func subscriptionOf(f packet.Filter, id uint32) (*subscription, *refusal) {
	filter, err := wire.ParseFilter(f.Text)
	first, _, _ := strings.Cut(f.Text, "/")
	switch {
	case first == "$share":
		return nil, refuse(causeUnsupported, packet.SharedNotSupported, "%.64q is a shared subscription, which is not offered: subscribe one client to the filter itself", f.Text)
	case err != nil:
		return nil, refuse(causeTopic, packet.BadFilter, "%v", err)
	case first == ownLevel:
		return nil, refuse(causeForbidden, packet.NotAuthorized, "the filter %.64q is for the peers' own topics, which clients do not get", f.Text)
	}
	options := f.Options&^3 | packet.Options(min(f.Options.QoS(), 1))
	return &subscription{filter: filter, options: options, id: id}, nil
}

// checkRoom says why the client cannot have those of the filters that are new.
func (c *client) checkRoom(asked []packet.Filter) *refusal {
	have := c.outbound.filters.byText
	added := slices.DeleteFunc(slices.Clone(asked), func(f packet.Filter) bool { return have[f.Text] != nil })
	switch {
	case len(have)+len(added) > maxFilters:
		return refuse(causeQuota, packet.QuotaExceeded, "the client would have more than %d filters: use wildcards", maxFilters)
	case c.session.persistent && len(added) > 0 && !c.recordHasRoom(added):
		return refuse(causeQuota, packet.QuotaExceeded, "the filters of a persistent session must fit one message: use wildcards, or a clean session")
	}
	return nil
}

// subscribe adds or changes subscriptions, and has their retained messages wait.
func (c *client) subscribe(wanted []*subscription) error {
	values, ends, err := c.feed.Add(c.ctx, textsOf(wanted)...)
	if err != nil {
		return err
	}
	o := &c.outbound
	o.mu.Lock()
	defer o.mu.Unlock()
	r := &retained{values: values}
	b := o.addBarrier(ends)
	for _, s := range wanted {
		old := o.filters.byText[s.filter.String()]
		s.barrier = b
		if old != nil {
			o.countNoLocal(old, -1)
			old.options = s.options
			old.id = s.id
			s = old
		}
		o.filters.add(s)
		o.countNoLocal(s, 1)
		if s.options&packet.RetainedNever == 0 && (old == nil || s.options&packet.RetainedIfNew == 0) {
			r.filters.add(s)
		}
	}
	c.filterCount.Store(int64(len(o.filters.byText)))
	return o.addRetained(r)
}

func textsOf(list []*subscription) (texts []string) {
	for _, s := range list {
		texts = append(texts, s.filter.String())
	}
	return texts
}

func (o *outbound) countNoLocal(s *subscription, sign int) {
	if s.options&packet.NoLocal != 0 {
		o.noLocal += sign
	}
}

func (o *outbound) addBarrier(ends map[wire.Origin]uint64) *barrier {
	if len(ends) == 0 {
		return nil
	}
	o.dropBarriers(len(o.barriers) - (maxBarriers - 1))
	b := &barrier{ends}
	o.barriers = append(o.barriers, b)
	return b
}

// dropBarriers drops so many of the oldest.
func (o *outbound) dropBarriers(count int) {
	for _, b := range o.barriers[:max(count, 0)] {
		b.ends = nil
	}
	o.barriers = slices.Delete(o.barriers, 0, max(count, 0))
}

func (o *outbound) addRetained(r *retained) error {
	if len(r.values) == 0 || len(r.filters.byText) == 0 {
		return nil
	}
	if o.retainedCount+len(r.values) > maxRetainedWaiting {
		return refuse(causeQuota, packet.QuotaExceeded, "more than %d retained messages wait for the client: read them before subscribing again", maxRetainedWaiting)
	}
	o.retained = append(o.retained, r)
	o.retainedCount += len(r.values)
	o.interrupt()
	return nil
}

// resendRetained has the retained messages of all filters wait again, for a client that may have missed some. The caller has the
// session's lock.
func (c *client) resendRetained() error {
	o := &c.outbound
	r := new(retained)
	var texts []string
	for text, s := range o.filters.byText {
		if s.options&packet.RetainedNever == 0 {
			r.filters.add(s)
			texts = append(texts, text)
		}
	}
	var err error
	if r.values, _, err = c.feed.Add(c.ctx, texts...); err != nil {
		return err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.addRetained(r)
}

func (c *client) onUnsubscribe(p *packet.Packet) error {
	if err := acquire(c.ctx, c.session.lock); err != nil {
		return err
	}
	defer func() { <-c.session.lock }()
	unsuback := packet.Packet{Type: packet.Unsuback, ID: p.ID, Reasons: make([]packet.Reason, len(p.Filters))}
	var removed []string
	o := &c.outbound
	o.mu.Lock()
	for i, f := range p.Filters {
		s := o.filters.byText[f.Text]
		if s == nil {
			unsuback.Reasons[i] = packet.NoSubscription
			continue
		}
		o.filters.remove(s)
		o.countNoLocal(s, -1)
		removed = append(removed, f.Text)
	}
	c.filterCount.Store(int64(len(o.filters.byText)))
	o.mu.Unlock()
	if len(removed) > 0 {
		if err := c.feed.Remove(c.ctx, removed...); err != nil {
			return refusalOf(err)
		}
		if err := c.saveSession(); err != nil {
			return refusalOf(err)
		}
	}
	c.answer(&unsuback, nil)
	return nil
}
