package mqtt

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/node"
)

func TestAcknowledgementsFollowThePeersCopies(t *testing.T) {
	withLAN(t, 0, func(l *lan) {
		p := l.add(node.Config{Copies: 2}, Config{})
		sub := p.connect("sub", persistent) // a session needs no second copy
		sub.subscribe(1, "t")

		d := p.connect("new")
		for _, text := range []string{"refused", "under the same packet ID"} {
			d.write(&packet.Packet{Type: packet.Publish, Topic: "t", QoS: 2, ID: 9, Payload: []byte(text)})
			got := d.answer(packet.Pubrec)
			if why, _ := got.Properties.Find(packet.ReasonString); got.Reason != packet.Unacceptable || !strings.Contains(why.Text, "1 of 2 copies") {
				t.Errorf("a lone peer answers %+v", got)
			}
			sub.want(text)
		}

		old := p.connect("old", v311)
		old.write(&packet.Packet{Type: packet.Publish, Topic: "u", QoS: 1, ID: 9, Payload: make([]byte, 200<<10)})
		time.Sleep(30 * time.Second)
		if len(old.answers) > 0 {
			t.Fatalf("a lone peer answers %+v", <-old.answers)
		}
		l.add(node.Config{}, Config{})
		old.answer(packet.Puback)
		d.say("t", "acknowledged")
	})
}

func TestAPubackThatCanNeverComeEndsTheConnection(t *testing.T) {
	withLAN(t, 0, func(l *lan) {
		old := l.add(node.Config{Copies: 2, Retain: 10 * time.Second}, Config{}).connect("old", v311)
		old.write(&packet.Packet{Type: packet.Publish, Topic: "t", QoS: 1, ID: 9})
		old.wantEnd(0)
	})
}

func TestAReconnectDoesNotGetAroundTheCopies(t *testing.T) {
	withLAN(t, 0, func(l *lan) {
		p := l.add(node.Config{Copies: 2}, Config{})
		message := packet.Packet{Type: packet.Publish, Topic: "t", QoS: 2, ID: 9}
		d := p.connect("till", persistent)
		d.write(&message)
		time.Sleep(time.Second)
		d.drop()
		if got := p.resume("till").publish(message); got != packet.Unacceptable {
			t.Errorf("the repeated message gets %#x", got)
		}
	})
}

func TestAClientThatIsNoLongerReadDoesNotWaitForCopies(t *testing.T) {
	withLAN(t, 0, func(l *lan) {
		old := l.add(node.Config{Copies: 2}, Config{}).connect("old", v311)
		for id := range uint16(3 * maxUnsynced) {
			old.write(&packet.Packet{Type: packet.Publish, Topic: "t", QoS: 1, ID: id + 1})
		}
		old.wantEnd(0)
		synctest.Wait() // for the log
		if l.lines("MQTT: published with 1 of 2 copies") == 0 {
			l.t.Errorf("the connection has ended for another reason:\n%s", l.logged.String())
		}
	})
}
