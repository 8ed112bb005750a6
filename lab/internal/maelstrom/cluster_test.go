package maelstrom_test

import (
	"testing"
	"time"

	"hearsay/lab/internal/maelstrom"
	"hearsay/lab/internal/maelstrom/clustertest"
	"hearsay/lab/internal/maelstrom/protocol"
)

func FuzzALineNeverBreaksTheCluster(f *testing.F) {
	f.Add(`{"src":"n0","dest":"c1","body":{"type":"read_ok","in_reply_to":8,"messages":[7000001,7000009,null]}}`)
	f.Add(`{"src":"n0","dest":"n-1","body":{"type":7,"msg_id":[]}}`)
	f.Add(`{"src":"n0","dest":"n0","body":{"v":7000001e0}}`)
	f.Fuzz(func(t *testing.T, line string) {
		r := clustertest.Running(t)
		r.Broadcast(1, clustertest.Acknowledged)
		r.Clients.Poll()
		r.Network.Receive(1, protocol.Parse([]byte(line+"\n")))
		clear(r.Input)
		r.Say(2, "n2", clustertest.Gossip)
		r.WantGossip(3, 1)
	})
}

func TestStallsAreReportedFromTheFirstBroadcast(t *testing.T) {
	r := clustertest.Running(t)
	for range 3 {
		r.Pass(3 * time.Second)
		r.Stalled(time.Second)
		r.Broadcast(1, `"type":"broadcast_ok"`)
	}
	if got := r.Report(); got.StalledMS != 2000 || got.ElapsedMS != 6000 {
		t.Errorf("stalled for %v of %v ms, want 2000 of 6000", got.StalledMS, got.ElapsedMS)
	}
}

func TestTheTimeThatJudgesTakeIsNoStall(t *testing.T) {
	r := clustertest.RunningFor(t, maelstrom.Echo)
	r.Stalled(time.Second)
	r.Conclude()
	r.Stalled(time.Minute)
	if r.Network.Stalls() != time.Second {
		t.Error(r.Network.Stalls())
	}
}
