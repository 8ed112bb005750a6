package mqtt

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/mqtt/internal/convert"
	"hearsay/peer/node"
)

const printJobs = "$share/print/jobs"

func (p *peer) worker(id string, options ...option) *device {
	p.lan.t.Helper()
	d := p.connect(id, options...)
	if got := d.subscribe(1, printJobs); got[0] != 1 {
		d.t.Fatalf("%s gets %#x for its shared subscription", id, got[0])
	}
	return d
}

func keepAlive(seconds uint16) option {
	return func(p *packet.Packet) { p.Login.KeepAlive = seconds }
}

func payloads(list []packet.Packet) (texts []string) {
	for _, p := range list {
		texts = append(texts, string(p.Payload))
	}
	return texts
}

func without(texts, done []string) []string {
	return slices.DeleteFunc(texts, func(text string) bool { return slices.Contains(done, text) })
}

// wantShared wants each text once among the workers, and some at each. They all work at the same time, because the group
// moves the share of a worker that waits for its turn to an idle one.
func wantShared(want []string, workers ...*device) {
	t := workers[0].t
	t.Helper()
	shares := make([][]string, len(workers))
	var working sync.WaitGroup
	for i, d := range workers {
		working.Go(func() { shares[i] = payloads(d.take()) })
	}
	working.Wait()
	var got []string
	for i, share := range shares {
		if len(share) == 0 {
			t.Errorf("worker %d has got nothing", i)
		}
		got = append(got, share...)
	}
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		t.Fatalf("got %d messages, want %d: %.20q", len(got), len(want), got)
	}
}

// hold returns the messages that have come, and acknowledges none.
func (d *device) hold() (list []packet.Packet) {
	time.Sleep(d.patience)
	for len(d.messages) > 0 {
		list = append(list, <-d.messages)
	}
	return list
}

func (d *device) acknowledge(list ...packet.Packet) {
	for _, p := range list {
		d.write(&packet.Packet{Type: packet.Puback, ID: p.ID})
	}
}

func (d *device) ping() {
	d.t.Helper()
	d.write(&packet.Packet{Type: packet.Pingreq})
	d.answer(packet.Pingresp)
}

func TestEachSharedMessageGoesToOneMemberOfEachGroup(t *testing.T) {
	withLAN(t, 3, func(l *lan) {
		pub := l.peers[0].connect("pub")
		pub.retain("jobs", "before")
		pub.say("jobs", "before")
		a, b, c := l.peers[0].worker("a"), l.peers[1].worker("b", v311), l.peers[1].worker("c", persistent)
		other := l.peers[2].connect("other")
		other.subscribe(0, "$share/audit/jobs")
		l.peers[0].send(node.Post{Topic: printJobs, Text: []byte("no job")})
		texts := numbered(1, 200)
		pub.say("jobs", texts[:100]...)
		for _, text := range texts[100:] {
			pub.publish(packet.Packet{Topic: "jobs", Payload: []byte(text)})
		}
		wantShared(texts, a, b, c)
		wantShared(texts, other)
	})
}

func TestNothingIsLostRightBehindSubackOrTheClientsOwnSubscribe(t *testing.T) {
	withLAN(t, 2, func(l *lan) {
		pub := l.peers[0].connect("pub")
		d := l.peers[1].worker("a")
		pub.publish(packet.Packet{Topic: "jobs", Payload: []byte("transient")})
		pub.say("jobs", "event")
		wantShared([]string{"transient", "event"}, d)
		second := l.peers[0].worker("b")
		for _, text := range numbered(1, 50) {
			pub.publish(packet.Packet{Topic: "jobs", Payload: []byte(text)})
		}
		wantShared(numbered(1, 50), d, second)
		list := l.peers[0].readers()
		if len(list) != 1 || list[0].Name != printJobs || len(list[0].Members) != 2 || !slices.Contains([]string{"a", "b"}, list[0].Members[0].Label) {
			l.t.Errorf("the readers are %+v, want the group with its clients' IDs", list)
		}

		d.write(&packet.Packet{Type: packet.Subscribe, ID: 1, Filters: []packet.Filter{{Text: "$share/g/own"}}})
		d.ping() // before SUBACK
		d.say("elsewhere", "likewise")
		d.publish(packet.Packet{Topic: "own", Payload: []byte("mine")})
		d.answer(packet.Suback)
		d.want("mine")
	})
}

