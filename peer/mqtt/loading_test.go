package mqtt

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/node"
)

func TestClientsThatSubscribeDuringAWaitForValuesGetEverythingAfterIt(t *testing.T) {
	withLAN(t, 1, func(l *lan) {
		const prices = 100
		source := l.peers[0]
		for i := range prices {
			source.keep(fmt.Sprint("prices/", i), strings.Repeat("x", 16000))
		}
		time.Sleep(time.Minute)
		l.delay.Store(int64(10 * time.Millisecond))
		newcomer := l.add(node.Config{}, Config{})
		for newcomer.status().Values.Received == 0 {
			time.Sleep(time.Millisecond)
		}
		l.cut(source)
		display := newcomer.connect("display")
		display.write(&packet.Packet{Type: packet.Subscribe, ID: 1, Filters: []packet.Filter{{Text: "prices/#"}}})
		worker := newcomer.connect("worker")
		worker.write(&packet.Packet{Type: packet.Subscribe, ID: 1, Filters: []packet.Filter{{Text: printJobs, Options: 1}}})
		time.Sleep(2 * time.Minute)
		if warnings := fmt.Sprint(newcomer.status().Warnings); !strings.Contains(warnings, "waits for peer-0") {
			l.t.Fatalf("the peer does not name its wait: %s", warnings)
		}
		newcomer.sendEach("jobs", "during the wait")

		l.cut()
		for len(newcomer.status().Links) == 0 { // The pause between dials has grown.
			time.Sleep(time.Second)
		}
		time.Sleep(20 * time.Second)
		if reason := worker.answer(packet.Suback).Reasons[0]; reason.Failed() {
			l.t.Fatalf("the shared subscription is refused with %#x", reason)
		}
		wantShared([]string{"during the wait"}, worker)
		if got := len(display.take()); got != prices {
			l.t.Errorf("the client gets %d of %d retained messages", got, prices)
		}
	})
}
