package outbox

import (
	"testing"
	"time"

	"hearsay/internal/core/plumtree"
	"hearsay/internal/core/wire"
)

// tracingCore asks the outbox whether to trace each message, and reports the traced ones as events.
type tracingCore struct {
	*testCore
	box    *Outbox
	events []plumtree.Event
}

func (c *tracingCore) admit(now time.Time, transient bool) {
	if c.box.Admit(now) {
		c.events = append(c.events, plumtree.Event{Kind: plumtree.Published, Transient: transient})
	}
}

func (c *tracingCore) Publish(now time.Time, body []byte, parent wire.Context) error {
	c.admit(now, false)
	return c.testCore.Publish(now, body, parent)
}

func (c *tracingCore) PublishTransient(now, accepted time.Time, body []byte, headed bool, parent wire.Context) error {
	c.admit(now, true)
	return c.testCore.PublishTransient(now, accepted, body, headed, parent)
}

type tracedDriver struct {
	*driver
	tracing *tracingCore
}

func newTracedDriver(cfg Config, hasDisk bool) tracedDriver {
	d := newDriver(cfg, hasDisk)
	core := &tracingCore{testCore: d.mesh, box: d.Outbox}
	d.core = core
	return tracedDriver{d, core}
}

// spansAt runs a turn at a time after the start, and returns the spans that end in it.
func (d tracedDriver) spansAt(at time.Duration) []plumtree.Event {
	d.now = testStart.Add(at)
	d.turn()
	events := d.tracing.events
	d.tracing.events = nil
	return d.EndSpans(d.now, events)
}

func TestAPublishSpanLastsUntilItsMessageIsAcknowledged(t *testing.T) {
	const s = time.Second
	sync := func(d tracedDriver, r Receipt) {
		d.acks.Wait([]Span{{r.Seq, r.Seq}}, new(testCaller))
		d.step()
	}
	for name, c := range map[string]struct {
		hasDisk        bool
		post           Post
		then           func(tracedDriver, Receipt)
		reported, took time.Duration
	}{
		"no acknowledgement":            {},
		"a sender that does not wait":   {hasDisk: true},
		"a transient message":           {hasDisk: true, post: Post{Transient: true, Async: true}},
		"one copy without a disk":       {post: Post{Copies: 1}},
		"a sync":                        {true, Post{Async: true}, sync, s / 2, s / 2},
		"a sync that never ends":        {true, Post{Copies: 1}, nil, CopiesLimit, CopiesLimit},
		"copies that are not requested": {true, Post{Copies: 2}, sync, CopiesWithin + s/2, 0}, // Reviews follow the sync at whole seconds.
		"a request that is answered": {false, Post{Copies: 2}, func(d tracedDriver, r Receipt) {
			d.now = d.now.Add(s / 2)
			d.await(r)
		}, CopiesWithin + s/2, CopiesWithin + s/2},
	} {
		d := newTracedDriver(Config{}, c.hasDisk)
		r := d.mustPost(c.post)
		var at time.Duration
		spans := d.spansAt(at)
		if c.then != nil {
			c.then(d, r)
		}
		for len(spans) == 0 && d.HasSpans() && at < time.Hour {
			at += s / 2
			spans = d.spansAt(at)
		}
		if len(spans) != 1 || at != c.reported || !spans[0].Start.Equal(testStart) || spans[0].End.Sub(testStart) != c.took || d.HasSpans() {
			t.Errorf("%s: after %v the spans are %+v", name, at, spans)
		}
	}
}

func TestOpenSpansAreLimitedAndEndWithThePeer(t *testing.T) {
	d := newTracedDriver(Config{Copies: 2}, false)
	ended := 0
	for range maxOpenSpans + 1 {
		d.mustPost(Post{})
		ended += len(d.spansAt(0))
	}
	if ended != 1 || d.SpansCutShort() != 1 {
		t.Errorf("%d spans have ended, and %d are counted", ended, d.SpansCutShort())
	}
	if other := d.EndSpans(d.now, []plumtree.Event{{Kind: plumtree.Published + 1}}); len(other) != 1 {
		t.Errorf("an event of another kind becomes %+v", other)
	}
	stop := testStart.Add(time.Second)
	if rest := d.CloseSpans(stop); len(rest) != maxOpenSpans || !rest[0].End.Equal(stop) || d.HasSpans() {
		t.Errorf("%d spans end with the peer", len(rest))
	}
}

func TestTheTracerDecidesOnceForEachMessage(t *testing.T) {
	unsampled, sampled := testParent, testParent
	unsampled.Sampled = false
	sampled.Sampled = true
	single := func(answer string) Tracer {
		return Tracer{
			Admit:       func(time.Time) bool { return answer != "" },
			AdmitSingle: func(time.Time, wire.Context, wire.TraceID) string { return answer },
		}
	}
	for name, c := range map[string]struct {
		tracer     Tracer
		post       Post
		parent     wire.Context
		traced     bool
		notSampled string
	}{
		"a message":                    {traced: true},
		"above the limit":              {tracer: single("")},
		"within the limit":             {tracer: single("limit"), traced: true},
		"a chosen single send":         {tracer: single(""), post: Post{Single: true}, traced: true},
		"a refused single send":        {tracer: single("limit"), post: Post{Single: true}, notSampled: "limit"},
		"a single send without a rule": {post: Post{Single: true}, traced: true},
		"a record":                     {post: Post{Topic: OwnTopics + "x"}},
		"a record, if those are on":    {tracer: Tracer{Records: true}, post: Post{Topic: OwnTopics + "x"}, traced: true},
		"a record in a sampled trace":  {post: Post{Topic: OwnTopics + "x"}, parent: sampled, traced: true},
		"a client's reply":             {post: Post{Topic: replyTopics + "x"}, traced: true},
		"an unsampled request's reply": {post: Post{Topic: replyTopics + "x"}, parent: unsampled},
	} {
		d := newTracedDriver(Config{Tracer: c.tracer}, false)
		c.post.Transient = true
		r, err := d.Accept(d.now, &c.post, c.parent)
		if spans := d.spansAt(0); err != nil || (len(spans) == 1) != c.traced || r.NotSampled != c.notSampled {
			t.Errorf("%s has %d spans, and the receipt %+v: %v", name, len(spans), r, err)
		}
	}
}
