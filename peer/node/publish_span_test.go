package node

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/mesh"
	"hearsay/internal/core/plumtree"
	"hearsay/internal/core/send/outbox"
	"hearsay/internal/core/wire"
)

// eventLog is a Telemetry that traces everything, and keeps the events of messages.
type eventLog struct {
	records bool // it asks for traces of the peer's own records

	mu       sync.Mutex
	events   []plumtree.Event
	admitted int // how often the trace limit was asked
}

func (*eventLog) Sample(wire.Context, wire.TraceID) bool                   { return true }
func (*eventLog) Overlay(...overlay.Event)                                 {}
func (*eventLog) Announced(...mesh.Announced)                              {}
func (*eventLog) AdmitSingle(time.Time, wire.Context, wire.TraceID) string { return "" }
func (l *eventLog) TracesRecords() bool                                    { return l.records }

func (l *eventLog) Admit(time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.admitted++
	return true
}

func (l *eventLog) Broadcast(events ...plumtree.Event) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.events = append(l.events, events...)
}

// of returns the events of a kind whose topics have a prefix, once the nodes are idle.
func (l *eventLog) of(kind plumtree.EventKind, prefix string) []plumtree.Event {
	synctest.Wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	other := func(e plumtree.Event) bool { return e.Kind != kind || !strings.HasPrefix(e.Topic, prefix) }
	return slices.DeleteFunc(slices.Clone(l.events), other)
}

func TestAPublishSpanLastsUntilTheAcknowledgement(t *testing.T) {
	const stall = 300 * time.Millisecond
	for name, c := range map[string]struct {
		post    Post
		stalled int // the machine whose disk is slow
		want    time.Duration
	}{
		"its own disk":         {Post{Copies: 1}, 0, stall},
		"written ahead":        {Post{Key: "k"}, 0, stall},
		"a value":              {Post{Keep: true, Copies: 1}, 0, stall},
		"a neighbor's disk":    {Post{Copies: 2}, 1, stall},
		"too few copies":       {Post{Copies: 3}, 1, outbox.CopiesWithin},
		"no wait":              {Post{}, 0, 0},
		"no wait, on request":  {Post{Copies: Unsynced, Async: true}, 0, 0},
		"a wait never started": {Post{Copies: 2, Async: true}, 1, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				machines := []*machine{newMachine(t), newMachine(t)}
				log := new(eventLog)
				l := newLAN(t, 1, 2, func(i int, cfg *Config) {
					machines[i-1].configure(i, cfg)
					cfg.Telemetry = log
				})
				time.Sleep(time.Minute)
				time.AfterFunc(stall, machines[c.stalled].stallSyncs())
				post := c.post
				post.Topic = "sale"
				post.Text = []byte("1")
				began := time.Now()
				if _, err := l.nodes[0].Send(t.Context(), post); err != nil && post.Copies != 3 {
					t.Fatal(err)
				}
				time.Sleep(2 * outbox.CopiesWithin)
				spans := log.of(plumtree.Published, "sale")
				if len(spans) != 1 {
					t.Fatalf("the publications are %+v", spans)
				}
				if took := spans[0].End.Sub(began); !spans[0].Start.Equal(began) || took < c.want || took > c.want+50*time.Millisecond {
					t.Errorf("the span lasts from %v to %v, want from 0 to %v", spans[0].Start.Sub(began), took, c.want)
				}
				for _, sync := range log.of(plumtree.Synced, "sale") {
					if sync.Start.Before(spans[0].Start) {
						t.Errorf("the sync begins %v before its parent", spans[0].Start.Sub(sync.Start))
					}
				}
			})
		})
	}
}