func TestOthersGetWhatAMemberHasNotAcknowledged(t *testing.T) {
	withLAN(t, 2, func(l *lan) {
		a, b := l.peers[0].worker("a"), l.peers[1].worker("b")
		l.peers[0].connect("pub").say("jobs", numbered(1, 100)...)
		held := a.hold()
		if len(held) != defaultMemberWindow {
			l.t.Fatalf("a member has %d jobs at once", len(held))
		}
		a.acknowledge(held[0], held[1], held[3])
		a.drop()
		wantShared(without(numbered(1, 100), payloads(held[:2])), b)
	})
}

func TestUnsubscribeAwaitsTheJobsInFlightAndRepeatsNone(t *testing.T) {
	withLAN(t, 2, func(l *lan) {
		a, b := l.peers[0].worker("a", property(packet.ReceiveMaximum, 2)), l.peers[1].worker("b")
		l.peers[0].connect("pub").say("jobs", numbered(1, 50)...)
		held := a.hold()
		if len(held) != 2 {
			l.t.Fatalf("%d jobs have come, with a Receive Maximum of 2", len(held))
		}
		a.write(&packet.Packet{Type: packet.Unsubscribe, ID: 1, Filters: []packet.Filter{{Text: printJobs}}})
		a.answer(packet.Unsuback)
		time.Sleep(5 * time.Second)
		a.acknowledge(held...)
		wantShared(without(numbered(1, 50), payloads(held)), b)
		a.want()
	})
}

func TestOnlyAPersistentSessionKeepsItsGroup(t *testing.T) {
	withLAN(t, 3, func(l *lan) {
		pub := l.peers[2].connect("pub")
		l.peers[0].worker("clean").leave()
		pub.say("jobs", "for nobody")
		time.Sleep(time.Second)
		a := l.peers[0].worker("a", persistent)
		a.want()
		a.leave()
		pub.say("jobs", "waits")
		a = l.peers[1].resume("a")
		a.want("waits")

		b := l.peers[0].worker("b")
		a.leave()
		pub.say("jobs", numbered(1, 30)...)
		wantShared(numbered(1, 30), b)
		a = l.peers[2].resume("a")
		a.want()
		l.peers[0].kill()
		pub.say("jobs", numbered(31, 60)...)
		time.Sleep(20 * time.Second)
		wantShared(numbered(31, 60), a)
	})
}

func TestQoS0ConfirmsWhenWritten(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		p := l.peers[0]
		d := p.connect("a", persistent)
		d.subscribe(0, printJobs)
		p.connect("pub").say("jobs", numbered(1, 100)...)
		wantShared(numbered(1, 100), d)
		d.drop()
		p.resume("a").want()
	})
}

func TestAHungHandlerLosesItsShareThoughItPings(t *testing.T) {
	withLAN(t, 2, func(l *lan) {
		hung, b := l.peers[0].worker("hung", keepAlive(60)), l.peers[1].worker("b")
		l.peers[0].connect("pub").say("jobs", numbered(1, 100)...)
		first := payloads(b.take())
		for range 8 {
			time.Sleep(10 * time.Second)
			hung.ping()
		}
		hung.wantEnd(packet.Administrative)
		wantShared(without(numbered(1, 100), first), b)
		if l.lines("raise its keep-alive") == 0 || l.peers[0].status().MQTT.Refused["stalled"] != 1 {
			l.t.Error("the peer has not said why the connection ends")
		}
	})
}

func TestJobsThatWaitBehindOtherMessagesDoNotEndASlowClient(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		d := l.peers[0].worker("slow")
		d.subscribe(1, "other")
		pub := l.peers[0].connect("pub")
		pub.say("other", numbered(1, 10)...)
		time.Sleep(time.Second)
		pub.say("jobs", "job")
		for _, p := range d.hold() {
			time.Sleep(20 * time.Second)
			d.acknowledge(p)
		}
		d.ping()
	})
}

