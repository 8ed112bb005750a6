package mqtt

import (
	"errors"
	"net/http"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/coder/websocket"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/mqtt/sessions"
	"hearsay/internal/core/mqtt/wills"
	"hearsay/internal/core/wire"
	"hearsay/peer/mqtt/internal/convert"
	"hearsay/peer/mqtt/internal/mqtttest"
	"hearsay/peer/node"
)

func TestABegunDeliveryIsRepeatedWithItsPacketIDAlsoAfterUnsubscribe(t *testing.T) {
	withLAN(t, 2, func(l *lan) {
		d := l.peers[0].connect("d", persistent)
		d.subscribe(1, "t")
		d.say("t", "1")
		d.want("1")
		d.say("t", "2")
		first := <-d.messages
		d.unsubscribe("t")
		d.say("t", "3")
		d.drop()
		if again := l.peers[1].resume("d").want("2")[0]; again.ID != first.ID || !again.Dup {
			l.t.Errorf("got %+v after %+v", again, first)
		}
	})
}

func TestFinerRulesOfTheStandard(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		p := l.peers[0]
		d := p.connect("d")
		properties := packet.Properties{{ID: packet.PayloadFormat}, {ID: packet.MessageExpiry, Number: 40_000_000}}
		d.publish(packet.Packet{Topic: "t/1", QoS: 1, Retain: true, Payload: []byte("x"), Properties: properties})
		d.subscribe(1, "t/1", "t/#")
		if got := d.want("x", "x")[0].Properties; !slices.Equal(got, properties) {
			l.t.Errorf("got %+v", got)
		}
		d.write(&packet.Packet{Type: packet.Publish, QoS: 1, ID: 1})
		d.wantEnd(packet.ProtocolError)
		d = p.connect("d", v311)
		d.write(&packet.Packet{Type: packet.Subscribe, ID: 1, Filters: []packet.Filter{{Text: "a/#/b"}}})
		d.wantEnd(0)
		for id, want := range map[string]packet.Reason{"d": packet.Success, "": packet.TooLarge} {
			got := try(l.t, p.socket(), id, property(packet.MaximumPacketSize, 10)).connack
			if got.Reason != want || len(packet.Append(nil, &got, packet.V5)) > 10 {
				l.t.Errorf("got %+v", got)
			}
		}
	})
}

func TestABridgeGetsNoEchoAndRevertsNoValue(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		p := l.peers[0]
		connect := func() *device {
			d := p.connect("site", v311, persistent, withWill("$SYS/broker/connection/site/state"), func(p *packet.Packet) { p.Login.Bridge = true })
			d.subscribe(1, "#")
			return d
		}
		bridge, local := connect(), p.connect("local")
		bridge.retain("changed/here", "18")
		bridge.retain("unchanged", "5")
		local.retain("changed/there", "off")
		if !bridge.want("off")[0].Retain {
			l.t.Error("the retain flag is lost")
		}
		bridge.drop()
		local.retain("changed/here", "21")
		time.Sleep(time.Second)

		there := map[string]string{"changed/here": "18", "changed/there": "on", "unchanged": "5"}
		bridge = connect()
		for topic, text := range there {
			bridge.retain(topic, text)
		}
		for _, m := range bridge.take() {
			there[m.Topic] = string(m.Payload)
		}
		for topic, want := range map[string]string{"changed/here": "21", "changed/there": "on", "unchanged": "5"} {
			if p.value(topic) != want || there[topic] != want {
				l.t.Errorf("%s is %q here and %q there, want %q", topic, p.value(topic), there[topic], want)
			}
		}
	})
}

func TestSysHasThisPeersFiguresAndCausesNoWrites(t *testing.T) {
	withLAN(t, 2, func(l *lan) {
		p := l.peers[0]
		l.peers[1].connect("elsewhere")
		d := p.connect("monitor", persistent)
		d.subscribe(1, "$SYS/broker/clients/connected")
		p.connect("second")
		time.Sleep(time.Minute)
		record := p.value(sessions.Topics + "#")
		p.connect("third")
		time.Sleep(time.Minute)
		if got := d.want("1", "2", "3"); !got[0].Retain || got[1].Retain || p.value(sessions.Topics+"#") != record {
			l.t.Errorf("got %+v", got)
		}
	})
}

