package mqtt

import (
	"errors"
	"testing"
	"time"

	"hearsay/peer/node"
)

func (p *peer) readers() []node.Reader {
	list, err := p.Readers(p.lan.t.Context())
	must(p.lan.t, err)
	return list
}

func TestAnOperatorEndsTheSessionOfAClientThatIsAway(t *testing.T) {
	const id = "panel #3" // no reader could have this name
	withLAN(t, 2, func(l *lan) {
		d := l.peers[0].connect(id, persistent)
		d.subscribe(1, "t")
		time.Sleep(time.Second)
		if err := l.peers[1].RemoveReader(l.t.Context(), id); !errors.Is(err, node.ErrReaderConnected) {
			l.t.Fatalf("the session of a connected client is removed: %v", err)
		}
		d.leave()
		time.Sleep(time.Second)
		must(l.t, l.peers[1].RemoveReader(l.t.Context(), id))
		time.Sleep(time.Second)
		if list := l.peers[0].readers(); len(list) > 0 {
			l.t.Fatalf("still listed: %+v", list)
		}
		l.peers[0].connect(id, persistent).leave()
		time.Sleep(time.Second)
		if list := l.peers[1].readers(); len(list) != 1 || len(list[0].Filters) > 0 || list[0].OutOfReach {
			l.t.Fatalf("the client is back with %+v, want a new session that has stopped", list)
		}
	})
}

func TestASessionOnAQuietTopicHasMissedNothingWhenItsPeerDies(t *testing.T) {
	withLAN(t, 0, func(l *lan) {
		here := l.add(node.Config{Retain: 2 * time.Minute}, Config{})
		there := l.add(node.Config{Retain: 2 * time.Minute}, Config{})
		time.Sleep(5 * time.Second)
		there.send(node.Post{Topic: "noise", Text: []byte("x")})
		time.Sleep(time.Second)
		here.connect("siren", persistent).subscribe(1, "alarm")
		for range 30 {
			there.send(node.Post{Topic: "noise", Text: []byte("x")})
			time.Sleep(10 * time.Second)
		}
		here.kill()
		time.Sleep(20 * time.Second)
		if list := there.readers(); len(list) != 1 || list[0].Missed > 0 || !list[0].OutOfReach {
			l.t.Fatalf("the list has %+v, want a session that is out of reach and has missed nothing", list)
		}
	})
}
