package mqtt

import (
	"context"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hearsay/internal/core/member/overlay"
	"hearsay/internal/core/mesh"
	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/plumtree"
	"hearsay/internal/core/wire"
	"hearsay/internal/nightly"
	"hearsay/internal/testkit"
	"hearsay/peer/internal/diag/attempt"
	"hearsay/peer/internal/format/parts"
	"hearsay/peer/mqtt/internal/convert"
	"hearsay/peer/mqtt/internal/transport"
	"hearsay/peer/node"
)

func TestEveryQoSCrossesPeersAndSubscribersGetOneAtMost(t *testing.T) {
	withLAN(t, 3, func(l *lan) {
		sub := l.peers[2].connect("sub", v311)
		if got := sub.subscribe(2, "t/+", "t/#", "$hearsay/#"); !slices.Equal(got, []packet.Reason{1, 1, 0x80}) {
			l.t.Errorf("SUBACK has %v", got)
		}
		pub := l.peers[0].connect("", v311)
		for qos := range byte(3) {
			pub.publish(packet.Packet{Topic: "t/a", QoS: qos, Payload: []byte("x")})
			if got := sub.want("x")[0]; got.QoS != min(qos, 1) || got.Topic != "t/a" || got.Retain {
				l.t.Errorf("QoS %d comes as %+v", qos, got)
			}
		}
		if s := l.peers[0].status(); s.Messages.Published != 2 || s.MQTT.Received != 3 {
			l.t.Errorf("QoS 0 should be transient: %d events of %d", s.Messages.Published, s.MQTT.Received)
		}
		want := node.MQTTClient{ID: "sub", Addr: "pipe", Transport: "tcp", Protocol: "3.1.1", SinceMS: 6000, Filters: 2, Delivered: 3}
		got := l.peers[2].status().MQTT.Clients
		if len(got) == 1 {
			want.SinceMS = got[0].SinceMS
		}
		if !slices.Equal(got, []node.MQTTClient{want}) {
			l.t.Errorf("the status lists %+v", got)
		}
		sub.write(&packet.Packet{Type: packet.Unsubscribe, ID: 2, Filters: []packet.Filter{{Text: "t/+"}, {Text: "t/#"}}})
		sub.answer(packet.Unsuback)
		pub.say("t/a", "late")
		sub.want()
	})
}

func TestPropertiesAreHeadersInBothDirections(t *testing.T) {
	withLAN(t, 2, func(l *lan) {
		native, err := l.peers[1].Node.Listen(node.ListenOptions{})
		must(l.t, err)
		sub := l.peers[1].connect("sub")
		sub.subscribe(1, "#")
		properties := packet.Properties{
			{ID: packet.ContentType, Text: "text/plain"}, {ID: packet.ResponseTopic, Text: "back"}, {ID: packet.CorrelationData, Text: "\x00\xff"},
			{ID: packet.PayloadFormat, Number: 1}, {ID: packet.UserProperty, Key: "a", Text: "1"}, {ID: packet.UserProperty, Key: "a", Text: "2"},
			{ID: packet.UserProperty, Key: "$keep", Text: "3"}, {ID: packet.UserProperty, Key: "mqtt-parts", Text: "1 0 x"}, {ID: packet.UserProperty},
			{ID: packet.MessageExpiry, Number: 60},
		}
		l.peers[0].connect("pub").publish(packet.Packet{Topic: "t", QoS: 1, Properties: properties, Payload: []byte("x")})
		if got := sub.want("x")[0].Properties; !reflect.DeepEqual(got, properties) {
			l.t.Errorf("got %+v", got)
		}
		batch, err := native.Next(l.t.Context())
		must(l.t, err)
		if m := &batch[0]; convert.Header(m, "reply-to") != "back" || convert.Header(m, "a") != "1" || m.TTL != time.Minute {
			l.t.Errorf("a native reader gets %+v", m)
		}

		l.peers[0].send(node.Post{Text: []byte("plain")})
		l.peers[0].send(node.Post{Topic: "bad\uffff", Text: []byte("skipped")})
		l.peers[0].send(node.Post{Topic: "t", Text: []byte("y"), Headers: []node.Header{{Key: "bad", Value: "a\nb"}, {Key: "good", Value: "c"}}})
		if got := sub.want("y")[0].Properties; len(got) != 1 || got[0].Key != "good" {
			l.t.Errorf("got %+v", got)
		}
	})
}

