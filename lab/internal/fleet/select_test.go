package fleet

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"hearsay/internal/quantity"
)

// TestSelect has five peers, of which 2 and 4 are paused and 5 has ended.
func TestSelect(t *testing.T) {
	var peers []Peer
	for n := 1; n <= 5; n++ {
		peers = append(peers, Peer{Number: n, Name: fmt.Sprintf("peer-%d", n), ID: fmt.Sprint(n), Alive: n < 5, Paused: n == 2 || n == 4})
	}
	for _, test := range []struct {
		verb, what string
		want       string // the numbers, or words of the error
	}{
		{"kill", "all", "[1 2 3 4]"},
		{"pause", "all", "[1 3]"},
		{"resume", "all", "[2 4]"},
		{"resume", "random 2", "[2 4]"},
		{"pause", "random 2", "[1 3]"},
		{"resume", "1,all", "[1 2 4]"},
		{"resume", "root", "[1]"},
		{"start", "dead", "[5]"},
		{"start", "random 2", "only 1 peers have ended"},
		{"start", "5", "[5]"},
		{"start", "all", "[5]"},
		{"kill", "dead,1", "[1 5]"},
		{"kill", "peer-7", "there is no peer"},
		{"kill", " ", "say which peers"},
		{"resume", "random 3", "only 2 peers are paused"},
		{"pause", "random 3", "only 2 peers are running"},
		{"kill", "random 5", "only 4 peers are alive"},
	} {
		rng := rand.New(rand.NewPCG(1, 1))
		list, err := Select(test.verb, peers, test.what, rng)
		if got := fmt.Sprint(list); got != test.want && (err == nil || !strings.Contains(err.Error(), test.want)) {
			t.Errorf("%s %s: %v, %v; want %s", test.verb, test.what, list, err, test.want)
		}
	}
	for range 20 {
		for verb, paused := range map[string]bool{"pause": false, "resume": true} {
			for _, what := range []string{"half", "any"} {
				list, err := Select(verb, peers, what, rand.New(rand.NewPCG(rand.Uint64(), 1)))
				if err != nil || len(list) != 1 || peers[list[0]-1].Paused != paused {
					t.Errorf("%s %s: %v, %v", verb, what, list, err)
				}
			}
		}
	}
}

// Every engine refuses what Check refuses, and orders mean the same everywhere.
func TestOrders(t *testing.T) {
	peers := func(states string) (list []Peer) { // r runs, p is paused, d is dead
		for i, s := range states {
			list = append(list, Peer{Number: i + 1, Name: fmt.Sprintf("peer-%d", i+1), Alive: s != 'd', Paused: s == 'p'})
		}
		return list
	}
	by, share := quantity.Spread{Mean: 50 * time.Millisecond}, quantity.Share(0.05)
	for _, test := range []struct {
		peers string
		order Order
		want  string // the faults, or words of the error
	}{
		{"rrrr", Order{Fault: "kill", Peers: "2,4"}, "kill 2,4"},
		{"rrrr", Order{Fault: "restart", Peers: "2"}, "stop 2; start 2"},
		{"rrdr", Order{Fault: "start", Peers: "all"}, "start 3"},
		{"rrdr", Order{Fault: "start", Peers: "2"}, "peer-2 is running already"},
		{"rrdr", Order{Fault: "kill", Peers: "3"}, "peer-3 has ended (start it again with: lab start 3)"},
		{"rprr", Order{Fault: "stop", Peers: "2"}, "resume it first"},
		{"rprr", Order{Fault: "pause", Peers: "2"}, "paused already"},
		{"rprr", Order{Fault: "resume", Peers: "1"}, "not paused"},
		{"rprr", Order{Fault: "resume", Peers: "all"}, "resume 2"},
		{"rrrr", Order{Fault: "resume", Peers: "all"}, `no peer matches "all" right now`},
		{"rrrr", Order{Fault: "delay", By: &by, Peers: "1,2"}, "delay 50ms 1,2"},
		{"rrrr", Order{Fault: "delay", By: &by}, "delay 50ms 1,2,3,4"},
		{"rrrr", Order{Fault: "delay", Peers: "1,2"}, "needs a duration"},
		{"rrrr", Order{Fault: "loss", Share: &share, Peers: "all"}, "loss 5% 1,2,3,4"},
		{"dd", Order{Fault: "restart", Peers: "all"}, "lab start dead"},
		{"dd", Order{Fault: "kill", Peers: "any"}, "lab start dead"},
		{"rrrr", Order{Fault: "heal"}, "heal"},
		{"rrrr", Order{Fault: "partition", Groups: "1,2/3,4"}, "partition 1,2/3,4"},
		{"rrdr", Order{Fault: "partition", Groups: "2"}, "partition 1,4/2"},
		{"rrrr", Order{Fault: "partition", Groups: "1,2/2,3"}, "peer 2 is in two groups"},
		{"rrrr", Order{Fault: "partition", Groups: "all"}, "is every peer"},
		{"rrrr", Order{Fault: "scale", Count: 6}, "start 5,6"},
		{"rdrr", Order{Fault: "scale", Count: 6}, "start 2,5,6"},
		{"rdrr", Order{Fault: "scale", Count: 2}, "stop 4"},
		{"rdrr", Order{Fault: "scale", Count: 3}, "3 peers are running already"},
		{"rrrp", Order{Fault: "scale", Count: 3}, "peer-4 is paused"},
		{"rrrr", Order{Fault: "explode"}, "there is no fault"},
	} {
		faults, err := test.order.Faults(peers(test.peers), rand.New(rand.NewPCG(1, 1)))
		var words []string
		for _, f := range faults {
			words = append(words, f.String())
		}
		if got := strings.Join(words, "; "); got != test.want && (err == nil || !strings.Contains(err.Error(), test.want)) {
			t.Errorf("%+v of %s: %q, %v; want %s", test.order, test.peers, got, err, test.want)
		}
	}
}
