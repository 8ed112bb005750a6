package mqtt

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/peer/mqtt/internal/gate"
	"hearsay/peer/node"
)

func TestASessionIsListedAndGetsLargePayloadsFromTheFiles(t *testing.T) {
	withLAN(t, 0, func(l *lan) {
		p := l.add(node.Config{Data: l.t.TempDir()}, Config{})
		if p.server.gate.MaxPacket != 4<<20+gate.PacketRoom {
			l.t.Errorf("a packet may have %d bytes", p.server.gate.MaxPacket)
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
		pub.retain("large", texts[0])
		pub.subscribe(0, "$SYS/broker/retained messages/count")
		pub.want("1")
	})
}

func TestARetainedWillFollowsItsClientsValuesInTheFiles(t *testing.T) {
	withLAN(t, 0, func(l *lan) {
		data := node.Config{Data: l.t.TempDir(), RetainBytes: 4 << 20}
		p := l.add(data, Config{})
		plug := p.connect("plug", withWill("state/plug"), func(p *packet.Packet) { p.Login.Will.QoS = 0 })
		var texts []string
		for i := range 350 {
			texts = append(texts, fmt.Sprintf("%-10000d", i))
			plug.retain("state/plug", texts[i])
		}
		p.send(node.Post{Topic: "other", Transient: true, Text: []byte("x")})
		feed, err := p.Feed(node.FeedOptions{Topics: []string{"state/#"}, Position: oldestPosition(p)})
		must(l.t, err)
		defer feed.Close()
		synctest.Wait()
		plug.drop()
		time.Sleep(time.Second)
		for i := 0; i < 140; { // these have left memory
			batch, err := feed.Next(l.t.Context())
			must(l.t, err)
			for _, m := range batch[:min(len(batch), 140-i)] {
				if string(m.Text) != texts[i] {
					l.t.Fatalf("%.10s comes in place of %d", m.Text, i)
				}
				i++
			}
		}
	})
}

func oldestPosition(p *peer) string {
	sub := p.listen(node.ListenOptions{History: true})
	defer sub.Close()
	return sub.Position()
}

func TestAReaderByTimeIsShownTheWillsOfItsTime(t *testing.T) {
	withLAN(t, 2, func(l *lan) {
		a, b := l.peers[0], l.peers[1]
		began := time.Now().Add(-time.Second)
		a.connect("plug", withWill("state/plug"), unretained(1)).say("state/plug", "online")
		time.Sleep(2 * time.Second)
		beforeCut := time.Now()
		l.settle(b)
		l.wantNative(b.listen(node.ListenOptions{Since: began, ToEnd: true}), "online", "offline")
		l.wantNative(b.listen(node.ListenOptions{Since: time.Now()}))
		past := b.listen(node.ListenOptions{History: true, Until: beforeCut})
		l.wantNative(past, "online")
		l.wantNative(b.listen(node.ListenOptions{Position: oldestPosition(b)}), "online", "offline")
	})
}