func TestAClientAnswersANativeRequest(t *testing.T) {
	withLAN(t, 2, func(l *lan) {
		d := l.peers[1].connect("responder")
		d.subscribe(1, "ping")
		go func() {
			replyTo, _ := (<-d.messages).Properties.Find(packet.ResponseTopic)
			d.publish(packet.Packet{Topic: replyTo.Text, Payload: []byte("pong")})
		}()
		ctx, cancel := context.WithTimeout(l.t.Context(), 5*time.Second)
		defer cancel()
		answers, err := l.peers[0].Ask(ctx, node.Post{Topic: "ping"})
		must(l.t, err)
		for m := range answers.All() {
			if string(m.Text) == "pong" {
				return
			}
		}
		l.t.Error("no answer")
	})
}

func TestOptionsOfASubscription(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		d, other := l.peers[0].connect("d"), l.peers[0].connect("other")
		other.publish(packet.Packet{Topic: "t", Retain: true, Payload: []byte("kept")})
		time.Sleep(time.Second)
		d.subscribe(1|packet.RetainedNever, "t")
		d.want()
		d.subscribe(1|packet.RetainedIfNew, "t")
		d.want()
		d.subscribe(1|packet.NoLocal|packet.RetainAsPublished, "t")
		if got := d.want("kept")[0]; !got.Retain || got.QoS != 0 {
			l.t.Errorf("the retained message of QoS 0 comes as %+v", got)
		}
		d.say("t", "own")
		other.retain("t", "new")
		if !d.want("new")[0].Retain {
			l.t.Error("the retain flag is lost")
		}
		for id, filter := range map[uint32]string{5: "u/+", 6: "u/#"} {
			d.write(&packet.Packet{Type: packet.Subscribe, ID: 1, Filters: []packet.Filter{{Text: filter}}, Properties: packet.Properties{{ID: packet.SubscriptionID, Number: id}}})
			d.answer(packet.Suback)
		}
		other.retain("u/1", "once")
		if got := d.want("once")[0]; len(got.Properties) != 2 || got.Properties[0].Number+got.Properties[1].Number != 11 || got.Retain {
			l.t.Errorf("got %+v", got)
		}
	})
}

func TestRetainedMessagesAreKeptValues(t *testing.T) {
	withLAN(t, 2, func(l *lan) {
		live := l.peers[1].connect("live")
		live.subscribe(1, "v/#")
		pub := l.peers[0].connect("pub")
		pub.retain("v/cleared", "1")
		pub.retain("v/cleared", "")
		pub.publish(packet.Packet{Topic: "v/brief", QoS: 1, Retain: true, Payload: []byte("2"), Properties: packet.Properties{{ID: packet.MessageExpiry, Number: 1}}})
		l.peers[0].send(node.Post{Topic: "v/native", Keep: true, Text: []byte("3")})
		live.want("1", "", "2", "3")
		live.want() // an expiry is no message
		late := l.peers[1].connect("late")
		late.subscribe(1, "v/#")
		late.want("3")
	})
}

