package watch

import (
	"testing"

	tracepb "go.opentelemetry.io/proto/otlp/trace/v1"

	"hearsay/lab/internal/fleet"
)

func TestADialBackThatAFaultHinderedDoesNotExcuseThePeer(t *testing.T) {
	partition := func(groups ...[]int) fleet.Fault { return fleet.Fault{Kind: fleet.Partition, Groups: groups} }
	between := partition([]int{1, 2, 3}, []int{4, 5, 6})
	for _, test := range []struct {
		name        string
		faults      func(x *tale)
		unreachable bool
	}{
		{"a partition between the two", func(x *tale) { x.fault(310, between) }, false},
		{"a partition elsewhere", func(x *tale) { x.fault(310, partition([]int{1, 2, 4}, []int{3, 5, 6})) }, true},
		{"a partition that heals during the dial", func(x *tale) {
			x.fault(250, between)
			x.fault(900, fleet.Of(fleet.Heal))
		}, false},
		{"a partition that healed before the dial", func(x *tale) {
			x.fault(250, between)
			x.fault(260, fleet.Of(fleet.Heal))
		}, true},
		{"packet loss", func(x *tale) { x.fault(250, fleet.Fault{Kind: fleet.Loss, Peers: []int{4}, Share: 0.5}) }, false},
		{"a pause of the dialler", func(x *tale) { x.event(310, fleet.Paused, 1, "", "") }, false},
		{"a pause of the dialled peer", func(x *tale) {
			x.event(310, fleet.Paused, 4, "", "")
			x.event(990, fleet.Resumed, 4, "", "")
		}, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			x := six(t)
			x.start(200, 4)
			x.link(201, 4, 1)
			test.faults(x)
			x.m.Span(x.id(1), &tracepb.Span{
				TraceId: []byte{15: 1}, SpanId: []byte{7: 1}, Name: spanDial,
				StartTimeUnixNano: uint64(at(300).UnixNano()), EndTimeUnixNano: uint64(at(1000).UnixNano()),
				Attributes: attrs{textAttr(attrPeer, x.id(4)), textAttr(attrPurpose, "verify"), textAttr(attrOutcome, "timeout")},
			})
			if got := x.m.roster.known(4).unreachable(); got != test.unreachable {
				t.Errorf("peer 4 counts as unreachable: %t, want %t", got, test.unreachable)
			}
		})
	}
}
