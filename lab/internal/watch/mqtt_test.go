package watch

import (
	"reflect"
	"testing"

	"hearsay/lab/internal/fleet"
	"hearsay/peer/node"
)

func TestARunningPeerShowsItsMQTTClients(t *testing.T) {
	const id = "<img src=x>\u202e"
	x := newTale(t, 2)
	report := func(ms int64) {
		x.status(float64(ms), 1, func(s *node.Status) {
			s.MQTT = &node.MQTTStatus{Connections: 120, Clients: []node.MQTTClient{
				{ID: id, User: "anna", Addr: "127.0.0.1:5000", Transport: "ws", Protocol: "5", Persistent: true, Filters: 2, SinceMS: ms, Delivered: uint64(ms)},
			}}
		})
	}
	want := &MQTTView{Connections: 120, Clients: []MQTTClientView{
		{ID: id, User: "anna", Addr: "127.0.0.1:5000", Transport: "ws", Protocol: "5", Persistent: true, Filters: 2},
	}}
	for _, ms := range []int64{1000, 3000} { // age and traffic are no change
		report(ms)
		if got := x.m.State().Peers[0].MQTT; !reflect.DeepEqual(got, want) {
			t.Errorf("after %d ms the peer has %+v, want %+v", ms, got, want)
		}
	}

	x.status(3000, 2, func(*node.Status) {})
	if got := x.m.State().Peers[1].MQTT; got != nil {
		t.Errorf("a peer without a server has %+v", got)
	}

	x.m.Event(fleet.Event{At: at(4000), Kind: fleet.Ended, Peer: 1, Run: x.runs[1]})
	if got := x.m.State().Peers[0].MQTT; got != nil {
		t.Errorf("a peer that has ended has %+v", got)
	}
}