func TestThreeThousandFiltersGetTenThousandRetainedMessages(t *testing.T) {
	nightly.Long(t)
	withLAN(t, 1, func(l *lan) {
		var posts []node.Post
		for i := range 10_000 {
			posts = append(posts, node.Post{Topic: fmt.Sprintf("home/device-%d/sensor-%d", i%3000, i), Keep: true, Text: []byte("x")})
		}
		_, err := l.peers[0].SendAll(l.t.Context(), posts)
		must(l.t, err)
		d := l.peers[0].connect("home", persistent)
		got := 0
		for some := range slices.Chunk(numbered(0, 2999), 500) {
			for i := range some {
				some[i] = "home/device-" + some[i] + "/+"
			}
			if reasons := d.subscribe(1, some...); slices.Max(reasons) != 1 {
				l.t.Fatalf("a filter is refused with %#x", slices.Max(reasons))
			}
			got += len(d.take())
		}
		d.leave()
		l.peers[0].send(node.Post{Topic: "home/device-2999/x", Text: []byte("queued")})
		l.peers[0].resume("home").want("queued")
		if got != len(posts) {
			l.t.Errorf("got %d", got)
		}
	})
}

func noise(size int) string {
	b := make([]byte, size)
	_, _ = rand.NewChaCha8([32]byte{byte(size)}).Read(b) // it never fails
	return string(b)
}

func TestLargePayloadsArriveWhole(t *testing.T) {
	withLAN(t, 2, func(l *lan) {
		largest, queued, smaller := noise(4<<20), noise(1<<20+1), noise(245_001)
		away := l.peers[1].connect("away", persistent)
		away.subscribe(1, "queue")
		away.leave()
		live := l.peers[1].connect("live")
		live.subscribe(0, "live")
		pub := l.peers[0].connect("pub")
		pub.publish(packet.Packet{Topic: "live", Payload: []byte(smaller)})
		live.want(smaller)
		pub.retain("big", largest)
		pub.say("queue", queued, smaller)

		newcomer := l.add(node.Config{}, Config{})
		late := newcomer.connect("late")
		late.subscribe(1, "big")
		late.want(largest)
		newcomer.resume("away").want(queued, smaller)
		for _, text := range []string{smaller, "small", ""} {
			pub.retain("big", text)
			late.want(text)
			kept, err := newcomer.Values(l.t.Context(), parts.Topics+"#")
			if want := len(text) / 61_000; err != nil || len(kept) != want {
				l.t.Errorf("%d parts are kept, want %d: %v", len(kept), want, err)
			}
		}
	})
}

func TestAPayloadWithoutRoomLeavesTheOldOne(t *testing.T) {
	withLAN(t, 0, func(l *lan) {
		p := l.add(node.Config{RetainBytes: 8 << 20}, Config{})
		d := p.connect("d")
		d.retain("a", noise(100_000))
		for _, topic := range []string{"b", "c", "d"} {
			d.retain(topic, noise(512<<10))
		}
		if reason := d.publish(packet.Packet{Topic: "a", QoS: 1, Retain: true, Payload: []byte(noise(512 << 10))}); reason != packet.QuotaExceeded {
			l.t.Errorf("got %#x", reason)
		}
		d.subscribe(1, "a")
		d.want(noise(100_000))
	})
}

func TestAPayloadThatWasHalfReplacedCountsAsMissedAndOrphansAreSwept(t *testing.T) {
	testkit.Slow(t)
	nightly.Long(t)
	withLAN(t, 1, func(l *lan) {
		p := l.peers[0]
		d := p.connect("d")
		d.retain("big", noise(200_000))
		// As a peer leaves it that dies between two parts.
		p.send(node.Post{Topic: parts.Of("big") + "3", Keep: true, Hidden: true, Text: []byte("new"), Headers: []node.Header{{Key: convert.HeaderTopic, Value: "big"}}})
		time.Sleep(20 * time.Minute) // until the log no longer has the earlier parts
		d.subscribe(1, "big")
		time.Sleep(time.Minute)
		p.send(node.Post{Topic: "big", Keep: true, Text: []byte("native")})
		if got := d.want("native")[0].Properties; len(got) != 1 || got[0].Key != convert.MissedProperty || got[0].Text != "1" {
			l.t.Errorf("the client is told %+v", got)
		}
		time.Sleep(2*sweepEvery + time.Minute)
		if s := p.status(); s.Values.Count != 1 || s.MQTT.Missed != 1 || s.Messages.KnownLosses == 0 {
			l.t.Errorf("%d values, %d missed", s.Values.Count, s.MQTT.Missed)
		}
	})
}

