package node

import (
	"cmp"
	"context"
	cryptorand "crypto/rand"
	"errors"
	"fmt"
	"iter"
	"slices"
	"time"

	"hearsay/internal/outbox"
	"hearsay/internal/readers"
	"hearsay/peer/internal/correlation"
	"hearsay/peer/internal/tracing"
	"hearsay/peer/internal/unanswered"
	"hearsay/peer/wire"
)

const (
	// ReplyTo is the header in which a request names the topic for its answers.
	ReplyTo = "reply-to"
	// DefaultAskFor is how long a request lives if neither its Post nor its context says.
	DefaultAskFor = 2 * time.Second
	// MaxAskFor is the longest time to live of a request: as long as transient messages are kept.
	MaxAskFor = 30 * time.Second
	// MaxAsks is the most requests of one node that wait for answers. Each is a subscription.
	MaxAsks = 1024

	replyPrefix = unanswered.ReplyPrefix
)

// The errors of Ask and Reply, besides those of Send. Use errors.Is: each comes with the cause.
var (
	// ErrTooManyAsks is for a request beyond MaxAsks.
	ErrTooManyAsks = errors.New("too many open requests")
	// ErrNoRequest is for an answer to a message that names no topic for one.
	ErrNoRequest = errors.New("the message is no request: it has no header " + ReplyTo + " with a topic")
)

var errReceivesNothing = errors.New("a node with SendOnly receives nothing, so it cannot ask, announce or see who is there: leave SendOnly out")

// Answers are those to one request. One goroutine at a time may read them.
type Answers struct {
	// Request names the request, and its trace.
	Request Receipt

	ctx    context.Context
	cancel context.CancelFunc
	sub    *Subscription

	notices  string // the topic on which responders say that they have failed
	failures unanswered.Failures
	answered bool
}

// CheckRequest says why Ask would refuse p, whatever the state of the node.
func (p *Post) CheckRequest() error {
	switch {
	case p.Topic == "":
		return fmt.Errorf("%w: a request needs a topic; give one that a responder listens to", ErrBadPost)
	case p.Keep || p.Key != "":
		return fmt.Errorf("%w: a request is transient, so it is not kept and has no id", ErrBadPost)
	case p.TTL < 0 || p.TTL > MaxAskFor || p.TTL > 0 && p.TTL < time.Millisecond:
		return fmt.Errorf("%w: a request lives from 1ms to %v, not for %v", ErrBadPost, MaxAskFor, p.TTL)
	case slices.ContainsFunc(p.Headers, func(h Header) bool { return h.Key == ReplyTo }):
		return fmt.Errorf("%w: the peer sets the header %s itself; leave it out", ErrBadPost, ReplyTo)
	}
	request := p.asRequest(replyPrefix+cryptorand.Text(), MaxAskFor)
	return request.Check()
}

func (p *Post) asRequest(replyTo string, ttl time.Duration) Post {
	request := *p
	request.Headers = append(slices.Clip(p.Headers), Header{Key: ReplyTo, Value: replyTo})
	request.Transient = true
	request.TTL = ttl
	return request
}

// Ask publishes p as a request, and returns its answers. Every responder may answer, one at this node too.
//
// The request's deadline is the context's, or p.TTL from now if that is sooner, and MaxAskFor from now at the latest. With neither
// it is DefaultAskFor from now. No reader gets the request after its deadline. Answers come until the context ends, or if that
// has no deadline, until the request's. Silence does not prove that nothing was done.
func (n *Node) Ask(ctx context.Context, p Post) (*Answers, error) {
	return n.services.ask(ctx, p)
}

func (v *services) ask(ctx context.Context, p Post) (*Answers, error) {
	if v.sendOnly {
		return nil, errReceivesNothing
	}
	if err := p.CheckRequest(); err != nil {
		return nil, err
	}
	now := time.Now()
	end, bounded := ctx.Deadline()
	if !bounded {
		end = now.Add(cmp.Or(p.TTL, DefaultAskFor))
	}
	deadline := v.shell.Now().Add(min(end.Sub(now), cmp.Or(p.TTL, MaxAskFor)))
	if v.asks.open.Add(1) > MaxAsks {
		v.asks.open.Add(-1)
		v.asks.refused.Add(1)
		return nil, fmt.Errorf("%w: the limit is %d; close those that have their answer", ErrTooManyAsks, MaxAsks)
	}
	a := &Answers{}
	a.ctx, a.cancel = context.WithDeadline(ctx, end)
	err := v.publishRequest(a, &p, deadline)
	context.AfterFunc(a.ctx, func() {
		a.sub.Close()
		v.asks.open.Add(-1)
	})
	if err != nil {
		a.Close()
		return nil, err
	}
	return a, nil
}

