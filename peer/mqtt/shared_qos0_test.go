package mqtt

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
)

func (d *device) sayAtQoS0(topic string, every time.Duration, texts ...string) {
	for _, text := range texts {
		d.publish(packet.Packet{Topic: topic, Payload: []byte(text)})
		time.Sleep(every)
	}
}

func TestQoS0MessagesComeOnceWhileWorkersAreReplaced(t *testing.T) {
	withLAN(t, 3, func(l *lan) {
		var workers []*device
		hire := func() {
			d := l.peers[len(workers)%2].worker(fmt.Sprint("worker", len(workers)))
			workers = append(workers, d)
		}
		for range 3 {
			hire()
		}
		texts := numbered(1, 500)
		sent := make(chan struct{})
		pub := l.peers[2].connect("pub")
		go func() {
			defer close(sent)
			pub.sayAtQoS0("jobs", 20*time.Millisecond, texts...)
		}()
		for i := range 3 {
			hire()
			time.Sleep(time.Second + 7*time.Millisecond)
			workers[i].write(&packet.Packet{Type: packet.Unsubscribe, ID: 1, Filters: []packet.Filter{{Text: printJobs}}})
			workers[i].answer(packet.Unsuback)
			workers[i].leave()
		}
		<-sent
		wantShared(texts, workers...)
	})
}

func TestQoS0MessagesBehindAFullWindowGoToTheNextWorker(t *testing.T) {
	withLAN(t, 2, func(l *lan) {
		busy := l.peers[0].worker("busy", property(packet.ReceiveMaximum, 1))
		pub := l.peers[1].connect("pub")
		pub.sayAtQoS0("jobs", time.Millisecond, numbered(1, 20)...)
		wantShared(numbered(1, 20), busy)
		pub.say("jobs", "long job")
		busy.hold()
		pub.sayAtQoS0("jobs", 100*time.Millisecond, numbered(21, 60)...)
		next := l.peers[1].worker("next")
		busy.drop()
		wantShared(slices.Concat(numbered(21, 60), []string{"long job"}), next)
	})
}

func TestQoS0MessagesDoNotWaitForAGroupWithoutMembers(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		p := l.peers[0]
		p.worker("a", persistent).leave()
		p.connect("pub").sayAtQoS0("jobs", time.Second, "for nobody")
		p.resume("a").want()
	})
}