func TestHeadsThatWereImportedWithoutTheirPartsHoldNobodyUp(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		p := l.peers[0]
		live := p.connect("live")
		live.subscribe(1, "#")
		manifest := []node.Header{{Key: parts.Header, Value: "2 00000001 gone"}}
		p.send(node.Post{Topic: "big", Keep: true, Text: []byte("head"), Headers: manifest})
		p.send(node.Post{Topic: "small", Keep: true, Text: []byte("next")})
		live.want("next") // its patience is shorter than partsWithin
		late := p.connect("late")
		late.subscribe(1, "#")
		late.want("next")
		if missed := p.status().MQTT.Missed; missed != 2 {
			l.t.Errorf("%d count as missed", missed)
		}
	})
}

func TestTheClientsLimitsAreKept(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		d := l.peers[0].connect("d", property(packet.ReceiveMaximum, 2), property(packet.MaximumPacketSize, 100))
		d.subscribe(1, "t")
		l.peers[0].connect("pub").say("t", "1", strings.Repeat("x", 100), "2", "3", "4")
		time.Sleep(time.Minute)
		if len(d.messages) != 2 {
			l.t.Errorf("%d messages are in flight", len(d.messages))
		}
		d.want("1", "2", "3", "4")
	})
}

func TestAStalledSubscriberHoldsUpNobodyAndIsDisconnected(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		p := l.peers[0]
		stalled, quick := p.connect("stalled"), p.connect("quick")
		stalled.subscribe(0, "t")
		quick.subscribe(1, "t")
		texts := numbered(1, 2000)
		p.connect("pub").say("t", texts...)
		quick.want(texts...)
		time.Sleep(2 * transport.StallFor)
		if s := p.status().MQTT; s.Refused["stalled"] != 1 || s.Connections != 2 {
			l.t.Errorf("got %+v", s)
		}
	})
}

// recorder samples only what a parent has sampled.
type recorder struct {
	mu         sync.Mutex
	deliveries []attempt.Delivery
}

func (*recorder) Sample(parent wire.Context, _ wire.TraceID) bool { return parent.Sampled }
func (*recorder) Overlay(...overlay.Event)                        {}
func (*recorder) Broadcast(...plumtree.Event)                     {}
func (*recorder) Announced(...mesh.Announced)                     {}

func (r *recorder) Delivered(d *attempt.Delivery) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.deliveries = append(r.deliveries, *d)
}

func TestATraceparentIsContinuedToTheDelivery(t *testing.T) {
	withLAN(t, 0, func(l *lan) {
		const trace = "4bf92f3577b34da6a3ce929d0e0e4736"
		r := new(recorder)
		d := l.add(node.Config{Telemetry: r}, Config{Telemetry: r}).connect("d")
		d.subscribe(1, "t")
		d.say("t", "untraced")
		d.publish(packet.Packet{Topic: "t", QoS: 1, Payload: []byte("traced"), Properties: packet.Properties{
			{ID: packet.UserProperty, Key: "traceparent", Text: "00-" + trace + "-00f067aa0ba902b7-01"},
		}})
		got := d.want("untraced", "traced")
		if len(got[0].Properties) != 0 || len(got[1].Properties) != 1 {
			l.t.Fatalf("got %+v", got)
		}
		r.mu.Lock()
		defer r.mu.Unlock()
		if len(r.deliveries) != 1 || r.deliveries[0].Parent.Trace.String() != trace || r.deliveries[0].ClientID != "d" {
			l.t.Fatalf("got %+v", r.deliveries)
		}
		if parent := got[1].Properties[0].Text; parent != r.deliveries[0].Parent.String() {
			l.t.Errorf("the subscriber's parent is %s, and the publication is %v", parent, r.deliveries[0].Parent)
		}
	})
}