// publishRequest subscribes to the answers and publishes the request, usually in one turn. Each try gives it the time that is left.
func (v *services) publishRequest(a *Answers, p *Post, deadline time.Time) error {
	topic := replyPrefix + cryptorand.Text()
	filter, _ := wire.ParseFilter(topic) // it has letters and digits alone
	a.notices = unanswered.NoticeTopic(topic)
	notices, _ := wire.ParseFilter(a.notices)
	state := tracing.StateOf(a.ctx)
	late := false
	try := func(now time.Time) {
		left := deadline.Sub(now)
		late = left < time.Millisecond || a.ctx.Err() != nil
		if !late && !v.shell.Leaving() {
			request := p.asRequest(topic, left.Truncate(time.Millisecond))
			v.traceState.add(&request, state)
			accepted, _ := v.sender.PostOwn(outbox.Post(request), parentOf(a.ctx), true) // a busy lane is tried again
			a.Request = receiptOf(accepted)
		}
	}
	a.sub = v.reading.begin(readers.Options{Own: true, Filters: []wire.Filter{filter, notices}}, func(_ *Subscription, now time.Time) { try(now) })
	for a.Request.Seq == 0 && !late {
		time.Sleep(outbox.RetryEvery)
		if err := v.shell.Call(context.Background(), try); err != nil {
			return err
		}
	}
	if late {
		return fmt.Errorf("the request was not published in its time: %w", cmp.Or(context.Cause(a.ctx), context.DeadlineExceeded))
	}
	return nil
}

// Next waits for the next answer. The error is the context's, also at the request's deadline, or ErrClosed. Use
// errors.Is: if no answer has come by the deadline, it also says what the node knows, such as that a responder has failed.
func (a *Answers) Next() (Message, error) {
	for m := range a.All() {
		return m, nil
	}
	return Message{}, cmp.Or(unanswered.Explain(a.ctx, a.whyNone), ErrClosed)
}

// whyNone says why no answer has come, if that is so and the node knows.
func (a *Answers) whyNone() string {
	if a.answered {
		return ""
	}
	if why := a.failures.Why(); why != "" {
		return why
	}
	return a.sub.reading.monitor.WhyNoResponder()
}

// All iterates over the answers until their time is up. It can be left and called again.
func (a *Answers) All() iter.Seq[Message] {
	return func(yield func(Message) bool) {
		for m := range a.sub.All(a.ctx) {
			if m.Topic == a.notices {
				a.failures.Add(m.Name, m.Text)
				continue
			}
			a.answered = true
			if !yield(m) {
				return
			}
		}
	}
}

// Close ends the wait for answers early. It does not take the request back.
func (a *Answers) Close() { a.cancel() }

// ReplyTopic returns the topic for the answers to a message with these headers, or "" if it is no request.
func ReplyTopic(headers []Header) string {
	i := slices.IndexFunc(headers, func(h Header) bool { return h.Key == ReplyTo })
	if i < 0 || wire.CheckTopic(headers[i].Value) != nil {
		return ""
	}
	return headers[i].Value
}

// Reply answers a request with the text and the headers of p. The answer is transient, and in the request's trace. A responder that
// lets a request wait asks TimeLeft before it starts the work.
//
// A responder that fails can tell an asker that uses Ask why: it sends the reason as a transient message to the [ReplyTopic]
// followed by "/failed". That is no answer, and shows in the error of [Answers.Next].
func (n *Node) Reply(ctx context.Context, request *Message, p Post) (Receipt, error) {
	if p.Topic != "" || p.Keep || p.Key != "" {
		return Receipt{}, fmt.Errorf("%w: an answer has the topic that its request names, is not kept and has no id", ErrBadPost)
	}
	p.Topic = ReplyTopic(request.Headers)
	if p.Topic == "" {
		return Receipt{}, ErrNoRequest
	}
	p.Transient = true
	p.Headers = correlation.Answer(request.Headers, p.Headers)
	if parentOf(ctx).Trace != publisherSpan(request).Trace {
		ctx = InTraceOf(ctx, request)
	}
	return n.Send(ctx, p)
}

// publisherSpan is the span that published a message. Answers descend from it, so if a request is not traced, neither are they.
func publisherSpan(m *Message) wire.Context {
	if m.Context.Valid() {
		return m.Context
	}
	return wire.MessageContext(m.Origin, m.Seq, wire.Context{})
}