func TestOpenPublishSpansAreBoundedAndEndWithTheNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		log := new(eventLog)
		n := newLAN(t, 1, 1, func(_ int, c *Config) { c.Telemetry = log }).nodes[0]
		const sent, room = 4100, 4096
		for range sent {
			_, err := n.Send(t.Context(), Post{Topic: "sale", Copies: 2, Async: true})
			must(t, err)
		}
		early := len(log.of(plumtree.Published, "sale"))
		if counted := n.mustStatus().Faults.Limits["open-spans"]; early != sent-room || counted != sent-room {
			t.Errorf("%d spans have ended early, and %d are counted, want %d", early, counted, sent-room)
		}
		_ = n.Close() // no other peer has the messages
		if got := len(log.of(plumtree.Published, "sale")); got != sent {
			t.Errorf("%d of %d messages have a span", got, sent)
		}
	})
}

func TestThePeersOwnRecordsAreTracedOnlyOnRequest(t *testing.T) {
	for _, records := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			log := &eventLog{records: records}
			s := newWorkshop(t, 2, func(_ int, c *Config) { c.Telemetry = log })
			s.join(s.nodes[0], billing)
			_, err := s.nodes[0].Members(t.Context())
			must(t, err)
			time.Sleep(2 * time.Minute)
			own := len(log.of(plumtree.Published, outbox.OwnTopics))
			log.mu.Lock()
			admitted := log.admitted
			log.mu.Unlock()
			if (own > 0) != records || admitted != own {
				t.Errorf("with records=%v, %d are traced, and %d count against the limit", records, own, admitted)
			}
			_, err = s.nodes[0].Members(InTrace(context.Background(), wire.Context{Trace: wire.TraceID{1}, Span: wire.SpanID{2}, Sampled: true}))
			must(t, err)
			outside := func(e plumtree.Event) bool { return e.Context.Trace != wire.TraceID{1} }
			if asked := slices.DeleteFunc(log.of(plumtree.Published, outbox.OwnTopics), outside); len(asked) < 2 {
				t.Errorf("a sampled caller's trace has %d publications, want the question and an answer", len(asked))
			}
		})
	}
}

func TestTheHopsOfMessagesMissedWhileOffAreInTheirTraces(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m := newMachine(t)
		publisher, returned := new(eventLog), new(eventLog)
		configure := func(i int, c *Config) {
			c.Telemetry = publisher
			if i == 2 {
				m.configure(i, c)
				c.Telemetry = returned
			}
		}
		l := newLAN(t, 1, 2, configure)
		time.Sleep(10 * time.Second)
		send := func(topic string) {
			_, err := l.nodes[0].Send(t.Context(), Post{Topic: topic})
			must(t, err)
		}
		send("first")
		time.Sleep(time.Second)
		must(t, l.nodes[1].Close())
		for range 10 {
			send("missed")
		}
		time.Sleep(10 * time.Second)
		l.start(2, 2, configure)
		time.Sleep(10 * time.Second)
		hops := returned.of(plumtree.Processed, "missed")
		for _, published := range publisher.of(plumtree.Published, "missed") {
			isItsHop := func(e plumtree.Event) bool { return e.Parent == published.Context && e.Outcome == plumtree.Delivered }
			if !slices.ContainsFunc(hops, isItsHop) {
				t.Errorf("message %d has no hop to the peer that returned", published.Seq)
			}
		}
		if len(hops) != 10 {
			t.Errorf("there are %d hops, want 10", len(hops))
		}
	})
}

func TestAGroupsSpanCoversTheWaitForAMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		spans := make(deliverySpans, 1)
		s := newWorkshop(t, 2, func(_ int, c *Config) { c.Telemetry = spans })
		s.join(s.nodes[0], billing).Close()
		began := time.Now()
		s.publish(1, s.nodes[1])
		time.Sleep(time.Minute)
		_, err := s.join(s.nodes[0], billing).Next(t.Context())
		must(t, err)
		if d := <-spans; d.Start.Sub(began).Abs() > time.Second || !d.End.Equal(time.Now()) {
			t.Errorf("the span lasts from %v to %v, want from 0 to %v", d.Start.Sub(began), d.End.Sub(began), time.Since(began))
		}
	})
}
