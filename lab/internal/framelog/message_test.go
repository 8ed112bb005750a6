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