func TestASysFigureIsSentWhenItDiffersFromWhatThatClientHas(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		p := l.peers[0]
		d := p.connect("monitor")
		time.Sleep(sysEvery + time.Second)
		visitor := p.connect("between two reports")
		d.subscribe(1, "$SYS/broker/clients/connected")
		visitor.leave()
		time.Sleep(sysEvery)
		d.want("2", "1")

		second := p.connect("second")
		second.subscribe(1, "$SYS/broker/clients/connected")
		time.Sleep(sysEvery)
		second.want("2")
	})
}

func TestTheWindowIsASetting(t *testing.T) {
	withLAN(t, 0, func(l *lan) {
		d := l.add(node.Config{}, Config{InFlight: 100}).connect("d", v311)
		d.subscribe(1, "t")
		d.say("t", numbered(1, 150)...)
		time.Sleep(time.Second)
		if len(d.messages) != 100 {
			l.t.Errorf("%d messages are in flight", len(d.messages))
		}
	})
}

func TestTheFiltersOfAllClientsAreBounded(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		p := l.peers[0]
		p.server.filterBytes.Add(maxFilterBytes - filterBytes - 1)
		first, second := p.connect("first"), p.connect("second")
		got := append(first.subscribe(1, "a"), second.subscribe(1, "b")...)
		first.leave()
		if got = append(got, second.subscribe(1, "b")...); !slices.Equal(got, []packet.Reason{1, packet.QuotaExceeded, 1}) {
			l.t.Errorf("got %#x", got)
		}
	})
}

func TestANativeAnswerIsCorrelatedAndStaysWithinTheACL(t *testing.T) {
	withLAN(t, 0, func(l *lan) {
		p := l.add(node.Config{}, Config{ACL: writeFile(l.t, filepath.Join(l.t.TempDir(), "acl"), "topic state/#\ntopic mine\ntopic read valve\n")})
		native, responder, d := p.listen(node.ListenOptions{}), watch(p), p.connect("guest")
		d.subscribe(1, "mine", "valve")
		data := packet.Property{ID: packet.CorrelationData, Text: "\x00id"}
		for topic, want := range map[string]error{"mine": nil, "valve": node.ErrNoRequest, wills.Topics + "x": node.ErrNoRequest} {
			properties := packet.Properties{{ID: packet.ResponseTopic, Text: topic}, data}
			d.publish(packet.Packet{Topic: "state/ask", QoS: 1, Properties: properties})
			_, err := p.Reply(l.t.Context(), &takeNative(native)[0], node.Post{Text: []byte(topic)})
			if got := responder.want("")[0].Properties; !errors.Is(err, want) || !slices.Equal(got, properties) {
				l.t.Errorf("%s: a native responder gets %v, and a client %+v", topic, err, got)
			}
		}
		if got := d.want("mine")[0].Properties; !slices.Equal(got, packet.Properties{data}) {
			l.t.Errorf("got %+v", got)
		}
	})
}

func TestASubscriberCanContinueANativeTrace(t *testing.T) {
	withLAN(t, 0, func(l *lan) {
		p := l.add(node.Config{Telemetry: new(recorder)}, Config{})
		d := watch(p)
		parent := wire.Context{Trace: wire.TraceID{1}, Span: wire.SpanID{2}, Sampled: true}
		_, err := p.Send(node.InTrace(l.t.Context(), parent), node.Post{Topic: "state/x"})
		must(l.t, err)
		got, _ := d.want("")[0].Properties.Find(packet.UserProperty)
		if span, _ := wire.ParseContext(got.Text); got.Key != convert.Traceparent || span.Trace != parent.Trace || !span.Sampled {
			l.t.Errorf("got %+v", got)
		}
	})
}

func TestAProgramMayCallAWebSocketByNameOnlyWithAPassword(t *testing.T) {
	t.Parallel()
	passwords := writeFile(t, filepath.Join(t.TempDir(), "passwords"), passwordsOf(t, "anna"))
	server, err := Start(mqtttest.LoneNode(t), Config{Listen: []string{"ws://127.0.0.1:0"}, Passwords: passwords, Anonymous: true})
	must(t, err)
	defer server.Close()
	for want, options := range map[packet.Reason][]option{packet.Success: {as("anna", "secret")}, packet.NotAuthorized: nil} {
		ws, _, err := websocket.Dial(t.Context(), server.Addrs()[0], &websocket.DialOptions{
			Host: "broker.example:9001", HTTPHeader: http.Header{"Origin": {"https://broker.example:9001"}, "User-Agent": {""}},
		})
		must(t, err)
		if got := try(t, websocket.NetConn(t.Context(), ws, websocket.MessageBinary), "d", options...).connack.Reason; got != want {
			t.Errorf("got %#x, want %#x", got, want)
		}
		_ = ws.CloseNow()
	}
}
