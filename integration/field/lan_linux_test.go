package field_test

import (
	"syscall"
	"testing"
)

// exchange waits until two peers have a link each, and checks that messages pass both ways.
func exchange(a, b *process) {
	a.host.t.Helper()
	a.waitLog("link up")
	b.waitLog("link up")
	a.publish("hello to " + b.name)
	b.publish("hello to " + a.name)
	b.waitOutput(a.name + ": hello to " + b.name)
	a.waitOutput(b.name + ": hello to " + a.name)
}

// The plain case, against which the others stand out.
//
//	a ── switch ── b
func TestTwoHostsMeetAndPart(t *testing.T) {
	t.Parallel()
	lan := newLAN(t)
	a := lan.host("a", "10.9.0.1/24").peer("a")
	b := lan.host("b", "10.9.0.2/24").peer("b")
	exchange(a, b)
	if links := a.status().Links; len(links) != 1 || links[0].Addr != "10.9.0.2:49152" {
		t.Errorf("a has the links %+v, want one to 10.9.0.2:49152", links)
	}
	b.stop(syscall.SIGINT)
	a.waitLog("link down.*goodbye")
}
