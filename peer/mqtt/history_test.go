package mqtt

import (
	"strings"
	"testing"
	"time"

	"hearsay/peer/node"
)

func TestASessionIsListedAndGetsLargePayloadsFromTheFiles(t *testing.T) {
	withLAN(t, 0, func(l *lan) {
		p := l.add(node.Config{Data: l.t.TempDir()}, Config{})
		if p.server.maxPacket != 4<<20+packetRoom {
			l.t.Errorf("a packet may have %d bytes", p.server.maxPacket)
		}
		wantListed := func(connected bool, waiting uint64) {
			l.t.Helper()
			time.Sleep(2 * saveEvery)
			list, err := p.Readers(l.t.Context())
			if err != nil || len(list) != 1 || list[0].Name != "till" || !list[0].MQTT || list[0].Connected != connected || list[0].Waiting != waiting {
				l.t.Fatalf("the readers are %+v (%v)", list, err)
			}
		}
		d := p.connect("till", persistent)
		d.subscribe(1, "t")
		d.subscribe(0, "unqueued")
		d.leave()
		var texts []string
		for _, letter := range "abcde" {
			texts = append(texts, strings.Repeat(string(letter), 2<<20))
		}
		pub := p.connect("pub")
		pub.say("unqueued", "x")
		pub.say("t", texts...)
		wantListed(false, 5)
		p.resume("till").want(texts...)
		wantListed(true, 0)
	})
}
