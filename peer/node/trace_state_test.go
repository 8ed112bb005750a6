package node

import (
	"context"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"hearsay/internal/core/wire"
	"hearsay/peer/internal/format/tracing"
)

var callersSpan = wire.Context{Trace: wire.TraceID{1}, Span: wire.SpanID{2}, Sampled: true}

func TestTracestateAndBaggageReachReadersAndAnswers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := meshOf(t, 2, nil)
		want := tracing.State{Tracestate: "b=2,a=1", Baggage: "shop=7,user=ann%20b"}
		ctx := tracing.Continue(t.Context(), callersSpan, want)
		sub := l.listenTo(l.nodes[1], "t/#")
		value := Post{Topic: "t/value", Keep: true, Text: []byte("1")}
		_, err := l.nodes[0].SendAll(ctx, []Post{{Topic: "t/event"}, value, value})
		must(t, err)
		l.respond(l.nodes[1], "ask")
		answer, err := l.ask(ctx, l.nodes[0], Post{Topic: "ask"}).Next()
		must(t, err)
		messages := []Message{answer}
		for m := range sub.All(t.Context()) {
			if messages = append(messages, m); len(messages) == 4 {
				break
			}
		}
		for _, m := range messages {
			continued := InTraceOf(context.Background(), &m)
			if got := tracing.StateOf(continued); got != want || parentOf(continued) != callersSpan {
				t.Errorf("%s continues with %+v beneath %v", m.Topic, got, parentOf(continued))
			}
		}
	})
}

func TestTraceStateNeverCostsAMessage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := meshOf(t, 1, nil)
		n := l.nodes[0]
		with := func(baggage string) context.Context {
			return tracing.Continue(t.Context(), callersSpan, tracing.State{Baggage: baggage})
		}
		sub, err := n.Listen(ListenOptions{Own: true})
		must(t, err)
		own := []Header{{Key: "baggage", Value: "own=1"}}
		posts := []Post{
			{Text: []byte("no topic")},
			{Topic: "full", Text: make([]byte, wire.MaxBody-100)},
			{Topic: "own", Headers: own},
		}
		_, err = n.SendAll(with("k="+strings.Repeat("v", 200)), posts)
		must(t, err)
		for m := range sub.All(t.Context()) {
			if !slices.Equal(m.Headers, posts[0].Headers) || len(m.Text) != len(posts[0].Text) {
				t.Errorf("%q has the headers %v and %d bytes", m.Topic, m.Headers, len(m.Text))
			}
			if posts = posts[1:]; len(posts) == 0 {
				break
			}
		}
		if got := n.mustStatus().Faults.Limits["trace-state"]; got != 2 {
			t.Errorf("%d omitted headers are counted, want 2", got)
		}

		keyed := Post{Topic: "sale", Key: "17"}
		first, err := n.Send(with("try=1"), keyed)
		must(t, err)
		if retry, err := n.Send(with("try=2"), keyed); err != nil || retry.ID() != first.ID() {
			t.Errorf("a retry with other baggage is %s (%v), want %s", retry.ID(), err, first.ID())
		}
	})
}