func TestASharedMessageHasItsPartsItsExpiryAndItsIdentifier(t *testing.T) {
	withLAN(t, 2, func(l *lan) {
		d := l.peers[1].connect("a", persistent)
		d.write(&packet.Packet{
			Type: packet.Subscribe, ID: 1, Filters: []packet.Filter{{Text: printJobs, Options: 1}}, Properties: packet.Properties{{ID: packet.SubscriptionID, Number: 7}},
		})
		d.answer(packet.Suback)
		d.leave()
		pub := l.peers[0].connect("pub")
		large := bytes.Repeat([]byte("large "), 40_000)
		expiry := func(seconds uint32) packet.Properties {
			return packet.Properties{{ID: packet.MessageExpiry, Number: seconds}}
		}
		pub.publish(packet.Packet{Topic: "jobs", QoS: 1, Payload: []byte("expired"), Properties: expiry(5)})
		pub.publish(packet.Packet{Topic: "jobs", QoS: 1, Retain: true, Payload: large, Properties: expiry(100)})
		time.Sleep(20 * time.Second)
		got := l.peers[1].resume("a").want(string(large))[0]
		if left := got.Properties.Number(packet.MessageExpiry, 0); got.Retain || left < 70 || left > 80 || got.Properties.Number(packet.SubscriptionID, 0) != 7 {
			l.t.Errorf("retain is %v, and the properties are %+v", got.Retain, got.Properties)
		}
	})
}

func TestAClientTakesNoJobsThatItMayNotRead(t *testing.T) {
	withLAN(t, 0, func(l *lan) {
		acl := filepath.Join(l.t.TempDir(), "acl")
		const rules = "topic write #\npattern read jobs/%c\n"
		p := l.add(node.Config{}, Config{ACL: writeFile(l.t, acl, rules)})
		a, b, pub := p.connect("a"), p.connect("b"), p.connect("pub")
		if got := b.subscribe(1, "$share/g/jobs/+", "$share/g/jobs/a"); got[0] != packet.NotAuthorized || got[1] != packet.NotAuthorized {
			l.t.Fatalf("SUBACK has %#x", got)
		}
		change := func(text string) {
			writeFile(l.t, acl, text)
			time.Sleep(5 * time.Second)
		}
		change("topic #\n")
		a.subscribe(1, "$share/g/jobs/a")
		b.subscribe(1, "$share/g/jobs/a")
		change(rules)
		pub.say("jobs/a", numbered(1, 30)...)
		wantShared(numbered(1, 30), a)
		b.want()
		change("topic #\n")
		pub.say("jobs/a", numbered(1, 30)...)
		wantShared(numbered(1, 30), a, b)
	})
}

func TestBadSharedSubscriptionsAreRefused(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		p := l.peers[0]
		native, err := p.Join(l.t.Context(), node.GroupOptions{Name: "$share/taken/t", Topics: []string{"other"}})
		must(l.t, err)
		defer native.Close()
		d := p.connect("a", persistent)
		for text, want := range map[string]packet.Reason{
			"$share": packet.BadFilter, "$share/g/": packet.BadFilter, "$share//t": packet.BadFilter, "$share/+/t": packet.BadFilter,
			"$share/g/a#": packet.BadFilter, "$share/g/$hearsay/#": packet.NotAuthorized, "$share/taken/t": packet.Unspecified,
		} {
			if got := d.subscribe(1, text, "plain"); got[0] != want || got[1] != 1 {
				l.t.Errorf("%s gets %#x", text, got)
			}
		}
		p.server.members.Add(maxMembers)
		if got := d.subscribe(1, printJobs); got[0] != packet.QuotaExceeded {
			l.t.Errorf("a member beyond the limit gets %#x", got)
		}
		if got := p.status().MQTT.Clients[0].Filters; got != 1 {
			l.t.Errorf("the client has %d filters", got)
		}
		d.write(&packet.Packet{Type: packet.Subscribe, ID: 1, Filters: []packet.Filter{{Text: printJobs, Options: packet.NoLocal}}})
		d.wantEnd(packet.ProtocolError)
	})
}

func TestAGroupThatWasAwayForTooLongIsTold(t *testing.T) {
	withLAN(t, 0, func(l *lan) {
		p := l.add(node.Config{Retain: time.Minute}, Config{})
		p.worker("a", persistent).leave()
		pub := p.connect("pub")
		pub.say("jobs", "gone")
		time.Sleep(5 * time.Minute)
		pub.say("jobs", "kept")
		got := p.resume("a").want("kept")[0]
		if told := fmt.Sprint(got.Properties); !strings.Contains(told, convert.MissedProperty) || p.status().MQTT.Missed == 0 {
			l.t.Errorf("the loss is not told: %s", told)
		}
	})
}
