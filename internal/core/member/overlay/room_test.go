package overlay

import (
	"testing"
	"time"

	"hearsay/internal/core/wire"
)

func farBeacon(r byte, seq uint64, hops int) []byte {
	return wire.AppendRoot(nil, wire.Root{ID: id(r), Seq: seq, Hops: hops})
}

func TestRoomIsMadeOutsideTheTree(t *testing.T) {
	c := newTalk(t)
	c.dials('b', 1)
	child := c.serves('c', with(wire.Slots{Links: 1, In: 2, Serve: 2}))
	lazy := c.serves('d')
	c.says(1, farBeacon('a', 1, 1))
	c.says(child, farBeacon('a', 1, 3))
	c.says(lazy, farBeacon('a', 1, 2))
	c.vouch('n')
	c.says(c.accept('n'), hello('n', purpose(wire.PurposeUrgent), with(wire.Slots{Links: 1, Serve: 2})))
	c.wantAmong("the child has more links, but perhaps no other path", "down 3 d room")
}

func TestAPeerThatRoomHasCutOffBridgesToItsFormerParent(t *testing.T) {
	for name, cutOff := range map[string]bool{"no beacon comes": true, "another path brings one": false} {
		t.Run(name, func(t *testing.T) {
			c := newTalk(t)
			c.dials('b', 1)
			other := c.serves('x')
			c.says(1, farBeacon('a', 1, 1))
			c.says(1, refer(wire.ReasonRoom, 'n'))
			toParent := func(k *conn) bool { return isBridge(k) && k.peer == id('b') }
			c.alive(time.Second, other)
			c.vouch('b') // no ordinary dial goes to it meanwhile
			c.knows('b').resume = c.o.present.add(time.Hour)
			if !cutOff {
				c.says(other, farBeacon('a', 2, 3))
			}
			if dial := c.await(beaconEvery, toParent, other); (dial != 0) != cutOff {
				t.Errorf("it has dialled the bridge %d", dial)
			}
		})
	}
}
