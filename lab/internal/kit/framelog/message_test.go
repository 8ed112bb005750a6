package framelog

import (
	"strings"
	"testing"
	"time"
)

func TestBodiesAreBounded(t *testing.T) {
	var l Log
	body := strings.Repeat("x", 4096)
	now := time.Unix(1, 0)
	var last uint64
	for range 3 * maxBodyBytes / len(body) {
		last = l.Message(1, 2, "gossip", body, now, now)
	}
	if kept := (len(l.packets) - 1) * len(body); kept > maxBodyBytes {
		t.Errorf("%d bytes are kept", kept)
	}
	l.Lost(1, "it is no longer kept")
	l.Lost(last, "a cut")
	if p := l.Window(Millis(now), 1, 1, Filter{}).Packets[0]; p.Number != last || p.Lost != "a cut" {
		t.Errorf("the newest is %d, lost for %q", p.Number, p.Lost)
	}
}

func TestLargeBodiesStayWithinTheLimit(t *testing.T) {
	large := strings.Repeat("x", maxBodyBytes*2/3)
	now := time.Unix(1, 0)
	for _, smallFirst := range []int{0, 100} {
		var l Log
		spilled := 0
		l.spill = func(packets []Packet) { spilled += len(packets) }
		for range smallFirst {
			l.Message(1, 2, "gossip", "{}", now, now)
		}
		for range 4 {
			number := l.Message(1, 2, "gossip", large, now, now)
			if l.bodyBytes > maxBodyBytes || uint64(spilled+len(l.packets)) != number {
				t.Fatalf("after message %d, %d packets of %d bytes are kept, and %d are spilled", number, len(l.packets), l.bodyBytes, spilled)
			}
		}
	}
}

func TestAStepStopsAtADropAndAtTheClientOnlyIfAsked(t *testing.T) {
	var l Log
	send := func(ms int64, from, to int, kind string) uint64 {
		return l.Message(from, to, kind, "{}", time.UnixMilli(ms), time.UnixMilli(ms))
	}
	l.Arrived(send(2, Client, 1, "read"), 1, time.UnixMilli(2))
	l.Arrived(send(3, 1, Client, "broadcast_ok"), Client, time.UnixMilli(3))
	l.Lost(send(4, 1, 2, "read"), "a cut")
	for want, f := range map[float64]Filter{2: {Reads: true}, 3: {Client: true}, 4: {}} {
		if got := l.Window(1, 1, 1, f).After; got != want {
			t.Errorf("with %+v the next stop is at %v, want %v", f, got, want)
		}
	}
}
