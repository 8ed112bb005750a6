package field_test

import (
	"strings"
	"testing"
)

// finish ends a process's input, and waits for it to end.
func (p *process) finish() {
	p.host.t.Helper()
	if err := p.stdin.Close(); err != nil {
		p.host.t.Fatal(err)
	}
	if err := p.cmd.Wait(); err != nil {
		p.host.t.Fatalf("%s: %v", p.name, err)
	}
}

// The administrator limits the rate of two interfaces. A third has what a hand left that was killed.
func TestHandRemovesOnlyItsOwnQueueingDiscipline(t *testing.T) {
	t.Parallel()
	lan := newLAN(t)
	h := lan.host("a", "10.9.0.1/24")
	lan.plug(h, "eth1", "10.9.1.1/24")
	h.sh("for dev in lo eth0; do tc qdisc add dev $dev root tbf rate 1gbit burst 1m limit 1m; done")
	h.sh("tc qdisc add dev eth1 root handle 4853: pfifo")

	hand := h.start("hand", "env", "PEER_HTTP=none", "peer", "hand")
	hand.waitOutput(`"hello"`)
	hand.publish(`{"id":1,"do":"rules","rules":{"delay_ns":1000000}}`)
	hand.waitOutput("eth0 has a queueing discipline that the lab did not set")
	hand.finish()

	if left := h.sh("tc qdisc show"); strings.Count(left, "tbf") != 2 || strings.Contains(left, "4853:") {
		t.Errorf("want the two tbf and not the hand's own; there are:\n%s", left)
	}
}
