package mqtt

import (
	"testing"
	"time"

	"hearsay/internal/core/mqtt/packet"
	"hearsay/internal/core/mqtt/wills"
	"hearsay/internal/core/send/outbox"
	"hearsay/peer/node"
)

func watch(p *peer) *device {
	d := p.connect("")
	d.subscribe(1, "state/#")
	return d
}

func TestAWillComesWhenAConnectionBreaksOrItsPeerStops(t *testing.T) {
	withLAN(t, 2, func(l *lan) {
		p, watcher := l.peers[0], watch(l.peers[1])
		p.connect("polite", withWill("state/polite")).leave()
		watcher.want()
		p.connect("", withWill("state/broken")).drop()
		watcher.want("offline")
		silent := p.connect("silent", withWill("state/silent"), func(p *packet.Packet) { p.Login.KeepAlive = 10 })
		time.Sleep(12 * time.Second)
		watcher.want()
		silent.wantEnd(packet.KeepAliveTimeout)
		watcher.want("offline")
		p.connect("stopped", withWill("state/stopped"))
		p.stop()
		time.Sleep(time.Minute)
		watcher.want("offline")
	})
}

func TestADelayedWillWaitsForItsClientToReturnAnywhere(t *testing.T) {
	withLAN(t, 2, func(l *lan) {
		watcher := watch(l.peers[1])
		delayed := withWill("state/till", packet.Property{ID: packet.WillDelay, Number: 30})
		l.peers[0].connect("till", persistent, delayed).drop()
		time.Sleep(20 * time.Second)
		d := l.peers[1].resume("till", delayed)
		time.Sleep(time.Minute)
		d.drop()
		time.Sleep(20 * time.Second)
		watcher.want()
		time.Sleep(10 * time.Second)
		watcher.want("offline")
	})
}

func TestTheWillOfADeadPeerIsShownAfterItsDelay(t *testing.T) {
	withLAN(t, 2, func(l *lan) {
		watcher := watch(l.peers[1])
		l.peers[0].connect("till", persistent, withWill("state/till", packet.Property{ID: packet.WillDelay, Number: 60}))
		time.Sleep(time.Second)
		l.peers[0].kill()
		time.Sleep(time.Minute)
		watcher.want()
		time.Sleep(15 * time.Second)
		watcher.want("offline")
	})
}

func TestAnAbandonedWillSparesAValueThatComesJustBeforeItIsPublished(t *testing.T) {
	withLAN(t, 2, func(l *lan) {
		a, b := l.peers[0], l.peers[1]
		a.connect("plug", withWill("state/plug")).retain("state/plug", "online")
		time.Sleep(time.Second)
		l.settle(a)
		var abandoned []wills.Entry
		b.server.gate.OnLoop(func(time.Time) {
			for e := range b.server.records.board.Entries() {
				abandoned = append(abandoned, *e)
			}
		})
		b.connect("office").retain("state/plug", "retired")
		done := b.server.sendWill(l.t.Context(), &abandoned[0].Record, abandoned[0].Began, "plug", [outbox.Lanes]node.Receipt{})
		if got := b.value("state/plug"); got != "retired" || !done {
			l.t.Errorf("the value is %q, and the will is done: %t", got, done)
		}
	})
}

func TestTheWillsOfADeadPeerComeOnceExceptForClientsThatHaveMoved(t *testing.T) {
	withLAN(t, 3, func(l *lan) {
		watcher := watch(l.peers[2])
		for _, id := range []string{"lost", "moved", "renamed"} {
			l.peers[0].connect(id, withWill("state/"+id))
		}
		time.Sleep(time.Second)
		l.peers[0].kill()
		l.peers[1].connect("moved", withWill("state/moved"))
		l.peers[1].connect("", withWill("state/renamed"))
		time.Sleep(time.Minute)
		if got := watcher.want("offline")[0]; got.Topic != "state/lost" {
			l.t.Errorf("got the will on %s", got.Topic)
		}
	})
}

func TestAWillThatLosesAfterAPartitionBlamesNoClock(t *testing.T) {
	withLAN(t, 3, func(l *lan) {
		old := l.peers[0].connect("till", withWill("state/till"))
		old.retain("state/till", "online")
		time.Sleep(time.Second)
		l.cut(l.peers[0])
		l.peers[1].connect("till", withWill("state/till")).retain("state/till", "online again")
		time.Sleep(time.Minute)
		old.drop()
		time.Sleep(time.Second)
		l.cut()
		time.Sleep(time.Minute)
		watch(l.peers[0]).want("online again")
		if s := l.peers[0].status(); s.MQTT.Wills != 1 || s.Values.Overruled != 0 {
			l.t.Errorf("%d wills, %d overruled", s.MQTT.Wills, s.Values.Overruled)
		}
	})
}
