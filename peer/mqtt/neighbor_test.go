package mqtt

import (
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/send/outbox"
)

func TestWithoutAFolderAPubackWaitsForANeighborOnce(t *testing.T) {
	withLAN(t, 2, func(l *lan) {
		d := l.peers[0].connect("till")
		d.say("t", "confirmed")
		l.cut(l.peers[0])
		began := time.Now()
		const window = 10
		for id := range uint16(window) {
			d.write(&packet.Packet{Type: packet.Publish, Topic: "t", QoS: 1, ID: id + 1})
		}
		for id := range uint16(window) {
			got := d.answer(packet.Puback)
			if took := time.Since(began); got.ID != id+1 || got.Reason != 0 || took < time.Second || took > outbox.NeighborWithin {
				l.t.Errorf("after %v, PUBACK number %d is %+v", took, id+1, got)
			}
		}
		began = time.Now()
		if d.say("t", "unconfirmed"); time.Since(began) > 100*time.Millisecond {
			l.t.Errorf("a later PUBACK takes %v", time.Since(began))
		}
	})
}
