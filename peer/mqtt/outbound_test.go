package mqtt

import (
	"fmt"
	"math"
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/node"
)

func TestAnUnacknowledgedJobHoldsUpNoOtherMessages(t *testing.T) {
	for name, acknowledges := range map[string]bool{"it is acknowledged in the end": true, "it is sent again": false} {
		t.Run(name, func(t *testing.T) {
			withLAN(t, 1, func(l *lan) {
				p := l.peers[0]
				for i := range 20 {
					p.connect(fmt.Sprint("idle-", i))
				}
				d := p.connect("controller", persistent)
				d.subscribe(1, "jobs")
				d.subscribe(0, "readings")
				office := p.connect("office")
				office.say("jobs", "long")
				job := <-d.messages

				readings := numbered(1, 5000)
				for _, text := range readings {
					p.send(node.Post{Topic: "readings", Text: []byte(text)})
				}
				office.say("jobs", "short")
				d.want(append(readings, "short")...)
				want := []string{"long", "short"}
				if acknowledges {
					d.write(&packet.Packet{Type: packet.Puback, ID: job.ID})
					want = nil
				}
				d.leave()
				office.say("jobs", "next")
				p.resume("controller").want(append(want, "next")...)
			})
		})
	}
}

// A session's position stays at its oldest unacknowledged message, so it gets all later ones again.
func TestOnlySoManyMessagesAreAcknowledgedAheadOfAJob(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		p := l.peers[0]
		d := p.connect("controller", persistent)
		d.subscribe(1, "jobs")
		p.send(node.Post{Topic: "jobs", Text: []byte("long")})
		job := <-d.messages

		texts := numbered(1, maxOvertaking+2*defaultInFlight)
		for _, text := range texts {
			p.send(node.Post{Topic: "jobs", Text: []byte(text)})
		}
		got := 0
		for paused := false; !paused; {
			select {
			case m := <-d.messages:
				got++
				d.write(&packet.Packet{Type: packet.Puback, ID: m.ID})
			case <-time.After(time.Second):
				paused = true
			}
		}
		if got < maxOvertaking || got > maxOvertaking+defaultInFlight {
			t.Fatalf("%d messages have passed the job", got)
		}
		d.write(&packet.Packet{Type: packet.Puback, ID: job.ID})
		d.want(texts[got:]...)
	})
}

func TestAPacketIDIsNotReusedWhileItIsInFlight(t *testing.T) {
	var o outbound
	for range 2 {
		o.flights = append(o.flights, flight{id: o.nextID()})
	}
	for range 3 * math.MaxUint16 {
		if id := o.nextID(); id == 0 || id == o.flights[0].id || id == o.flights[1].id {
			t.Fatalf("got the ID %d", id)
		}
	}
}
